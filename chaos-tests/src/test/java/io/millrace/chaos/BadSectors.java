package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Program;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Makes reads of chosen sectors fail with EIO in server processes, including those of RocksDB and Ratis. It needs gcc. */
final class BadSectors implements AutoCloseable {

    private final Path directory;
    private final Path control;
    /** An open file keeps its inode, which a new file would otherwise inherit together with the bad sector. */
    private final List<FileChannel> open = new ArrayList<>();

    /** Builds the library, and a Java home whose processes preload it. */
    BadSectors(Path directory) throws IOException {
        this.directory = directory;
        control = Files.createDirectories(directory.resolve("sectors"));
        Path library = directory.resolve("badsectors.so");
        try (Program gcc = Program.start(
                directory.resolve("gcc.log"),
                Path.of("."),
                List.of(
                        "gcc",
                        "-O2",
                        "-U_FORTIFY_SOURCE",
                        "-fPIC",
                        "-shared",
                        "-o",
                        library.toString(),
                        "src/test/c/badsectors.c"))) {
            assertThat(gcc.exitCode(Duration.ofMinutes(1))).as(gcc.logTail()).isZero();
        }
        Path java = Files.createDirectories(directory.resolve("bin")).resolve("java");
        Files.writeString(
                java,
                "#!/bin/sh\nexec env 'BAD_SECTORS=" + control + "' 'LD_PRELOAD=" + library + "' '"
                        + System.getProperty("java.home") + "/bin/java' \"$@\"\n");
        assertThat(java.toFile().setExecutable(true)).isTrue();
    }

    Path javaHome() {
        return directory;
    }

    /** Spoils the sector in the middle of a file. */
    void add(Path file) throws IOException {
        open.add(FileChannel.open(file));
        Files.createSymbolicLink(
                control.resolve(Files.getAttribute(file, "unix:ino").toString()),
                Path.of(Long.toString(Files.size(file) / 2 / 4096 * 4096)));
    }

    @Override
    public void close() throws IOException {
        for (FileChannel file : open) {
            file.close();
        }
    }
}
