package io.millrace.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Await;
import io.millrace.testkit.Program;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OpenFileLimitTest {

    @Test
    void aServerThatRunsOutOfFilesDoesNotBlameTheDisk(@TempDir Path directory) {
        List<String> command = List.of(
                "sh",
                "-c",
                "ulimit -n 512 && LC_ALL=C exec \"$@\"",
                "sh",
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Exhausted.class.getName());
        try (Program server = Program.start(directory.resolve("output"), directory, command)) {
            assertThat(server.exitCode(Await.LIMIT)).as(server::logTail).isEqualTo(HaltingFatalHandler.EXIT_STATUS);
            assertThat(server.output())
                    .contains("millrace: stopped: the process has reached its limit of 512 open files; raise it")
                    .doesNotContain("check the disk");
        }
    }

    @Test
    void otherFailuresKeepTheirOwnAdvice() {
        assertThat(OpenFileLimit.advice(new IOException("Input/output error"))).isEmpty();
    }

    /** Opens files until that fails, and reports the failure as a log would. */
    static final class Exhausted {

        private Exhausted() {}

        public static void main(String[] args) {
            OpenFileLimit.check();
            HaltingFatalHandler handler = new HaltingFatalHandler();
            List<FileInputStream> open = new ArrayList<>();
            try {
                while (open.size() < 512) {
                    open.add(new FileInputStream("/dev/null"));
                }
            } catch (IOException e) {
                handler.fatal("check the disk", new UncheckedIOException("the log failed", e));
            }
        }
    }
}
