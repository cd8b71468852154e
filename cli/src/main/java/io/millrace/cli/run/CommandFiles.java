package io.millrace.cli.run;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.common.file.TextFile;
import io.millrace.common.file.UnreadableTextException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;

/** Reads the files of {@code run} and {@code dev --init}. Their lines are split into words as a shell would, without expansions. */
public final class CommandFiles {
    private static final String SUFFIX = ".millrace";

    /** @param place the file and line, for messages */
    public record Line(String place, List<String> words) {

        CommandFailure mistake(String message) {
            return CommandFailure.usage(place + ": " + message);
        }
    }

    private CommandFiles() {}

    /** Returns the commands of a directory, in the order of the file names, and then those of its subdirectories. */
    public static List<Line> read(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            throw CommandFailure.usage(directory + " is not a directory");
        }
        List<Path> files = new ArrayList<>();
        collect(directory, directory.toRealPath(), new HashSet<>(), files);
        if (files.isEmpty()) {
            throw CommandFailure.usage(directory + " has no file whose name ends in " + SUFFIX);
        }
        List<Line> commands = new ArrayList<>();
        for (Path file : files) {
            try {
                commands.addAll(parse(file, TextFile.read(file).lines().toList()));
            } catch (UnreadableTextException e) {
                throw CommandFailure.usage(file + ": " + e.getMessage());
            }
        }
        return commands;
    }

    /**
     * Follows links, because every entry of a Kubernetes volume is one, and leaves out hidden entries, such as the directory
     * {@code ..data} to which those links lead. A link that leads back to the root or above it is a loop.
     */
    private static void collect(Path directory, Path root, Set<Path> visited, List<Path> files) throws IOException {
        if (!visited.add(directory.toRealPath())) {
            return;
        }
        List<Path> entries;
        try (Stream<Path> all = Files.list(directory)) {
            entries = all.filter(entry -> !name(entry).startsWith(".")).sorted().toList();
        }
        entries.stream()
                .filter(entry -> name(entry).endsWith(SUFFIX) && !Files.isDirectory(entry))
                .forEach(files::add);
        for (Path entry : entries) {
            if (Files.isDirectory(entry) && !root.startsWith(entry.toRealPath())) {
                collect(entry, root, visited, files);
            }
        }
    }

    private static String name(Path file) {
        return String.valueOf(file.getFileName()).toLowerCase(Locale.ROOT);
    }

    private static List<Line> parse(Path file, List<String> lines) {
        List<Line> commands = new ArrayList<>();
        for (int i = 0; i < lines.size(); i++) {
            String place = file + ":" + (i + 1);
            String text = lines.get(i).strip();
            List<Integer> joints = new ArrayList<>();
            while (text.endsWith("\\") && i + 1 < lines.size()) {
                joints.add(text.length() - 1);
                text = text.substring(0, text.length() - 1) + lines.get(++i).stripTrailing();
            }
            List<String> written = new ArrayList<>();
            int end = readWords(text, written, place);
            // A comment ends with its own line, so a backslash in it must not hide the next one.
            i -= (int) joints.stream().filter(joint -> joint > end).count();
            List<String> words = written.stream()
                    .dropWhile(word -> word.equals("millrace") || word.equals("./millrace"))
                    .map(word -> word.startsWith("./")
                            ? file.resolveSibling(word.substring(2)).toString()
                            : word)
                    .toList();
            if (!words.isEmpty()) {
                commands.add(new Line(place, words));
            }
        }
        return commands;
    }

    /** Returns the position of the comment, or else the end. */
    private static int readWords(String line, List<String> words, String place) {
        int at = 0;
        while (at < line.length() && line.charAt(at) != '#') {
            if (Character.isWhitespace(line.charAt(at))) {
                at++;
            } else {
                StringBuilder word = new StringBuilder();
                at = readWord(line, at, word, place);
                words.add(word.toString());
            }
        }
        return at;
    }

    /** Returns the position after the word. */
    private static int readWord(String line, int from, StringBuilder word, String place) {
        char quote = 0;
        int at = from;
        while (at < line.length() && (quote != 0 || !Character.isWhitespace(line.charAt(at)))) {
            char c = line.charAt(at++);
            if (c == '\\'
                    && at < line.length()
                    && (quote == 0 || (quote == '"' && "\"\\".indexOf(line.charAt(at)) >= 0))) {
                word.append(line.charAt(at++));
            } else if (c == quote) {
                quote = 0;
            } else if (quote == 0 && (c == '\'' || c == '"')) {
                quote = c;
            } else if (quote == 0 && "|<>;&$`".indexOf(c) >= 0) {
                throw CommandFailure.usage(
                        place + " has a " + c + ", but there is no shell; put it in quotes if it is text");
            } else {
                word.append(c);
            }
        }
        if (quote != 0) {
            throw CommandFailure.usage(place + " has a quote that is not closed");
        }
        return at;
    }
}
