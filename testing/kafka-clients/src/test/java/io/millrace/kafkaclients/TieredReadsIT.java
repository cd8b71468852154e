package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.millrace.client.MillraceClient;
import io.millrace.client.QueueMessage;
import io.millrace.client.QueueSettings;
import io.millrace.client.ReceiveOptions;
import io.millrace.client.StartPosition;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.GetRecordsRequest;
import io.millrace.proto.api.v1.ListShardsRequest;
import io.millrace.proto.api.v1.Shard;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.proto.internal.v1.DescribeTierRequest;
import io.millrace.proto.internal.v1.ShardTier;
import io.millrace.proto.internal.v1.TierServiceGrpc;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Reads of records that three servers have moved to a directory, while it works, while it is gone, and after a loss. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class TieredReadsIT {
    private static final int RECORDS = 60;
    private static final long TIMESTAMP = 1_700_000_000_000L;
    private static final List<String> TOPICS = List.of("history", "backlog", "damaged");
    private static final List<String> VALUES = IntStream.range(0, RECORDS)
            .mapToObj(i -> i + " " + "x".repeat(5000))
            .toList();

    private Path place;
    private TestCluster cluster;
    private MillraceClient client;
    private ManagedChannel channel;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        place = Files.createDirectory(directory.resolve("tier"));
        cluster = TestCluster.builder(directory.resolve("data"))
                .servers(3)
                .setting("tier.place", place.toString())
                .setting("tier.local-retention", "1s")
                .setting("tier.object-size", "64KiB")
                .setting("retention.interval", "1s")
                .start();
        client = MillraceClient.builder().endpoint(cluster.endpoint()).build();
        channel = Grpc.newChannelBuilder(cluster.endpoint(), InsecureChannelCredentials.create())
                .build();
        try (Admin admin = cluster.kafka().admin(Map.of());
                var producer = cluster.kafka().producer(Map.of())) {
            admin.createTopics(TOPICS.stream()
                            .map(topic -> new NewTopic(topic, 1, (short) 3))
                            .toList())
                    .all()
                    .get();
            for (String topic : TOPICS) {
                for (int i = 0; i < RECORDS; i++) {
                    var unused = producer.send(new ProducerRecord<>(topic, 0, TIMESTAMP + i, "key", VALUES.get(i)));
                }
            }
        }
        for (String topic : TOPICS) {
            Await.until("the eviction of " + topic, () -> localOffset(topic) == RECORDS);
        }
    }

    @AfterAll
    void stop() {
        channel.shutdownNow();
        client.close();
        cluster.close();
    }

    @Test
    void kafkaReadsThemByOffsetAndTimestamp() {
        TopicPartition partition = new TopicPartition("history", 0);
        try (var consumer = cluster.kafka().consumer(Map.of())) {
            consumer.assign(List.of(partition));
            List<String> values = new ArrayList<>();
            Await.until("all records", () -> {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
                return values.size() >= RECORDS;
            });
            assertThat(values).isEqualTo(VALUES);
            assertThat(consumer.offsetsForTimes(Map.of(partition, TIMESTAMP + 41))
                            .get(partition)
                            .offset())
                    .isEqualTo(41);
        }
    }

    @Test
    void abortedAndDeletedRecordsStayHiddenAfterAReshard() throws Exception {
        TopicPartition partition = new TopicPartition("mixed", 0);
        try (Admin admin = cluster.kafka().admin(Map.of());
                var producer = cluster.kafka().producer(Map.of("transactional.id", "mixed"));
                var consumer = cluster.kafka().consumer(Map.of("isolation.level", "read_committed"))) {
            admin.createTopics(List.of(new NewTopic("mixed", 1, (short) 3)))
                    .all()
                    .get();
            producer.initTransactions();
            for (String value : List.of("deleted", "aborted", "tiered", "aborted")) {
                producer.beginTransaction();
                producer.send(new ProducerRecord<>("mixed", 0, "key", value)).get();
                if (value.equals("aborted")) {
                    producer.abortTransaction();
                } else {
                    producer.commitTransaction();
                }
            }
            Await.until("the eviction", () -> localOffset("mixed") == 4);
            admin.createPartitions(Map.of("mixed", NewPartitions.increaseTo(2)))
                    .all()
                    .get();
            admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(1)))
                    .all()
                    .get();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("mixed", 0, "key", "new"));
            producer.commitTransaction();

            consumer.assign(List.of(partition));
            List<String> values = new ArrayList<>();
            Await.until("the last record", () -> {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
                return values.contains("new");
            });
            assertThat(values).containsExactly("tiered", "new");
            assertThat(consumer.beginningOffsets(List.of(partition))).containsEntry(partition, 1L);
            assertThat(consumer.offsetsForTimes(Map.of(partition, 0L))
                            .get(partition)
                            .offset())
                    .isEqualTo(2);
        }
    }

    @Test
    void noMessageOfAQueueVanishesWhileTheStoreIsGone() throws Exception {
        client.queues().createOverStream("jobs", "backlog", StartPosition.trimHorizon(), QueueSettings.defaults());
        Path away = Files.move(place, place.resolveSibling("away"));
        try {
            Await.until("failed downloads", () -> {
                assertThat(client.queues().receive("jobs", ReceiveOptions.upTo(10)))
                        .isEmpty();
                return client.queues().stats("jobs").problem().orElse("").contains("tier.place");
            });
            assertThat(client.queues().stats("jobs").available()).isEqualTo(RECORDS);
        } finally {
            // A server may have created the directory again.
            for (Path file : files(away)) {
                Path target = place.resolve(away.relativize(file));
                Files.createDirectories(target.getParent());
                Files.move(file, target, StandardCopyOption.REPLACE_EXISTING);
            }
        }

        Set<String> received = new HashSet<>();
        Await.until("all messages", () -> {
            for (QueueMessage message : client.queues().receive("jobs", ReceiveOptions.upTo(10))) {
                received.add(new String(message.body(), StandardCharsets.UTF_8));
                client.queues().delete("jobs", List.of(message.receiptHandle()));
            }
            return received.size() == RECORDS;
        });
        assertThat(received).containsExactlyInAnyOrderElementsOf(VALUES);
    }

    @Test
    void aMissingObjectIsReportedAndNotSkipped() throws Exception {
        String folder = "/" + shard("damaged").getShardUid() + "/" + "0".repeat(19) + "-";
        for (Path file : files(place)) {
            if (file.toString().contains(folder)) {
                Files.delete(file);
            }
        }
        String iterator = client.getShardIterator("damaged", "shardId-000000000000", StartPosition.trimHorizon());
        assertThatThrownBy(() -> StreamServiceGrpc.newBlockingStub(channel)
                        .getRecords(GetRecordsRequest.newBuilder()
                                .setShardIterator(iterator)
                                .build()))
                .hasMessageContaining(folder)
                .hasMessageContaining(" in tier.place is missing");
    }

    /** Lists the files below a folder, and tolerates temporary ones that vanish meanwhile. */
    private static List<Path> files(Path folder) {
        File[] entries = folder.toFile().listFiles();
        return entries == null
                ? List.of()
                : Stream.of(entries)
                        .flatMap(entry ->
                                entry.isDirectory() ? files(entry.toPath()).stream() : Stream.of(entry.toPath()))
                        .toList();
    }

    private Shard shard(String topic) {
        return AdminServiceGrpc.newBlockingStub(channel)
                .listShards(ListShardsRequest.newBuilder().setStreamName(topic).build())
                .getShards(0);
    }

    private long localOffset(String topic) {
        Shard shard = shard(topic);
        try {
            return TierServiceGrpc.newBlockingStub(channel)
                    .describeTier(DescribeTierRequest.newBuilder()
                            .setGroup(shard.getGroup())
                            .build())
                    .getShardsList()
                    .stream()
                    .filter(it -> it.getShardUid() == shard.getShardUid())
                    .mapToLong(ShardTier::getLocalOffset)
                    .sum();
        } catch (StatusRuntimeException replicaIsStarting) {
            return 0;
        }
    }
}
