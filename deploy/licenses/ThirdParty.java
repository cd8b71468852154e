import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * Writes THIRD-PARTY.txt for a set of jars, and fails if libraries.txt does not cover one of them.
 *
 * <p>Usage: {@code java ThirdParty.java REPOSITORY OUTPUT CLASS_PATH...}
 *
 * <p>It reads the jars instead of their POMs, because a POM has neither the copyright notices that BSD and MIT
 * licenses require, nor the libraries that are shaded or linked into the jar.
 */
public final class ThirdParty {

    private static final String INDEX = "deploy/licenses/libraries.txt";
    private static final String TEXTS = "deploy/licenses/texts";
    private static final Pattern LEGAL_FILE = Pattern.compile("(?i).*(licen[cs]e|notice|copying).*(?<!\\.class|/)");
    /** These licenses do not ask for their text in copies. */
    private static final Set<String> WITHOUT_TEXT = Set.of("CC0-1.0", "MIT-0");

    private record Library(String project, String license, List<String> jars, List<String> texts) {

        boolean covers(String jar) {
            String name = jar.replaceFirst("(-\\d.*)?\\.jar$", "");
            return jars.stream()
                    .anyMatch(it -> it.endsWith("*") ? name.startsWith(it.replace("*", "")) : name.equals(it));
        }
    }

    private final Path repository;
    private final List<Library> libraries = new ArrayList<>();
    private final List<String> problems = new ArrayList<>();
    private final StringBuilder entries = new StringBuilder();
    /** Many jars have the same texts, so each text is printed once, under this number. */
    private final Map<String, Integer> numbers = new LinkedHashMap<>();

    private ThirdParty(Path repository) throws IOException {
        this.repository = repository;
        for (String line : Files.readAllLines(repository.resolve(INDEX))) {
            if (line.isBlank() || line.startsWith("#")) {
                continue;
            }
            String[] fields = line.strip().split("\\s*\\|\\s*", -1);
            if (fields.length == 4) {
                libraries.add(new Library(fields[0], fields[1], words(fields[2]), words(fields[3])));
            } else {
                problems.add(INDEX + " has the line '" + line + "'; write PROJECT | LICENSE | JARS | TEXTS");
            }
        }
    }

    public static void main(String[] arguments) throws IOException {
        if (arguments.length < 3) {
            System.err.println("usage: java ThirdParty.java REPOSITORY OUTPUT CLASS_PATH...");
            System.exit(2);
        }
        ThirdParty report = new ThirdParty(Path.of(arguments[0]));
        for (Path jar : thirdPartyJars(List.of(arguments).subList(2, arguments.length))) {
            report.add(jar);
        }
        if (!report.problems.isEmpty()) {
            report.problems.forEach(System.err::println);
            System.exit(1);
        }
        Files.writeString(Path.of(arguments[1]), report.text());
    }

    private static List<String> words(String field) {
        return field.isEmpty() ? List.of() : List.of(field.split("\\s+"));
    }

    private static Iterable<Path> thirdPartyJars(List<String> classPaths) {
        Map<String, Path> jars = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        for (String element : String.join(File.pathSeparator, classPaths).split(File.pathSeparator)) {
            String name = new File(element).getName();
            // The modules orc and ratis consist of third-party classes.
            if (name.endsWith(".jar") && (!name.startsWith("millrace-") || name.matches("millrace-(orc|ratis)-.*"))) {
                jars.put(name, Path.of(element));
            }
        }
        return jars.values();
    }

    private void add(Path jar) throws IOException {
        String name = jar.getFileName().toString();
        Optional<Library> found =
                libraries.stream().filter(library -> library.covers(name)).findFirst();
        if (found.isEmpty()) {
            problems.add(name + " has no entry; check its license, and add it to " + INDEX);
            return;
        }
        Library library = found.get();
        Map<String, String> texts = texts(library, jar);
        if (texts.isEmpty() && !WITHOUT_TEXT.contains(library.license())) {
            problems.add(name + " lacks the text of its license; add it to " + TEXTS + ", and name it in " + INDEX);
        }
        entries.append("\n%s: %s (%s)\n".formatted(name, library.project(), library.license()));
        texts.forEach((title, text) -> {
            int number = numbers.computeIfAbsent(text.replace("\r", "").strip(), unused -> numbers.size() + 1);
            entries.append("    [" + number + "] " + title + "\n");
        });
    }

    private Map<String, String> texts(Library library, Path jar) throws IOException {
        Map<String, String> texts = new LinkedHashMap<>();
        if (library.license().equals("Apache-2.0")) {
            texts.put(library.license(), Files.readString(repository.resolve("LICENSE")));
        }
        for (String name : library.texts()) {
            texts.put(name, Files.readString(repository.resolve(TEXTS).resolve(name + ".txt")));
        }
        try (ZipFile zip = new ZipFile(jar.toFile())) {
            for (ZipEntry entry : Collections.list(zip.entries())) {
                if (LEGAL_FILE.matcher(entry.getName()).matches()) {
                    byte[] content = zip.getInputStream(entry).readAllBytes();
                    texts.put(entry.getName(), new String(content, UTF_8));
                }
            }
        }
        return texts;
    }

    private String text() {
        StringBuilder text = new StringBuilder("""
                Third-party libraries

                This part of Millrace uses the following libraries. The numbers refer to the licenses and notices
                after the list, which also cover what is shaded into a jar or linked into its native code.
                """).append(entries);
        String rule = "=".repeat(80);
        numbers.forEach((content, number) -> text.append("\n" + rule + "\n[" + number + "]\n\n" + content + "\n"));
        return text.toString();
    }
}
