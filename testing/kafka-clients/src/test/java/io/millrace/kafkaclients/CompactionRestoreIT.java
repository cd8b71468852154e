package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.Commands;
import io.millrace.client.ReaderOptions;
import io.millrace.common.record.UserRecord;
import io.millrace.testkit.Await;
import io.millrace.testkit.TestSettings;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Takes a backup of one server in the middle of a pass, which a low read rate draws out. */
class CompactionRestoreIT {

    private static final int KEYS = 120;

    @Test
    void aBackupFromTheMiddleOfAPassHasEveryKeyAndIsCleanedToTheEnd(@TempDir Path directory) throws IOException {
        Map<String, String> settings = new HashMap<>(TestSettings.withStableLeaders(
                Map.of("cleaner.interval", "200ms", "cluster.secret", TestCluster.SECRET)));
        Path restored = directory.resolve("restored");
        String backups = directory.resolve("backups").toString();
        Map<String, String> slow = new HashMap<>(settings);
        slow.put("cleaner.read-rate", "1MiB");
        try (TestCluster cluster = TestCluster.builder(directory.resolve("data"))
                .unlimited()
                .settings(slow)
                .start()) {
            cluster.streams().create("table");
            for (int key = 0; key < KEYS; key++) {
                cluster.client().putRecords("table", List.of(record(key, "old", 1), record(key, "new", 40_000)));
            }
            String config = cluster.serverSettings(directory.resolve("server.yaml"), 1, restored);
            cluster.client().topics().configure("table", CompactionIT.EAGER, List.of());
            Await.until(
                    "the first run is replaced",
                    () -> !cluster.metrics(0).contains("millrace_cleaner_removed_records_total 0.0"));

            assertThat(Commands.run("cluster", "backup", "--config", config, "--to", backups))
                    .startsWith("0:");
            assertThat(Commands.run("cluster", "restore", "--config", config, "--from", backups))
                    .startsWith("0:");
        }

        List<String> latest =
                IntStream.range(0, KEYS).mapToObj(key -> "new-" + key).toList();
        try (TestCluster cluster =
                TestCluster.builder(restored).unlimited().settings(settings).start()) {
            Await.until("the pass is finished", () -> {
                List<String> values = cluster.streams().texts("table", ReaderOptions.polling()).stream()
                        .map(String::strip)
                        .toList();
                assertThat(values).containsSubsequence(latest);
                return values.equals(latest);
            });
            cluster.client().putRecords("table", List.of(record(0, "restored", 1)));
            Await.until(
                    "the cleaner passes the restore's gap",
                    () -> cluster.streams().texts("table", ReaderOptions.polling()).stream()
                            .map(String::strip)
                            .noneMatch("new-0"::equals));
            assertThat(cluster.streams().texts("table", ReaderOptions.subscribed()))
                    .hasSize(KEYS)
                    .endsWith("restored-0 ");
        }
    }

    private static UserRecord record(int key, String value, int padding) {
        return new UserRecord(
                "key-" + key, null, (value + "-" + key + " ".repeat(padding)).getBytes(StandardCharsets.UTF_8));
    }
}
