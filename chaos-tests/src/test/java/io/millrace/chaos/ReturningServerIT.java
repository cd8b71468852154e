package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A server that was away receives only what it has missed. */
class ReturningServerIT {

    @Test
    void itCatchesUpFromTheLogOrElseCopiesWhatItLacks(@TempDir Path directory) throws IOException {
        try (SmallCluster cluster =
                new SmallCluster(directory, 3, "1s", Map.of("raft.catch-up-log", "6MiB", "raft.copy-rate", "1MiB"))) {
            TestCluster servers = cluster.servers();
            servers.start();
            cluster.createStream();
            cluster.put(0, 200);
            Path data = cluster.dataDir(2);
            Path database = data.resolve("groups/group-1/db");
            Await.until(
                    "the log has given up files",
                    () -> SmallCluster.retained(data).size() >= 3);
            Path own = SmallCluster.retained(data).get(0);
            Path witness = Files.createLink(directory.resolve("witness"), own);
            Path marker = Files.createFile(database.resolve("marker"));

            servers.stop(2);
            cluster.put(200, 320);
            for (int server : List.of(0, 1)) {
                Await.until("the log is no longer needed here", () -> metric(servers, server, "durable_index") > 320);
            }
            servers.restart(2);
            servers.awaitReady();

            assertThat(cluster.digest(2)).isEqualTo(cluster.digest(cluster.leader()));
            assertThat(marker).as("the database was not replaced").exists();

            servers.stop(2);
            cluster.put(320, 620);
            for (int server : List.of(0, 1)) {
                Await.until(
                        "the log is cut",
                        () -> metric(servers, server, "durable_index") > 620
                                && metric(servers, server, "log_bytes") < 3 << 20);
            }
            servers.restart(2);
            Await.until(
                    "the status shows the progress",
                    () -> cluster.problems().stream()
                            .anyMatch(it -> it.matches(".*is copying what it has missed \\([2-9] of 1[012] MB\\).*")),
                    () -> cluster.problems().toString());
            assertThat(servers.readiness(2)).contains("is copying");
            servers.stop(2);
            Path staged = SmallCluster.files(data, "raft/staging/group-1/entries/.*log").stream()
                    .filter(file -> DataFiles.names(file) == 1)
                    .findFirst()
                    .orElseThrow();
            Path downloaded = Files.createLink(directory.resolve("downloaded"), staged);
            servers.restart(2);
            servers.awaitReady();

            assertThat(cluster.digest(2)).isEqualTo(cluster.digest(cluster.leader()));
            assertThat(marker).doesNotExist();
            assertThat(Files.isSameFile(own, witness))
                    .as("it has kept its own file")
                    .isTrue();
            assertThat(Files.isSameFile(own.resolveSibling(staged.getFileName()), downloaded))
                    .as("it has resumed")
                    .isTrue();
            assertThat(data.resolve("raft/staging")).isEmptyDirectory();
        }
    }

    private static double metric(TestCluster servers, int server, String name) {
        return servers.metrics(server)
                .lines()
                .filter(line -> line.startsWith("millrace_raft_" + name + "{group=\"group-1\""))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .findFirst()
                .orElseThrow();
    }
}
