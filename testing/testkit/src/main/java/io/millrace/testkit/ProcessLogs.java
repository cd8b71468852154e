package io.millrace.testkit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.File;
import java.io.FileInputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Finds failures in the growing logs of server processes. Not thread-safe. */
final class ProcessLogs {
    /** What a server prints as it halts, what the JVM prints as it gives up, and what Netty prints of a leak. */
    private static final List<String> MARKERS = List.of(
            "millrace: stopped: ",
            "Terminating due to java.lang.OutOfMemoryError",
            "A fatal error has been detected by the Java Runtime",
            NettyLeaks.MARKER);

    private final File directory;
    private final Map<File, Long> positions = new HashMap<>();

    ProcessLogs(Path directory) {
        this.directory = directory.toFile();
    }

    /** Returns the failures in the lines that were completed since the last call. */
    List<String> newFailures() {
        return Stream.concat(children(directory), children(directory).flatMap(ProcessLogs::children))
                .filter(file -> file.getName().endsWith(".log"))
                .flatMap(log -> newLines(log)
                        .filter(line -> MARKERS.stream().anyMatch(line::contains))
                        .map(line -> line + " (" + log + ")"))
                .toList();
    }

    private static Stream<File> children(File parent) {
        return Stream.ofNullable(parent.listFiles()).flatMap(Stream::of);
    }

    private Stream<String> newLines(File log) {
        long position = positions.getOrDefault(log, 0L);
        try (FileInputStream in = new FileInputStream(log)) {
            in.getChannel().position(position);
            // In this encoding, each byte is one character.
            String text = new String(in.readAllBytes(), ISO_8859_1);
            int complete = text.lastIndexOf('\n') + 1;
            positions.put(log, position + complete);
            return text.substring(0, complete).lines();
        } catch (FileNotFoundException deleted) {
            return Stream.empty();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + log, e);
        }
    }
}
