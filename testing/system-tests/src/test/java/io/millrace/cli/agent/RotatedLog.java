package io.millrace.cli.agent;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.testkit.Await;
import io.millrace.testkit.Program;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;

/**
 * A log of numbered lines, written as programs do: the file stays open until logrotate's script tells the writer to open it again.
 * Bytes leave with each write.
 */
final class RotatedLog implements AutoCloseable {

    private static final int LINE_BYTES = 100;
    private static final int LINES_AT_ONCE = 50;
    private static final String NUMBERED = "%010d ";

    private final Path directory;
    private final Path log;
    private final Path reopen;
    private final Rotation rotation;
    private final AtomicLong written = new AtomicLong();
    private OutputStream out;
    private int links;
    /** When it was rotated last, since the epoch. */
    private long rotatedSecond;

    /** How the log is rotated. */
    enum Rotation {
        RENAMED("create"),
        COPIED_AND_TRUNCATED("copytruncate"),
        DATED("create\n  dateext\n  dateformat -%Y%m%d-%s"),
        COMPRESSED("create\n  compress"),
        DELETED("create\n  rotate 0"),
        /** Not by logrotate: a link leads to another file. */
        LINK_CHANGED("");

        private final String directives;

        Rotation(String directives) {
            this.directives = directives;
        }
    }

    RotatedLog(Path directory, Rotation rotation) throws IOException {
        this.directory = Files.createDirectories(directory);
        this.rotation = rotation;
        log = directory.resolve("app.log");
        reopen = directory.resolve("reopen");
        if (rotation == Rotation.LINK_CHANGED) {
            link();
        }
        open();
    }

    /** What the agent looks for. */
    String pattern() {
        return rotation == Rotation.LINK_CHANGED ? log.toString() : log + "*";
    }

    long written() {
        return written.get();
    }

    private void open() throws IOException {
        if (out != null) {
            out.close();
        }
        out = Files.newOutputStream(log, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
    }

    private void link() throws IOException {
        Path target = Files.createDirectories(directory.resolve("real")).resolve("app-" + ++links);
        Files.createFile(target);
        Path fresh = directory.resolve("link.new");
        Files.createSymbolicLink(fresh, target);
        Files.move(fresh, log, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    }

    /** Writes lines, and opens the file again when it is told to. */
    synchronized void write(int lines) {
        try {
            for (int i = 0; i < lines; i += LINES_AT_ONCE) {
                if (Files.exists(reopen)) {
                    open();
                    Files.delete(reopen);
                }
                StringBuilder text = new StringBuilder();
                for (int line = 0; line < LINES_AT_ONCE; line++) {
                    String number = String.format(NUMBERED, written.getAndIncrement());
                    text.append(number)
                            .append("x".repeat(LINE_BYTES - number.length() - 1))
                            .append('\n');
                }
                out.write(text.toString().getBytes(UTF_8));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Rotates once; the writer goes on, or opens its file here when it does nothing else. */
    void rotate() throws IOException {
        if (rotation == Rotation.LINK_CHANGED) {
            link();
            Files.createFile(reopen);
            write(LINES_AT_ONCE);
            return;
        }
        Path config = directory.resolve("logrotate.conf");
        Files.writeString(config, """
                "%s" {
                  rotate 100
                  %s
                  postrotate
                    touch %s
                    while [ -e %s ]; do sleep 0.01; done
                  endscript
                }
                """.formatted(log, rotation.directives, reopen, reopen));
        Files.setPosixFilePermissions(config, java.nio.file.attribute.PosixFilePermissions.fromString("rw-r--r--"));
        Await.until(
                "a second has passed, for names have it", () -> Instant.now().getEpochSecond() > rotatedSecond);
        try (Program logrotate = Program.start(
                directory.resolve("logrotate.out"),
                directory,
                List.of(
                        "logrotate",
                        "-f",
                        "-s",
                        directory.resolve("logrotate.state").toString(),
                        config.toString()))) {
            Await.until(
                    "logrotate has ended",
                    () -> {
                        if (Files.exists(reopen)) {
                            write(LINES_AT_ONCE);
                        }
                        return !logrotate.isAlive();
                    },
                    logrotate::logTail);
            if (logrotate.exitCode(Duration.ZERO) != 0) {
                throw new AssertionError("logrotate failed" + logrotate.logTail());
            }
        }
        rotatedSecond = Instant.now().getEpochSecond();
    }

    /** Numbers of the lines that are in the files now. */
    Set<Long> left() throws IOException {
        Set<Long> left = new TreeSet<>();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                String name = file.getFileName().toString();
                if (name.startsWith("app")) {
                    try (InputStream in = name.endsWith(".gz")
                            ? new GZIPInputStream(Files.newInputStream(file))
                            : new BufferedInputStream(Files.newInputStream(file))) {
                        new String(in.readAllBytes(), UTF_8)
                                .lines()
                                .forEach(line -> number(line).ifPresent(left::add));
                    }
                }
            }
        }
        return left;
    }

    /** A copy that is made during a write can end in the middle of a line, even within its number. */
    OptionalLong number(String line) {
        boolean isCutShort = rotation == Rotation.COPIED_AND_TRUNCATED && line.matches("\\d{1,9}");
        return isCutShort ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(line.substring(0, 10)));
    }

    @Override
    public void close() throws IOException {
        out.close();
    }
}
