package io.millrace.chaos.container;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.chaos.report.Summary;
import io.millrace.client.MillraceClient;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.testkit.Await;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/**
 * A rolling upgrade of server processes under load, back, and forward for good. {@code upgrade.class-path} is the class
 * path of a release. Afterward, its partitions move, and Kafka clients read the stream that both versions have resharded.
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
                        moveFirstPartition(client, 1);
                        moveFirstPartition(client, 2);
                        load.awaitProgress();
                        written.addAll(load.acknowledged());
                    });

            assertThat(summaries).singleElement().satisfies(DayTwoIT::nobodyNoticed);
            assertThat(readThroughKafka(cluster, client, "group"))
                    .doesNotHaveDuplicates()
                    .containsAll(written);
        }
    }

    /** The workload's reshards reject or cancel some attempts. */
    private static void moveFirstPartition(MillraceClient client, int group) {
        Await.until(
                "the first partition is in group " + group,
                TIMEOUT,
                HistoryCluster.POLL,
                () -> {
                    try {
                        client.operations().movePartition("group", 0, group);
                    } catch (MillraceException e) {
                        assertThat(e.code()).as(e.getMessage()).isEqualTo(ErrorCode.RESOURCE_IN_USE);
                    }
                    return client.admin().listShards("group").get(0).group() == group
                            && client.operations().balance().moves().isEmpty();
                },
                () -> client.operations().balance().toString());
    }

    private static void roll(ProcessCluster cluster, MillraceClient client, String classPath) {
        for (ProcessServer server : cluster.nodes()) {
            Await.until(
                    server.id() + " can be stopped",
                    TIMEOUT,
                    HistoryCluster.POLL,
                    () -> client.operations().claimStop(server.id()).isEmpty(),
                    () -> client.operations().objectionsToStopping(server.id()).toString());
            server.stop();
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
