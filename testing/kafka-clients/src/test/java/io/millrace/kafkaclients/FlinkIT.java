package io.millrace.kafkaclients;

import static io.millrace.testkit.cluster.SharedCluster.Kind.REPLICATED;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.MillraceClient;
import io.millrace.testkit.Await;
import io.millrace.testkit.Program;
import io.millrace.testkit.cluster.SharedCluster;
import io.millrace.testkit.cluster.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A Flink job between two topics. {@link ConsumerGroupsIT} has a short test of how Flink commits offsets. */
@Tag("external-tools")
class FlinkIT {

    private static final int RECORDS = 3_000;
    private static final int WORDS = 10;
    private static final Duration LIMIT = Duration.ofMinutes(3);

    @SharedCluster(REPLICATED)
    private static TestCluster cluster;

    @Test
    void aJobCountsWordsCommitsItsOffsetsAndContinuesFromThem(@TempDir Path directory) throws Exception {
        try (Admin admin = cluster.kafka().admin(Map.of());
                var producer = cluster.kafka().producer(Map.of());
                var results = cluster.kafka().consumer(Map.of());
                MillraceClient client =
                        MillraceClient.builder().endpoint(cluster.endpoint()).build()) {
            admin.createTopics(List.of(new NewTopic("words", 4, (short) 3), new NewTopic("counts", 1, (short) 3)))
                    .all()
                    .get();
            results.assign(List.of(new TopicPartition("counts", 0)));
            List<String> command = MavenLibraries.compile("flink-kafka", "WordCount", directory, cluster.bootstrap());
            for (int run = 1; run <= 2; run++) {
                List<String> expected = new ArrayList<>();
                for (int i = 0; i < RECORDS; i++) {
                    String word = "run" + run + "-" + i % WORDS;
                    producer.send(new ProducerRecord<>("words", i % 4, null, word));
                    expected.add(word + "=" + (i / WORDS + 1));
                }
                producer.flush();
                List<String> counts = new ArrayList<>();
                long total = (long) run * RECORDS;
                try (Program job = Program.start(directory.resolve("flink.log"), directory, command)) {
                    Await.until(
                            "all words are counted and committed",
                            LIMIT,
                            () -> {
                                assertThat(job.isAlive()).as(job::logTail).isTrue();
                                results.poll(Duration.ofMillis(200)).forEach(count -> counts.add(count.value()));
                                return counts.size() >= RECORDS && committed(admin) == total;
                            },
                            job::logTail);
                }

                assertThat(counts).containsExactlyInAnyOrderElementsOf(expected);
                assertThat(client.groups().groupLag("flink").records()).isZero();
            }
        }
    }

    private static long committed(Admin admin) {
        return admin
                .listConsumerGroupOffsets("flink")
                .partitionsToOffsetAndMetadata()
                .toCompletionStage()
                .toCompletableFuture()
                .join()
                .values()
                .stream()
                .mapToLong(OffsetAndMetadata::offset)
                .sum();
    }
}
