package io.millrace.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.backup.place.BackupPlace;
import io.millrace.cli.Commands;
import io.millrace.testkit.Await;
import io.millrace.testkit.Azurite;
import io.millrace.testkit.Needs;
import io.millrace.testkit.StrictStore;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.TestCluster;
import io.millrace.testkit.cluster.TestClusterBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A cluster whose tier, backups and deliveries are all in one object store. */
class ObjectStoresIT {

    private static final String STREAM = "orders";
    private static final String ERASED = "erased-key";
    private static final List<String> RECORDS =
            IntStream.range(0, 20).mapToObj(i -> i + "-".repeat(10_000)).toList();

    @TempDir
    Path directory;

    @Test
    @Needs(Tool.NODE)
    void azuriteServesEveryPurpose() throws IOException {
        try (Azurite azurite = Azurite.start(directory, "tier", "empty", "backups", "files")) {
            check(azurite::place, azurite::address, List.of(), () -> {});
        }
    }

    /** The tier has versioning, and the other buckets lock new objects. */
    @ParameterizedTest
    @EnumSource(StrictStore.Vendor.class)
    void eachVendorServesEveryPurpose(StrictStore.Vendor vendor) throws IOException {
        try (StrictStore store = new StrictStore(vendor, directory, "tier", "empty", "backups", "files")) {
            store.keepVersions("tier");
            store.retain("backups", Duration.ofDays(1));
            store.retain("files", Duration.ofDays(1));

            check(
                    store::place,
                    store::address,
                    store.options(),
                    () -> assertThat(store.versionsWith("tier", ERASED)).isNotEmpty());

            assertThat(store.versionsWith("tier", ERASED)).isEmpty();
        }
    }

    /** Tiers, delivers, backs up twice, erases, and restores. */
    private void check(
            Function<String, String> place, Function<String, String> address, List<String> options, Runnable onceTiered)
            throws IOException {
        String backups = address.apply("backups/prod");
        try (TestCluster cluster = builder("original", place.apply("tier"))
                        .setting("roles", "controller,node,delivery")
                        .setting("delivery.places", place.apply("files"))
                        .start();
                BackupPlace files = TestPlaces.open(address.apply("files"), options)) {
            cluster.streams().create(STREAM);
            assertThat(Commands.millrace(
                            cluster,
                            "delivery create archive --stream orders --bucket files --format text --freshness 1s --from trim-horizon"
                                    .split(" ")))
                    .startsWith("0: ");
            RECORDS.forEach(record ->
                    cluster.client().put(STREAM, record.startsWith("7") ? ERASED : "key", record.getBytes(UTF_8)));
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
            onceTiered.run();
            String settings = settings(cluster, place.apply("tier"));
            for (int night = 0; night < 2; night++) {
                run(
                        options,
                        "backup",
                        "--config",
                        settings,
                        "--to",
                        backups,
                        "--with-tier",
                        "--incremental",
                        "--keep",
                        "1");
                long second = Instant.now().getEpochSecond();
                Await.until("a new name for a backup", () -> Instant.now().getEpochSecond() > second);
            }
            // The environment names no store, so the command contacts none.
            assertThat(Commands.millrace(cluster, "stream", "erase", STREAM, "--key", ERASED))
                    .startsWith("1: ")
                    .contains("millrace erasure save");
            assertThat(Commands.millrace(
                            cluster,
                            Stream.concat(Stream.of("erasure", "save", "--to", backups), options.stream())
                                    .toArray(String[]::new)))
                    .startsWith("0: ");
            assertThat(Commands.millrace(cluster, "stream", "erase", STREAM, "--key", ERASED))
                    .startsWith("0: ");
            assertThat(read(cluster)).hasSize(RECORDS.size() - 1);
        }
        try (TestCluster restored = builder("restored", place.apply("empty")).prepare()) {
            run(options, "restore", "--config", settings(restored, place.apply("empty")), "--from", backups);
            restored.start();
            Await.until(
                    "the stream can be read",
                    () -> !restored.client()
                            .admin()
                            .clusterStatus()
                            .problems()
                            .toString()
                            .contains("cannot be read"));
            assertThat(read(restored))
                    .isEqualTo(RECORDS.stream()
                            .filter(record -> !record.startsWith("7"))
                            .toList());
        }
    }

    private static void run(List<String> options, String... words) {
        assertThat(Commands.run(Stream.of(List.of("cluster"), List.of(words), options)
                        .flatMap(List::stream)
                        .toArray(String[]::new)))
                .startsWith("0: ");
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
