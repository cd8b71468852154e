package io.millrace.chaos.container;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.chaos.report.Summary;
import io.millrace.client.MillraceClient;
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
 * A rolling upgrade of server processes under load, back, and forward for good. {@code upgrade.class-path} is the class path of the
 * previous release, which {@code .ci/long} builds. Afterward, partitions move, and Kafka clients read the stream that both versions
 * have resharded.
 */
@Tag("long")
@EnabledIfSystemProperty(named = "upgrade.class-path", matches = ".+")
class ProcessUpgradeIT {
    private static final String RELEASE = System.getProperty("upgrade.class-path", "");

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
                        cluster.fault(
                                "upgrade", () -> ProcessOperations.roll(cluster, client, ProcessCluster.THIS_VERSION));
                        load.awaitProgress();
                        cluster.fault("back to the release", () -> ProcessOperations.roll(cluster, client, RELEASE));
                        load.awaitProgress();
                        cluster.fault(
                                "upgrade again",
                                () -> ProcessOperations.roll(cluster, client, ProcessCluster.THIS_VERSION));
                        assertThat(client.operations().finalizeUpgrade()).isEqualTo(FeatureLevels.KNOWN);
                        load.awaitProgress();
                        ProcessOperations.moveFirstPartition(client, "group", 1);
                        ProcessOperations.moveFirstPartition(client, "group", 2);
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
