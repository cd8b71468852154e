package io.millrace.raft.ratis.build;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/**
 * Unpacks the sources of Ratis and applies the patches. The build runs this file as a script, so it uses only the JDK.
 *
 * <p>A patch is a description, followed by edits. Each edit is one of these headers and the new lines:
 *
 * <pre>
 * == impl/ServerState after 10
 * == impl/ServerState replace 10-12
 * == impl/ServerState remove
 * </pre>
 *
 * <p>Classes are named relative to Ratis' server package, or begin with {@code grpc/} for its transport. Numbers always refer to the original file, which the checksum pins, so a
 * patch needs no lines of context. A removed class must be supplied by this module.
 */
public final class SourcePatcher {

    private static final String PACKAGE = "org/apache/ratis/";
    private static final String NOTICE = "META-INF/NOTICE";
    private static final String MODIFIED =
            "Modified by the Millrace authors. Millrace's docs/internals/ratis.md lists the changes.";
    private static final Pattern HEADER = Pattern.compile("== (\\S+) (?:after (\\d+)|replace (\\d+)-(\\d+)|(remove))");

    /** Replaces the lines from {@code start} to before {@code end}, counted from zero. */
    private record Edit(String origin, int start, int end, List<String> lines) {}

    private final Map<String, String> files = new TreeMap<>();
    private final Map<String, List<Edit>> edits = new TreeMap<>();
    private final Set<String> patchedClasses = new TreeSet<>();

    private SourcePatcher() {}

    /** Takes each sources jar with its SHA-256, then the directory of the patches, and the output directory. */
    public static void main(String... arguments) throws IOException, NoSuchAlgorithmException {
        SourcePatcher patcher = new SourcePatcher();
        int patches = arguments.length - 2;
        for (int jar = 0; jar < patches; jar += 2) {
            patcher.unpack(Path.of(arguments[jar]), arguments[jar + 1]);
        }
        for (Path file : filesBelow(Path.of(arguments[patches]))) {
            if (file.toString().endsWith(".edits")) {
                patcher.read(file);
            }
        }
        patcher.edits.forEach((name, list) -> patcher.files.computeIfPresent(name, (key, text) -> apply(text, list)));
        patcher.write(Path.of(arguments[patches + 1]));
    }

    private void unpack(Path jar, String expected) throws IOException, NoSuchAlgorithmException {
        String actual =
                HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(Files.readAllBytes(jar)));
        if (!actual.equals(expected)) {
            throw new IllegalArgumentException(jar + " has the SHA-256 " + actual + ", but the patches are for "
                    + expected + ". To upgrade Ratis, follow docs/internals/ratis.md.");
        }
        try (ZipFile zip = new ZipFile(jar.toFile())) {
            for (ZipEntry entry : Collections.list(zip.entries())) {
                if (!entry.isDirectory()) {
                    files.merge(
                            entry.getName(),
                            new String(zip.getInputStream(entry).readAllBytes(), UTF_8),
                            (first, next) -> entry.getName().equals(NOTICE) ? first + next : first);
                }
            }
        }
    }

    private void read(Path patch) throws IOException {
        List<String> lines = new ArrayList<>();
        for (String line : Files.readAllLines(patch)) {
            if (line.startsWith("==")) {
                lines = new ArrayList<>();
                add("'" + line + "' in " + patch.getFileName(), HEADER.matcher(line), lines);
            } else {
                lines.add(line);
            }
        }
    }

    private void add(String origin, Matcher header, List<String> lines) {
        String relative = header.matches() ? header.group(1) : "";
        String name = PACKAGE + (relative.startsWith("grpc/") ? "" : "server/") + relative;
        if (!files.containsKey(name + ".java")) {
            throw new IllegalArgumentException(
                    origin + " must name a class of Ratis, and then 'after N', 'replace N-M' or 'remove'.");
        }
        patchedClasses.add(name.replace('/', '.'));
        if (header.group(5) != null) {
            files.remove(name + ".java");
            return;
        }
        boolean inserts = header.group(2) != null;
        int end = Integer.parseInt(header.group(inserts ? 2 : 4));
        int start = inserts ? end : Integer.parseInt(header.group(3)) - 1;
        edits.computeIfAbsent(name + ".java", key -> new ArrayList<>()).add(new Edit(origin, start, end, lines));
    }

    private static String apply(String text, List<Edit> edits) {
        List<String> original = text.lines().toList();
        List<String> result = new ArrayList<>();
        int copied = 0;
        edits.sort(Comparator.comparingInt(Edit::start).thenComparingInt(Edit::end));
        for (Edit edit : edits) {
            if (edit.start() < copied || edit.end() < edit.start() || edit.end() > original.size()) {
                throw new IllegalArgumentException(edit.origin() + " overlaps another edit or is outside the file.");
            }
            result.addAll(original.subList(copied, edit.start()));
            result.addAll(edit.lines());
            copied = edit.end();
        }
        result.addAll(original.subList(copied, original.size()));
        return String.join("\n", result)
                .replaceFirst("(?m)^package .*;", "$0 import io.millrace.raft.ratis.*; // " + MODIFIED)
                .replaceFirst("(?m)^(\\w+ )*class ", "@Patched $0");
    }

    /** Unchanged files are not touched, so that Maven does not compile this module and its dependents again. */
    private void write(Path output) throws IOException {
        files.merge(NOTICE, MODIFIED + "\n", String::concat);
        files.put("META-INF/patched-ratis-classes.txt", String.join("\n", patchedClasses));
        Set<Path> obsolete = new TreeSet<>(filesBelow(Files.createDirectories(output)));
        for (Map.Entry<String, String> file : files.entrySet()) {
            Path path = output.resolve(file.getKey());
            if (!obsolete.remove(path) || !Files.readString(path).equals(file.getValue())) {
                Files.createDirectories(path.getParent());
                Files.writeString(path, file.getValue());
            }
        }
        for (Path path : obsolete) {
            Files.delete(path);
        }
    }

    private static List<Path> filesBelow(Path directory) throws IOException {
        try (Stream<Path> paths = Files.walk(directory)) {
            return paths.filter(Files::isRegularFile).sorted().toList();
        }
    }
}
