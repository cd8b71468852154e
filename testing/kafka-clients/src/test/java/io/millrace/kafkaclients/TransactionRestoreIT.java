package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.Commands;
import io.millrace.client.PartitionOffsets;
import io.millrace.client.ReaderOptions;
import io.millrace.testkit.Await;
import io.millrace.testkit.TestSettings;
import io.millrace.testkit.cluster.TestCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DeletedRecords;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Takes a backup while one producer commits transactions and another has one open. */
class TransactionRestoreIT {
    private static final TopicPartition INPUT = new TopicPartition("input", 0);
    private static final List<String> OUTPUTS = List.of("left", "right");
    private static final String STATE = "state";
    private static final String GROUP = "copier";
    private static final int MAX_TRANSACTIONS = 100_000;
    private static final int RECORDS = 10_000;

    @Test
    void outputsAndOffsetsAgreeAfterARestore(@TempDir Path directory) throws Exception {
        Map<String, String> settings = TestSettings.withStableLeaders(
                Map.of("cluster.secret", TestCluster.SECRET, "cleaner.interval", "100ms"));
        Path restored = directory.resolve("restored");
        String backups = directory.resolve("backups").toString();
        long committedBefore;
        try (TestCluster cluster = TestCluster.builder(directory.resolve("data"))
                        .unlimited()
                        .settings(settings)
                        .start();
                KafkaProducer<String, String> idle = producer(cluster, "idle");
                KafkaProducer<String, String> copier = producer(cluster, GROUP)) {
            cluster.streams().create(INPUT.topic());
            OUTPUTS.forEach(cluster.streams()::create);
            cluster.streams().create(STATE);
            cluster.client().topics().configure(STATE, CompactionIT.EAGER, List.of());
            idle.beginTransaction();
            idle.send(new ProducerRecord<>(OUTPUTS.get(0), "never committed")).get();
            ConsumerGroupMetadata group = group(cluster);
            AtomicLong committed = new AtomicLong();
            AtomicBoolean running = new AtomicBoolean(true);
            CompletableFuture<Void> load = CompletableFuture.runAsync(
                    () -> {
                        while (running.get() && committed.get() < MAX_TRANSACTIONS) {
                            copy(copier, group, committed.get());
                            committed.incrementAndGet();
                        }
                    },
                    task -> new Thread(task, "copier").start());
            String config = cluster.serverSettings(directory.resolve("server.yaml"), 1, restored);
            try {
                Await.until("the first commits", () -> committed.get() >= 20 || load.isDone());
                committedBefore = committed.get();
                assertThat(Commands.run("cluster", "backup", "--config", config, "--to", backups))
                        .startsWith("0:");
            } finally {
                running.set(false);
                load.get();
            }
            assertThat(Commands.run("cluster", "restore", "--config", config, "--from", backups, "--gap", "500"))
                    .startsWith("0:");
            Path other = directory.resolve("other");
            String otherConfig = cluster.serverSettings(directory.resolve("other.yaml"), 1, other);
            assertThat(Commands.run("cluster", "restore", "--config", otherConfig, "--from", backups, "--gap", "501"))
                    .startsWith("0:");
            assertThat(Files.readString(other.resolve("dev-1/millrace.properties")))
                    .as("servers with different gaps must not form one cluster")
                    .isNotEqualTo(Files.readString(restored.resolve("dev-1/millrace.properties")));
        }

        try (TestCluster cluster = TestCluster.builder(restored)
                        .unlimited()
                        .settings(settings)
                        .start();
                Admin admin = cluster.kafka().admin(Map.of());
                KafkaProducer<String, String> copier = producer(cluster, GROUP)) {
            long offset = Objects.requireNonNull(admin.listConsumerGroupOffsets(GROUP)
                            .partitionsToOffsetAndMetadata()
                            .get()
                            .get(INPUT))
                    .offset();
            assertThat(offset).isGreaterThanOrEqualTo(committedBefore);
            assertThat(cluster.client().topics().offsets(INPUT.topic(), List.of(0)))
                    .containsEntry(0, new PartitionOffsets(0, 500));
            assertThat(Commands.millrace(cluster, "topic", "restore", STATE, "--from", backups, "--as", "again"))
                    .as("this cluster does not know how far the lost one has come")
                    .containsPattern("skip 1[0-9,]{9,} offsets");
            assertThat(cluster.streams().texts(STATE, ReaderOptions.polling())).endsWith(Long.toString(offset));

            copy(copier, group(cluster), offset);

            List<String> expected =
                    LongStream.rangeClosed(0, offset).mapToObj(Long::toString).toList();
            for (String output : OUTPUTS) {
                assertThat(cluster.streams().texts(output, ReaderOptions.polling()))
                        .as(output)
                        .isEqualTo(expected);
            }
        }
    }

    /** Kafka Streams deletes the records of a repartition topic once it has committed their offsets. */
    @Test
    void aRestoredGroupFindsTheRecordsThatItDeletedDuringTheBackup(@TempDir Path directory) throws Exception {
        Map<String, String> settings = TestSettings.withStableLeaders(Map.of("cluster.secret", TestCluster.SECRET));
        Path restored = directory.resolve("restored");
        String backups = directory.resolve("backups").toString();
        try (TestCluster cluster = TestCluster.builder(directory.resolve("data"))
                        .unlimited()
                        .settings(settings)
                        .start();
                Admin admin = cluster.kafka().admin(Map.of());
                KafkaProducer<String, String> producer = cluster.kafka().producer(Map.of())) {
            cluster.streams().create(INPUT.topic());
            IntStream.range(0, RECORDS).forEach(i -> producer.send(new ProducerRecord<>(INPUT.topic(), "")));
            producer.flush();
            admin.alterConsumerGroupOffsets(GROUP, Map.of(INPUT, new OffsetAndMetadata(0)))
                    .all()
                    .get();
            String config = cluster.serverSettings(directory.resolve("server.yaml"), 1, restored);
            CompletableFuture<String> backup = CompletableFuture.supplyAsync(
                    () -> Commands.run("cluster", "backup", "--config", config, "--to", backups),
                    task -> new Thread(task, "backup").start());
            Map<Long, KafkaFuture<DeletedRecords>> deletions = new TreeMap<>();
            for (long offset = 1; offset < RECORDS && !backup.isDone(); offset++) {
                admin.alterConsumerGroupOffsets(GROUP, Map.of(INPUT, new OffsetAndMetadata(offset)))
                        .all()
                        .get();
                deletions.put(
                        offset,
                        admin.deleteRecords(Map.of(INPUT, RecordsToDelete.beforeOffset(offset)))
                                .lowWatermarks()
                                .get(INPUT));
            }
            assertThat(backup.get()).startsWith("0:");
            for (var deletion : deletions.entrySet()) {
                assertThat(deletion.getValue().get().lowWatermark()).isGreaterThanOrEqualTo(deletion.getKey());
            }
            assertThat(Commands.run("cluster", "restore", "--config", config, "--from", backups))
                    .startsWith("0:");
        }

        try (TestCluster cluster = TestCluster.builder(restored)
                        .unlimited()
                        .settings(settings)
                        .start();
                Admin admin = cluster.kafka().admin(Map.of())) {
            assertThat(admin.listOffsets(Map.of(INPUT, OffsetSpec.earliest()))
                            .partitionResult(INPUT)
                            .get()
                            .offset())
                    .isLessThanOrEqualTo(admin.listConsumerGroupOffsets(GROUP)
                            .partitionsToOffsetAndMetadata()
                            .get()
                            .get(INPUT)
                            .offset());
        }
    }

    private static KafkaProducer<String, String> producer(TestCluster cluster, String id) {
        KafkaProducer<String, String> producer =
                cluster.kafka().producer(Map.of("transactional.id", id, "transaction.timeout.ms", 900_000));
        producer.initTransactions();
        return producer;
    }

    private static ConsumerGroupMetadata group(TestCluster cluster) {
        try (KafkaConsumer<String, String> consumer = cluster.kafka().consumer(Map.of("group.id", GROUP))) {
            return consumer.groupMetadata();
        }
    }

    private static void copy(KafkaProducer<String, String> producer, ConsumerGroupMetadata group, long offset) {
        producer.beginTransaction();
        for (String output : OUTPUTS) {
            var unused = producer.send(new ProducerRecord<>(output, Long.toString(offset)));
        }
        var unused = producer.send(new ProducerRecord<>(STATE, "next", Long.toString(offset + 1)));
        producer.sendOffsetsToTransaction(Map.of(INPUT, new OffsetAndMetadata(offset + 1)), group);
        producer.commitTransaction();
    }
}
