package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One consumer reads many tiered partitions, which together are much larger than the cache. */
class WideTieredReadIT {

    private static final int PARTITIONS = 40;
    private static final int RECORDS = 50 * PARTITIONS;
    private static final String VALUE = "x".repeat(50_000);
    private static final double BYTES = (double) RECORDS * VALUE.length();

    @Test
    void eachByteIsDownloadedOnce(@TempDir Path directory) throws Exception {
        try (TestCluster cluster = TestCluster.builder(directory.resolve("data"))
                .unlimited()
                .setting(
                        "tier.place",
                        Files.createDirectory(directory.resolve("tier")).toString())
                .setting("tier.memory", "32MiB")
                .setting("retention.interval", "1s")
                .start()) {
            List<TopicPartition> partitions = IntStream.range(0, PARTITIONS)
                    .mapToObj(number -> new TopicPartition("wide", number))
                    .toList();
            try (Admin admin = cluster.kafka().admin(Map.of());
                    var producer = cluster.kafka().producer(Map.of())) {
                admin.createTopics(List.of(new NewTopic("wide", PARTITIONS, (short) 1)))
                        .all()
                        .get();
                for (int i = 0; i < RECORDS; i++) {
                    var unused = producer.send(new ProducerRecord<>("wide", i % PARTITIONS, "key", VALUE));
                }
                producer.flush();
                admin.incrementalAlterConfigs(Map.of(
                                new ConfigResource(ConfigResource.Type.TOPIC, "wide"),
                                List.of(new AlterConfigOp(
                                        new ConfigEntry("local.retention.ms", "1000"), AlterConfigOp.OpType.SET))))
                        .all()
                        .get();
                Await.until(
                        "everything is evicted",
                        () -> admin
                                        .describeLogDirs(List.of(1))
                                        .allDescriptions()
                                        .toCompletionStage()
                                        .toCompletableFuture()
                                        .join()
                                        .get(1)
                                        .values()
                                        .stream()
                                        .flatMap(disk -> disk.replicaInfos().values().stream())
                                        .filter(replica -> replica.size() == 0)
                                        .count()
                                == PARTITIONS);
            }

            for (int bytesEach : List.of(1 << 20, 200_000)) {
                double before = downloaded(cluster);
                try (var consumer = cluster.kafka().consumer(Map.of("max.partition.fetch.bytes", bytesEach))) {
                    consumer.assign(partitions);
                    AtomicInteger read = new AtomicInteger();
                    Await.until(
                            "all records",
                            () -> read.addAndGet(consumer.poll(Duration.ofMillis(100))
                                            .count())
                                    == RECORDS);
                }
                assertThat((downloaded(cluster) - before) / BYTES).isBetween(0.6, 1.3);
            }
        }
    }

    private static double downloaded(TestCluster cluster) {
        return cluster.metrics(0)
                .lines()
                .filter(line -> line.startsWith("millrace_tier_downloaded_bytes_total "))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.indexOf(' '))))
                .sum();
    }
}
