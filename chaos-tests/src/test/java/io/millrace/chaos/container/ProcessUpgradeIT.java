package io.millrace.chaos.container;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.chaos.SmallDisk;
import io.millrace.chaos.report.Summary;
import io.millrace.client.MillraceClient;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.testkit.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.DoubleSummaryStatistics;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/**
 * A rolling upgrade of server processes under load, back, and forward for good. {@code upgrade.class-path} is the class
 * path of a release. Afterward, its partitions move, and Kafka clients read the stream that both versions have resharded.
 *
 * <p>A second test upgrades with 2 GB on disks that are 70% full, waits for the packs, and checks every record on every
 * replica. {@code .ci/long} builds the release and passes its jars. Its regular counterpart is {@code ReleasedDataIT}.
 */
@Tag("long")
@EnabledIfSystemProperty(named = "upgrade.class-path", matches = ".+")
class ProcessUpgradeIT {
    private static final String RELEASE = System.getProperty("upgrade.class-path", "");
    private static final Duration TIMEOUT = Duration.ofSeconds(120);

    @Test
    void noRequestFailsAndKafkaClientsReadEverything() {
        try (ProcessCluster cluster = new ProcessCluster("upgrade-processes");
                MillraceClient client = MillraceClient.builder()
                        .endpoints(cluster.endpoints())
                        .plaintext()
                        .build()) {
            cluster.start(cluster.nodes(), RELEASE);
            Set<String> written = new HashSet<>();

            List<Summary> summaries = cluster.record(
                    Map.of("group", (on, recorder) -> ProducerWorkload.group(on, recorder, 1)), workloads -> {
                        StreamWorkload load = (StreamWorkload) workloads.get(0);
                        load.awaitProgress();
                        cluster.fault("upgrade", () -> roll(cluster, client, ProcessCluster.THIS_VERSION));
                        load.awaitProgress();
                        cluster.fault("back to the release", () -> roll(cluster, client, RELEASE));
                        load.awaitProgress();
                        cluster.fault("upgrade again", () -> roll(cluster, client, ProcessCluster.THIS_VERSION));
                        assertThat(client.operations().finalizeUpgrade()).isEqualTo(FeatureLevels.KNOWN);
                        load.awaitProgress();
                        moveFirstPartition(client, "group", 1);
                        moveFirstPartition(client, "group", 2);
                        load.awaitProgress();
                        written.addAll(load.acknowledged());
                    });

            assertThat(summaries).singleElement().satisfies(DayTwoIT::nobodyNoticed);
            List<String> read = readThroughKafka(cluster, client, "group");
            assertThat(read).doesNotHaveDuplicates();
            // AssertJ's containsAll would search the list once for each record.
            read.forEach(written::remove);
            assertThat(written).as("acknowledged records that were not read").isEmpty();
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
            cluster.start(cluster.nodes(), RELEASE);
            BulkRecords bulk = new BulkRecords(client);
            boolean releaseKnowsPacks = client.admin().clusterStatus().featureLevel() >= FeatureLevels.PACKS;
            DoubleSupplier fill = () -> Math.max(first.used(), Math.max(second.used(), third.used()));
            bulk.write(100_000_000);
            // The blocks of a moved partition are in RocksDB instead of in log files.
            moveFirstPartition(
                    client,
                    "small",
                    3 - client.admin().listShards("small").get(0).group());
            while (fill.getAsDouble() < 0.7) {
                bulk.write(20_000_000);
            }

            for (String version : List.of(ProcessCluster.THIS_VERSION, RELEASE, ProcessCluster.THIS_VERSION)) {
                bulk.writeDuring(() -> cluster.fault(
                        version.equals(RELEASE) ? "back to the release" : "upgrade",
                        () -> roll(cluster, client, version, () -> bulk.write(diskMib * 3000L))));
                bulk.assertIntactOn(cluster.nodes().get(0));
                if (!releaseKnowsPacks) {
                    assertThat(cluster.nodes())
                            .allSatisfy(server -> assertThat(server.metric("millrace_store_packs"))
                                    .isZero());
                }
            }
            bulk.writeDuring(() -> {
                assertThat(client.operations().finalizeUpgrade()).isEqualTo(FeatureLevels.KNOWN);
                cluster.fault("packing", () -> awaitPacks(cluster, bulk.bytes(), fill));
            });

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

    /** The workload's reshards reject or cancel some attempts. */
    private static void moveFirstPartition(MillraceClient client, String stream, int group) {
        Await.until(
                "the first partition is in group " + group,
                TIMEOUT,
                HistoryCluster.POLL,
                () -> {
                    try {
                        client.operations().movePartition(stream, 0, group);
                    } catch (MillraceException e) {
                        assertThat(e.code()).as(e.getMessage()).isEqualTo(ErrorCode.RESOURCE_IN_USE);
                    }
                    return client.admin().listShards(stream).get(0).group() == group
                            && client.operations().balance().moves().isEmpty();
                },
                () -> client.operations().balance().toString());
    }

    private static void roll(ProcessCluster cluster, MillraceClient client, String classPath) {
        roll(cluster, client, classPath, () -> {});
    }

    private static void roll(ProcessCluster cluster, MillraceClient client, String classPath, Runnable whileDown) {
        for (ProcessServer server : cluster.nodes()) {
            Await.until(
                    server.id() + " can be stopped",
                    TIMEOUT,
                    HistoryCluster.POLL,
                    () -> client.operations().claimStop(server.id()).isEmpty(),
                    () -> client.operations().objectionsToStopping(server.id()).toString());
            server.stop();
            whileDown.run();
            cluster.start(List.of(server), classPath);
        }
    }

    private static List<String> readThroughKafka(ProcessCluster cluster, MillraceClient client, String stream) {
        Await.until(
                "the partitions are numbered",
                () -> !client.topics().describe(stream).partitions().isEmpty());
        KafkaTopic topic = new KafkaTopic(stream, List.of(), KafkaTopic.settings(cluster));
        List<String> values = new ArrayList<>();
        try (KafkaConsumer<String, byte[]> consumer = topic.consumer(Map.of("auto.offset.reset", "earliest"))) {
            consumer.assign(consumer.partitionsFor(stream).stream()
                    .map(partition -> new TopicPartition(stream, partition.partition()))
                    .toList());
            long total = consumer.endOffsets(consumer.assignment()).values().stream()
                    .mapToLong(Long::longValue)
                    .sum();
            Await.until("as many records as there are offsets: " + total, () -> {
                consumer.poll(Duration.ofMillis(200)).forEach(record -> values.add(Payloads.value(record.value())));
                return values.size() == total;
            });
        }
        return values;
    }
}
