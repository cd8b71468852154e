package io.millrace.chaos.container;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.chaos.SmallDisk;
import io.millrace.client.MillraceClient;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.testkit.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/**
 * Both ways from a release below {@link FeatureLevels#FLOOR} to this version, with server processes. {@code raise.class-path} is the class
 * path of that release, and {@code upgrade.class-path} that of the previous one. {@code .ci/long} builds both. The regular counterparts
 * are {@code ReleasedDataIT} and {@code UpgradeCheckTest}.
 */
@Tag("long")
@EnabledIfSystemProperty(named = "raise.class-path", matches = ".+")
class ProcessRaiseIT {

    private static final String OLD = System.getProperty("raise.class-path", "");
    private static final String PREVIOUS = System.getProperty("upgrade.class-path", "");

    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void aRollingUpgradeStopsAtItsFirstServerUntilThePreviousReleaseIsFinalized() throws IOException {
        try (ProcessCluster cluster = new ProcessCluster("upgrade-too-early");
                MillraceClient client = MillraceClient.builder()
                        .endpoints(cluster.endpoints())
                        .plaintext()
                        .build()) {
            cluster.start(cluster.nodes(), OLD);
            BulkRecords bulk = new BulkRecords(client);
            bulk.write(1_000_000);
            assertExits(cluster, client, "server-2 runs a version of level", OLD);

            ProcessOperations.roll(cluster, client, PREVIOUS);
            assertExits(cluster, client, "this one has level", PREVIOUS);

            assertThat(client.operations().finalizeUpgrade()).isEqualTo(FeatureLevels.FLOOR);
            bulk.writeDuring(() -> ProcessOperations.roll(cluster, client, ProcessCluster.THIS_VERSION));
            cluster.nodes().forEach(bulk::assertIntactOn);
        }
    }

    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void newServersWaitForAnOldOneThatStartsAfterThem() {
        try (ProcessCluster cluster = new ProcessCluster("upgrade-late-server");
                MillraceClient client = MillraceClient.builder()
                        .endpoints(cluster.endpoints())
                        .plaintext()
                        .build()) {
            cluster.start(cluster.nodes(), OLD);
            BulkRecords bulk = new BulkRecords(client);
            bulk.write(1_000_000);
            cluster.nodes().forEach(ProcessServer::kill);
            ProcessServer first = cluster.nodes().get(0);
            ProcessServer late = cluster.nodes().get(1);

            cluster.launch(first, ProcessCluster.THIS_VERSION);
            Await.until(
                    "the new server runs",
                    () -> first.logLines()
                                    .filter(line -> line.contains("listens on"))
                                    .count()
                            == 2);
            cluster.launch(late, OLD);
            // Only the new server can win, because it rejects the old one's requests for votes.
            Await.until(
                    "the new server names the old one",
                    () -> first.logLines().anyMatch(line -> line.contains("waits because server-2 runs a version")));
            assertThat(first.isReady()).isFalse();

            late.kill();
            cluster.start(cluster.nodes().subList(1, 3), ProcessCluster.THIS_VERSION);
            first.awaitReady();
            cluster.nodes().forEach(bulk::assertIntactOn);
        }
    }

    /** The disks are in memory, and take up to 9 GB of it unless {@code upgrade.disk-mib} is lowered. */
    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void disksThatAre70PercentFullArePackedAndKeepEveryRecord() throws IOException {
        int diskMib = Integer.getInteger("upgrade.disk-mib", 3000);
        try (ProcessCluster cluster = new ProcessCluster("upgrade-full-disks");
                SmallDisk first = SmallDisk.mount(cluster.nodes().get(0).dataDir(), diskMib);
                SmallDisk second = SmallDisk.mount(cluster.nodes().get(1).dataDir(), diskMib);
                SmallDisk third = SmallDisk.mount(cluster.nodes().get(2).dataDir(), diskMib);
                MillraceClient client = MillraceClient.builder()
                        .endpoints(cluster.endpoints())
                        .plaintext()
                        .build()) {
            cluster.nodes()
                    .forEach(server -> server.configure(
                            "MILLRACE_RAFT_KEEP_LOG=16MiB",
                            "MILLRACE_STORAGE_PACK_DELAY=10s",
                            "MILLRACE_RETENTION_RECLAIM_INTERVAL=2s"));
            cluster.start(cluster.nodes(), OLD);
            BulkRecords bulk = new BulkRecords(client);
            DoubleSupplier fill = () -> Math.max(first.used(), Math.max(second.used(), third.used()));
            bulk.write(100_000_000);
            // The blocks of a moved partition are in RocksDB instead of in log files.
            ProcessOperations.moveFirstPartition(
                    client,
                    "small",
                    3 - client.admin().listShards("small").get(0).group());
            while (fill.getAsDouble() < 0.7) {
                bulk.write(20_000_000);
            }

            cluster.nodes().forEach(ProcessServer::kill);
            cluster.start(cluster.nodes(), ProcessCluster.THIS_VERSION);
            assertThat(client.admin().clusterStatus().featureLevel()).isEqualTo(FeatureLevels.FLOOR);
            bulk.writeDuring(() -> cluster.fault("packing", () -> awaitPacks(cluster, bulk.bytes(), fill)));
            cluster.nodes().forEach(ProcessServer::kill);
            cluster.start(cluster.nodes(), ProcessCluster.THIS_VERSION);
            cluster.nodes().forEach(bulk::assertIntactOn);
            cluster.nodes().forEach(ProcessServer::kill);
        }
    }

    /** On a disk this full, the files that the two logs still keep may stay unpacked, because packing them would free nothing. */
    private static void awaitPacks(ProcessCluster cluster, long bytes, DoubleSupplier fill) {
        DoubleSummaryStatistics fills = new DoubleSummaryStatistics();
        Supplier<List<Double>> packed = () -> cluster.nodes().stream()
                .map(server -> server.metric("millrace_store_pack_live_bytes")
                        + server.metric("millrace_store_log_file_bytes")
                        - server.metric("millrace_store_unpacked_bytes"))
                .toList();
        Await.until(
                bytes + " bytes are in packs or final log files",
                Duration.ofMinutes(8),
                HistoryCluster.POLL,
                () -> {
                    fills.accept(fill.getAsDouble());
                    return Collections.min(packed.get()) > bytes - 2 * (48 << 20);
                },
                () -> packed.get() + " " + fills);
        System.out.println("Packed " + bytes + " bytes; the share of the disk in use: " + fills);
        assertThat(fills.getMax())
                .as("packing stays below data.slow-at-percent")
                .isLessThan(0.85);
    }

    /** Starts this version on the first server, and then the version that it had. */
    private static void assertExits(ProcessCluster cluster, MillraceClient client, String cause, String former)
            throws IOException {
        ProcessServer server = cluster.nodes().get(0);
        ProcessOperations.stop(client, server);
        Map<Path, Integer> before = hashes(server.dataDir());

        cluster.launch(server, ProcessCluster.THIS_VERSION);

        assertThat(server.exitCode()).isNotZero();
        assertThat(server.logLines()).anyMatch(line -> line.contains(cause) && line.contains("stop all servers"));
        assertThat(hashes(server.dataDir())).isEqualTo(before);
        cluster.start(List.of(server), former);
    }

    private static Map<Path, Integer> hashes(Path directory) throws IOException {
        Map<Path, Integer> hashes = new TreeMap<>();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.toList()) {
                hashes.put(file, Files.isRegularFile(file) ? Arrays.hashCode(Files.readAllBytes(file)) : 0);
            }
        }
        return hashes;
    }
}
