package io.millrace.testkit;

import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ProcessLogsTest {

    @Test
    void reportsAFailureOnceItsLineIsCompleteAndOnlyOnce(@TempDir Path directory) throws IOException {
        ProcessLogs logs = new ProcessLogs(directory);
        Path log = Files.createDirectory(directory.resolve("server-2")).resolve("server.log");

        Files.writeString(log, "INFO Grüße\nmillrace: stop");
        assertThat(logs.newFailures()).isEmpty();

        Files.writeString(log, "ped: the disk is full\n", APPEND);
        assertThat(logs.newFailures()).containsExactly("millrace: stopped: the disk is full (" + log + ")");
        assertThat(logs.newFailures()).isEmpty();
    }
}
