package io.millrace.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A page of the manual and its fenced blocks. */
record ManualPage(String name, List<ManualPage.Block> blocks) {

    static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();

    private static final Pattern FENCE = Pattern.compile("( *)(```|~~~)(.*)");
    private static final Pattern FILE = Pattern.compile(".*`([^` ]+)`:");

    /**
     * A fenced block.
     *
     * @param line of its first fence, from 1
     * @param file what the line before calls it, as in "`pom.xml`:"; empty when it has no such name
     */
    record Block(int line, String language, String file, List<String> lines) {

        Block {
            lines = List.copyOf(lines);
        }

        /** Commands of a shell. */
        boolean isTyped() {
            return language.equals("sh");
        }

        String text() {
            return String.join("\n", lines) + "\n";
        }
    }

    ManualPage {
        blocks = List.copyOf(blocks);
    }

    /** README, CONTRIBUTING and what is in docs. */
    static List<ManualPage> all() throws IOException {
        List<ManualPage> pages = new ArrayList<>();
        try (Stream<Path> docs =
                Files.walk(ROOT.resolve("docs")).filter(path -> !path.startsWith(ROOT.resolve("docs/adr")))) {
            for (Path page : Stream.concat(
                            Stream.of(ROOT.resolve("README.md"), ROOT.resolve("CONTRIBUTING.md")),
                            docs.filter(file -> file.toString().endsWith(".md")).sorted())
                    .toList()) {
                pages.add(read(ROOT.relativize(page).toString()));
            }
        }
        return pages;
    }

    /** @param name as in {@code docs/operate/operate.md} */
    static ManualPage read(String name) throws IOException {
        return of(name, Files.readAllLines(ROOT.resolve(name)));
    }

    static ManualPage of(String name, List<String> lines) {
        List<Block> blocks = new ArrayList<>();
        String before = "";
        for (int i = 0; i < lines.size(); i++) {
            Matcher fence = FENCE.matcher(lines.get(i));
            if (fence.matches()) {
                int first = i + 1;
                int indentation = fence.group(1).length();
                String end = fence.group(1) + fence.group(2);
                do {
                    i++;
                } while (!lines.get(i).equals(end));
                Matcher file = FILE.matcher(before);
                blocks.add(new Block(
                        first,
                        fence.group(3),
                        file.matches() ? file.group(1) : "",
                        lines.subList(first, i).stream()
                                .map(line -> line.substring(Math.min(indentation, line.length())))
                                .toList()));
                before = "";
            } else if (!lines.get(i).isBlank()) {
                before = lines.get(i);
            }
        }
        return new ManualPage(name, blocks);
    }

    /** All commands as one script. Each is in the line that it has on the page, so that the shell names the line of one that fails. */
    String script() {
        Block last = blocks.get(blocks.size() - 1);
        String[] script = new String[last.line() + last.lines().size()];
        Arrays.fill(script, "");
        for (Block block : blocks) {
            if (block.isTyped()) {
                script[block.line() - 1] = "cd \"$MANUAL/work\"; printf '\\n%s\\n' '" + heading(block) + "'";
                for (int i = 0; i < block.lines().size(); i++) {
                    script[block.line() + i] = block.lines().get(i);
                }
            }
        }
        return String.join("\n", script) + "\n";
    }

    /** What the commands of a block have printed, in the output of the script. */
    String printed(Block block, String output) {
        String after =
                output.substring(output.indexOf(heading(block)) + heading(block).length());
        int next = after.indexOf("\n--- " + name);
        return next < 0 ? after + "\n" : after.substring(0, next + 1);
    }

    private String heading(Block block) {
        return "--- " + name + ":" + block.line();
    }

    @Override
    public String toString() {
        return name;
    }
}
