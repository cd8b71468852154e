package io.millrace.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.backup.place.BackupPlace;
import io.millrace.backup.place.PlaceOptions;
import io.millrace.cli.Commands;
import io.millrace.testkit.Await;
import io.millrace.testkit.Azurite;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.TestCluster;
import io.millrace.testkit.cluster.TestClusterBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A cluster whose tier, backups and deliveries are all in Azurite. */
@Needs(Tool.NODE)
class AzureIT {

    private static final String STREAM = "orders";
    private static final List<String> RECORDS =
            IntStream.range(0, 20).mapToObj(i -> i + "-".repeat(10_000)).toList();

    @TempDir
    Path directory;

    @Test
    void recordsAreTieredDeliveredBackedUpAndRestored() throws IOException {
        try (Azurite azurite = Azurite.start(directory, "tier", "empty", "backups", "files")) {
            String backups = azurite.address("backups/prod");
            try (TestCluster cluster = builder("original", azurite.place("tier"))
                            .setting("roles", "controller,node,delivery")
                            .setting("delivery.places", azurite.place("files"))
                            .start();
                    BackupPlace files = new PlaceOptions().open(azurite.address("files"))) {
                cluster.streams().create(STREAM);
                assertThat(Commands.millrace(
                                cluster,
                                "delivery create archive --stream orders --bucket files --format text --freshness 1s --from trim-horizon"
                                        .split(" ")))
                        .startsWith("0: ");
                RECORDS.forEach(record -> cluster.client().put(STREAM, "key", record.getBytes(UTF_8)));
                Await.until(
                        "all records are delivered",
                        () -> files.files("").values().stream()
                                        .mapToLong(size -> size)
                                        .sum()
                                == RECORDS.stream()
                                        .mapToLong(record -> record.length() + 1)
                                        .sum());
                Await.until(
                        "all records have left the disk",
                        Duration.ofMinutes(4),
                        () -> cluster.client().operations().tier().streams().stream()
                                .anyMatch(it -> it.tieredBytes() > 0 && it.localBytes() == 0),
                        () -> cluster.client().operations().tier().toString());
                assertThat(read(cluster)).isEqualTo(RECORDS);
                assertThat(Commands.run(
                                "cluster",
                                "backup",
                                "--config",
                                settings(cluster, azurite.place("tier")),
                                "--to",
                                backups,
                                "--with-tier",
                                "--incremental",
                                "--keep",
                                "1"))
                        .startsWith("0: ");
            }
            try (TestCluster restored =
                    builder("restored", azurite.place("empty")).prepare()) {
                assertThat(Commands.run(
                                "cluster",
                                "restore",
                                "--config",
                                settings(restored, azurite.place("empty")),
                                "--from",
                                backups))
                        .startsWith("0: ");
                restored.start();
                assertThat(read(restored)).isEqualTo(RECORDS);
            }
        }
    }

    private static List<String> read(TestCluster cluster) {
        return cluster.streams().read(STREAM).stream()
                .map(record -> new String(record.data(), UTF_8))
                .toList();
    }

    private TestClusterBuilder builder(String name, String tier) {
        return TestCluster.builder(directory.resolve(name))
                .setting("cluster.groups-per-three-nodes", "1")
                .setting("tier.place", tier)
                .setting("tier.local-retention", "1s")
                .setting("tier.object-size", "64KiB")
                .setting("retention.interval", "200ms");
    }

    private String settings(TestCluster cluster, String tier) throws IOException {
        return Files.writeString(
                        directory.resolve("millrace.yaml"),
                        "{node: {id: dev-1}, data: {shared-disk: true, dir: %s}, tier: {place: '%s'}, cluster: {name: dev, replication-factor: 1, controllers: [%s]}}"
                                .formatted(
                                        cluster.config(0).data().dir(),
                                        tier,
                                        cluster.config(0)
                                                .cluster()
                                                .controllers()
                                                .get(0)))
                .toString();
    }
}
