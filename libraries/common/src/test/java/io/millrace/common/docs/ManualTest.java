package io.millrace.common.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Whatever the pages and the comments of this repository point to is there. */
class ManualTest {

    private static final Path ROOT = Path.of("../..");
    /** Not ours, or made by the build. */
    private static final Set<String> PASSED_OVER = Set.of("target", "node_modules");
    /** Pages that are read in another place than where they lie: in packages. */
    private static final Map<String, String> READ_IN = Map.of("deploy/dist/README.md", "");

    private static final Pattern PAGE = Pattern.compile("\\bdocs/[\\w/-]+\\.md(?:#[\\w-]+)?");
    private static final Pattern ELSEWHERE = Pattern.compile("[a-z]+:.*");
    /** A day since the project began. Older ones are names: of versions of AWS' APIs, for example. */
    private static final Pattern DAY = Pattern.compile("\\b20(?:2[6-9]|[3-9]\\d)-\\d\\d-\\d\\d\\b"
            + "|\\b\\d{1,2}(?:th|st|nd|rd|\\.)? (?:Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)[a-z]* 20\\d\\d\\b"
            + "|\\b(?:Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)[a-z]* \\d{1,2}, 20\\d\\d\\b");

    private static final Pattern DECISION = Pattern.compile("(?:ADR |docs/adr/|[Dd]ecision )(\\d{4})");

    /** A class, perhaps with a member, written as code. */
    private static final Pattern CLASS = Pattern.compile("`([A-Z]\\w*[a-z]\\w*)(?:\\.\\w+)?`");

    @Test
    void everyLinkHasItsTarget() throws IOException {
        assertThat(brokenLinks(ROOT, READ_IN)).as("broken links").isEmpty();
    }

    @Test
    void pagesThatCodeAndAlertsNameAreThere() throws IOException {
        MarkdownPage readme = MarkdownPage.read(ROOT.resolve("README.md"));
        List<String> missing = new ArrayList<>();
        for (String kind : List.of(".java", ".proto", ".xml", ".yml", ".yaml", ".tpl")) {
            for (Path file : files(ROOT, kind)) {
                Matcher named = PAGE.matcher(Files.readString(file));
                while (named.find()) {
                    if (!isThere(ROOT, ROOT, readme, named.group())) {
                        missing.add(ROOT.relativize(file) + ": " + named.group());
                    }
                }
            }
        }
        assertThat(missing).as("pages and headings that are not there").isEmpty();
    }

    /** Pages say what holds today. When something was measured or changed is in the history. */
    @Test
    void noPageHasTheDateOfARun() throws IOException {
        List<String> dates = new ArrayList<>();
        for (Path page : files(ROOT, ".md")) {
            if (!page.endsWith("CHANGELOG.md")) {
                MarkdownPage.read(page)
                        .find(DAY)
                        .forEach((line, days) -> dates.add(ROOT.relativize(page) + ":" + line + ": " + days));
            }
        }
        assertThat(dates).as("dates").isEmpty();
    }

    @Test
    void decisionsThatTheCodeCitesAreThere() throws IOException {
        Set<String> numbers = new HashSet<>();
        for (Path decision : files(ROOT.resolve("docs/adr"), ".md")) {
            numbers.add(decision.getFileName().toString().split("-", 2)[0]);
        }
        List<String> missing = new ArrayList<>();
        for (String kind : List.of(".java", ".proto", ".md")) {
            for (Path file : files(ROOT, kind)) {
                Matcher cited = DECISION.matcher(Files.readString(file));
                while (cited.find()) {
                    if (!numbers.contains(cited.group(1))) {
                        missing.add(ROOT.relativize(file) + ": " + cited.group());
                    }
                }
            }
        }
        assertThat(missing).as("decisions without a file in docs/adr").isEmpty();
    }

    @Test
    void theIndexHasEveryDecision() throws IOException {
        List<String> rows = new ArrayList<>();
        for (Path decision : files(ROOT.resolve("docs/adr"), ".md")) {
            String name = decision.getFileName().toString();
            if (!name.equals("README.md")) {
                String[] title = Files.readAllLines(decision).get(0).split(" ", 3);
                rows.add("| [" + title[1] + "](" + name + ") | " + title[2] + " |");
            }
        }
        assertThat(Files.readAllLines(ROOT.resolve("docs/adr/README.md"))).containsAll(rows);
    }

    @Test
    void theIndexHasEveryPage() throws IOException {
        Path docs = ROOT.resolve("docs");
        String index = Files.readString(docs.resolve("README.md"));
        assertThat(files(docs, ".md").stream()
                        .map(page -> docs.relativize(page).toString().replace('\\', '/'))
                        .filter(page -> !page.equals("README.md"))
                        .filter(page -> !page.startsWith("adr/") && !index.contains("(" + page + ")")))
                .as("pages that docs/README.md does not list")
                .isEmpty();
    }

    @Test
    void classesThatPagesNameAreThere() throws IOException {
        Set<String> classes = new HashSet<>();
        for (Path file : files(ROOT, ".java")) {
            classes.add(file.getFileName().toString().replace(".java", ""));
        }
        List<String> missing = new ArrayList<>();
        for (String page : List.of(
                "CONTRIBUTING.md",
                "docs/internals/architecture.md",
                "docs/internals/releasing.md",
                "docs/internals/testing.md",
                "docs/reference/guarantees.md")) {
            Matcher named = CLASS.matcher(Files.readString(ROOT.resolve(page)));
            while (named.find()) {
                if (!classes.contains(named.group(1))) {
                    missing.add(page + ": " + named.group(1));
                }
            }
        }
        assertThat(missing).as("classes that are not there").isEmpty();
    }

    /** The check itself. */
    @Test
    void aBrokenLinkIsNamedWithFileLineAndTarget(@TempDir Path directory) throws IOException {
        Files.writeString(directory.resolve("b.md"), "# Some `names`, and more\n## Twice\n## Twice\n");
        Files.writeString(directory.resolve("a.md"), """
                [good](b.md#some-names-and-more), [good](b.md#twice-1), [good](https://example.com/x.md), `[code](x.md)`
                ```
                [code](x.md)
                ```
                [no file](c.md) and [no
                heading](b.md#twice-2)
                [outside](../b.md), [none here](#some-names-and-more)
                """);
        assertThat(brokenLinks(directory, Map.of()))
                .containsExactlyInAnyOrder(
                        "a.md:5: c.md", "a.md:6: b.md#twice-2", "a.md:7: ../b.md", "a.md:7: #some-names-and-more");
    }

    private static List<String> brokenLinks(Path root, Map<String, String> readIn) throws IOException {
        List<String> broken = new ArrayList<>();
        for (Path file : files(root, ".md")) {
            MarkdownPage page = MarkdownPage.read(file);
            String name = root.relativize(file).toString().replace('\\', '/');
            Path directory = readIn.containsKey(name) ? root.resolve(readIn.get(name)) : file.resolveSibling("");
            page.links().forEach((line, targets) -> {
                for (String target : targets) {
                    if (!ELSEWHERE.matcher(target).matches() && !isThere(root, directory, page, target)) {
                        broken.add(name + ":" + line + ": " + target);
                    }
                }
            });
        }
        return broken;
    }

    private static boolean isThere(Path root, Path directory, MarkdownPage page, String target) {
        int hash = target.indexOf('#');
        String file = hash < 0 ? target : target.substring(0, hash);
        String anchor = hash < 0 ? "" : target.substring(hash + 1);
        try {
            if (file.isEmpty()) {
                return page.anchors().contains(anchor);
            }
            Path path = directory.resolve(file).toAbsolutePath().normalize();
            return path.startsWith(root.toAbsolutePath().normalize())
                    && Files.exists(path)
                    && (anchor.isEmpty() || MarkdownPage.read(path).anchors().contains(anchor));
        } catch (IOException unreadable) {
            return false;
        }
    }

    private static List<Path> files(Path root, String ending) throws IOException {
        List<Path> found = new ArrayList<>();
        Files.walkFileTree(root, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
                String name = directory.getFileName().toString();
                boolean isHidden = name.startsWith(".") && !directory.equals(root);
                return isHidden || PASSED_OVER.contains(name) ? FileVisitResult.SKIP_SUBTREE : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                if (file.toString().endsWith(ending)) {
                    found.add(file);
                }
                return FileVisitResult.CONTINUE;
            }
        });
        return found;
    }
}
