package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.MillraceClient;
import io.millrace.client.ShardDescription;
import io.millrace.client.ShardFilter;
import io.millrace.testkit.Await;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Program;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.SharedCluster;
import io.millrace.testkit.cluster.TestCluster;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Where consumer groups start in partitions in which they have never committed. Each group is named after its topic. */
class GroupStartsIT {

    /** The clients' default, which the test kit replaces. */
    private static final String LATEST = "latest";

    @SharedCluster(SharedCluster.Kind.REPLICATED)
    private static TestCluster cluster;

    private static Admin admin;

    @BeforeAll
    static void connect() {
        admin = cluster.kafka().admin(Map.of());
    }

    @AfterAll
    static void close() {
        admin.close();
    }

    @ParameterizedTest
    @CsvSource({
        "classic,subscribe,plain",
        "consumer,subscribe,plain",
        "classic,assign,plain",
        "consumer,subscribe,transaction",
        "classic,assign,transaction"
    })
    void aRestartedGroupGetsEveryLaterRecordAndNoEarlierOne(String protocol, String mode, String commit)
            throws Exception {
        String topic = topic(protocol + mode + commit, 4);
        send(topic, "old", 4, 8);
        try (var first = consumer(topic, protocol, mode, LATEST)) {
            read(first, 4);
            Map<TopicPartition, OffsetAndMetadata> offset =
                    Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(2));
            if (commit.equals("plain")) {
                first.commitSync(offset);
            } else {
                try (var producer = cluster.kafka().producer(Map.of("transactional.id", topic))) {
                    producer.initTransactions();
                    producer.beginTransaction();
                    producer.sendOffsetsToTransaction(offset, first.groupMetadata());
                    producer.commitTransaction();
                }
            }
        }
        grow(topic, 5);
        List<String> sent = send(topic, "new", 5, 100);

        try (var second = consumer(topic, protocol, mode, LATEST)) {
            assertThat(read(second, 5)).hasSize(100).hasSameElementsAs(sent);
        }
        assertThat(admin.listConsumerGroupOffsets(topic)
                        .partitionsToOffsetAndMetadata()
                        .get())
                .containsOnlyKeys(new TopicPartition(topic, 0));
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void aRunningGroupGetsTheRecordsOfANewPartition(String protocol) throws Exception {
        String topic = topic("running-" + protocol, 1);
        try (var consumer = consumer(topic, protocol, "subscribe", LATEST)) {
            read(consumer, 1);
            consumer.commitSync();
            grow(topic, 2);
            List<String> sent = send(topic, "new", 2, 100);

            // The rebalance repeats what the consumer has read from the old partition, because it commits nothing.
            assertThat(read(consumer, 2)).hasSameElementsAs(sent);
        }
    }

    @Test
    void aGroupGetsTheRecordsAfterASplitAndAMerge() throws Exception {
        String stream = cluster.name("resharded");
        try (MillraceClient client =
                MillraceClient.builder().endpoints(cluster.endpoints()).build()) {
            client.admin().createStream(stream, 1);
            client.admin().awaitActive(stream, Await.LIMIT);
            client.put(stream, "key", new byte[] {1});
            try (var first = consumer(stream, "classic", "subscribe", LATEST)) {
                read(first, 1);
                first.commitSync();
            }
            ShardDescription parent = client.admin().listShards(stream).get(0);
            client.admin().splitShard(stream, parent.shardId(), parent.range().middle());
            List<String> sent = new ArrayList<>(put(client, stream, "split"));
            List<ShardDescription> open = client.admin().listShards(stream, ShardFilter.open());
            client.admin()
                    .mergeShards(stream, open.get(0).shardId(), open.get(1).shardId());
            sent.addAll(put(client, stream, "merged"));

            try (var second = consumer(stream, "classic", "subscribe", LATEST)) {
                // The records after the merge are held until their parents are committed.
                assertThat(read(second, 2, second::commitAsync)).hasSize(100).hasSameElementsAs(sent);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"earliest", LATEST})
    void aGroupThatBeganAtTheEarliestOffsetSkipsNoOldRecord(String afterRestart) throws Exception {
        String topic = topic("early-" + afterRestart, 2);
        send(topic, "old", 2, 4);
        try (var first = consumer(topic, "consumer", "subscribe", "earliest")) {
            read(first, 2);
            first.commitSync(Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(2)));
        }
        send(topic, "new", 2, 2);

        try (var second = consumer(topic, "consumer", "subscribe", afterRestart)) {
            assertThat(read(second, 2)).containsExactlyInAnyOrder("old1", "old3", "new0", "new1");
        }
    }

    @Test
    void aGroupBeginsAtTheEndUntilItCommitsAndAfterItsDeletion() throws Exception {
        String topic = topic("uncommitted", 2);
        for (int run = 0; run < 3; run++) {
            send(topic, "old", 2, 2);
            try (var consumer = consumer(topic, "classic", "assign", LATEST)) {
                assertThat(read(consumer, 2)).isEmpty();
                if (run == 1) {
                    consumer.commitSync(Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(2)));
                    admin.deleteConsumerGroups(List.of(topic)).all().get();
                }
            }
        }
    }

    @Test
    void aStartWhoseRecordIsGoneMovesToTheOldestRecord() throws Exception {
        String topic = topic("trimmed", 2);
        try (var first = consumer(topic, "classic", "assign", LATEST)) {
            read(first, 2);
            first.commitSync(Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(0)));
        }
        send(topic, "new", 2, 4);
        admin.deleteRecords(Map.of(new TopicPartition(topic, 1), RecordsToDelete.beforeOffset(1)))
                .all()
                .get();

        try (var second = consumer(topic, "classic", "assign", LATEST)) {
            assertThat(read(second, 2)).containsExactlyInAnyOrder("new0", "new2", "new3");
        }
    }

    /** The test takes the steps of a client's reset itself, so that a record can arrive between them. */
    @Test
    void aConsumerThatAssignsGetsARecordThatArrivesWhileItStarts() throws Exception {
        String topic = topic("starting", 2);
        TopicPartition uncommitted = new TopicPartition(topic, 1);
        send(topic, "old", 2, 2);
        try (var first = consumer(topic, "classic", "assign", LATEST)) {
            read(first, 2);
            first.commitSync(Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(1)));
        }

        try (var second = consumer(topic, "classic", "assign", LATEST)) {
            OffsetAndMetadata start = second.committed(Set.of(uncommitted)).get(uncommitted);
            send(topic, "new", 2, 2);
            if (start == null) {
                second.seekToEnd(List.of(uncommitted));
            } else {
                second.seek(uncommitted, start);
            }

            assertThat(read(second, 2)).containsExactlyInAnyOrder("new0", "new1");
        }
    }

    /** Exporters ask for the offsets of every group in every topic, and look up both ends of the partitions. */
    @Test
    void aMonitoringToolDoesNotMoveTheStartBack() throws Exception {
        String topic = topic("monitored", 2);
        try (var monitor = consumer(topic, "classic", "assign", LATEST)) {
            monitor.committed(monitor.assignment());
            monitor.beginningOffsets(monitor.assignment());
            monitor.endOffsets(monitor.assignment());
        }
        send(topic, "old", 2, 4);
        try (var first = consumer(topic, "classic", "subscribe", LATEST)) {
            read(first, 2);
            first.commitSync(Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(2)));
        }
        send(topic, "new", 2, 2);

        try (var second = consumer(topic, "classic", "subscribe", LATEST)) {
            assertThat(read(second, 2)).containsExactlyInAnyOrder("new0", "new1");
        }
    }

    /** A tool that sets an offset does not show whether the group wants older records. Nor do the offsets from before an upgrade. */
    @ParameterizedTest
    @CsvSource({
        "classic,subscribe,latest",
        "consumer,subscribe,latest",
        "classic,assign,latest",
        "classic,subscribe,earliest"
    })
    void aGroupOfUnknownStartSkipsNoRecord(String protocol, String mode, String reset) throws Exception {
        String topic = topicWithUnknownStart(protocol + mode + reset);
        try (var consumer = consumer(topic, protocol, mode, reset)) {
            assertThat(read(consumer, 2)).containsExactlyInAnyOrder("old1", "new0", "new1");
            assertThat(consumer.endOffsets(consumer.assignment()).values()).containsOnly(2L);
        }
    }

    @Test
    void aMemberThatLooksUpBothEndsSkipsNoRecordAndGetsTheRealEnd() throws Exception {
        String topic = topicWithUnknownStart("both");
        try (var consumer = consumer(topic, "classic", "subscribe", LATEST)) {
            List<Long> ends = new ArrayList<>();
            consumer.subscribe(List.of(topic), new ConsumerRebalanceListener() {
                @Override
                public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
                    var committed = consumer.committed(Set.copyOf(partitions));
                    consumer.beginningOffsets(partitions);
                    consumer.endOffsets(partitions).forEach((partition, end) -> {
                        ends.add(end);
                        if (committed.get(partition) == null) {
                            consumer.seek(partition, end);
                        }
                    });
                }

                @Override
                public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}
            });

            assertThat(read(consumer, 2)).contains("new0", "new1");
            assertThat(ends).containsOnly(2L);
        }
    }

    @Test
    @Needs(Tool.KCAT)
    void librdkafkaGetsEveryLaterRecordOfAnUnknownStart(@TempDir Path directory) throws Exception {
        String topic = topicWithUnknownStart("kcat");
        try (Program kcat = kcat(directory.resolve("kcat.log"), topic, "-eq")) {
            assertThat(kcat.exitCode(Await.LIMIT)).as(kcat::logTail).isZero();
            assertThat(kcat.output().lines()).containsExactlyInAnyOrder("old1", "new0", "new1");
        }
    }

    private static String topicWithUnknownStart(String name) throws Exception {
        String topic = topic("unknown-" + name, 2);
        send(topic, "old", 2, 2);
        admin.alterConsumerGroupOffsets(topic, Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(1)))
                .all()
                .get();
        send(topic, "new", 2, 2);
        return topic;
    }

    /** librdkafka commits only the partitions from which it has got a record. */
    @Test
    @Needs(Tool.KCAT)
    void librdkafkaGetsEveryLaterRecordAfterARestart(@TempDir Path directory) throws Exception {
        String topic = topic("kcat", 4);
        send(topic, "old", 4, 8);
        try (Program first = kcat(directory.resolve("first.log"), topic, "-c1")) {
            Await.until("kcat is at the end", () -> first.output().split("Reached end", -1).length > 4, first::logTail);
            send(topic, "first", 1, 1);
            assertThat(first.exitCode(Await.LIMIT)).as(first::logTail).isZero();
        }
        List<String> sent = send(topic, "new", 4, 100);

        try (Program second = kcat(directory.resolve("second.log"), topic, "-eq")) {
            assertThat(second.exitCode(Await.LIMIT)).as(second::logTail).isZero();
            assertThat(second.output().lines().toList()).hasSize(100).hasSameElementsAs(sent);
        }
    }

    private static Program kcat(Path log, String topic, String options) {
        return Program.start(
                log, log.getParent(), List.of("kcat", "-b", cluster.bootstrap(), options, "-G", topic, topic));
    }

    private static String topic(String name, int partitions) throws ExecutionException, InterruptedException {
        String topic = cluster.name(name);
        admin.createTopics(List.of(new NewTopic(topic, partitions, (short) 3)))
                .all()
                .get();
        return topic;
    }

    private static void grow(String topic, int partitions) throws ExecutionException, InterruptedException {
        admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(partitions)))
                .all()
                .get();
    }

    private static List<String> send(String topic, String prefix, int partitions, int count) {
        List<String> values =
                IntStream.range(0, count).mapToObj(i -> prefix + i).toList();
        try (KafkaProducer<String, String> producer = cluster.kafka().producer(Map.of())) {
            IntStream.range(0, count)
                    .mapToObj(i -> producer.send(new ProducerRecord<>(topic, i % partitions, "key", values.get(i))))
                    .toList()
                    .forEach(sent -> assertThat(sent).succeedsWithin(Await.LIMIT));
        }
        return values;
    }

    private static List<String> put(MillraceClient client, String stream, String prefix) {
        client.admin().awaitActive(stream, Await.LIMIT);
        List<String> values = IntStream.range(0, 50).mapToObj(i -> prefix + i).toList();
        values.forEach(value -> client.put(stream, value, value.getBytes(StandardCharsets.UTF_8)));
        return values;
    }

    private static KafkaConsumer<String, String> consumer(String topic, String protocol, String mode, String reset) {
        KafkaConsumer<String, String> consumer = cluster.kafka()
                .consumer(Map.of(
                        "group.id",
                        topic,
                        "group.protocol",
                        protocol,
                        "auto.offset.reset",
                        reset,
                        "enable.auto.commit",
                        false,
                        "metadata.max.age.ms",
                        200,
                        "fetch.max.wait.ms",
                        50));
        if (mode.equals("assign")) {
            consumer.assign(consumer.partitionsFor(topic).stream()
                    .map(partition -> new TopicPartition(topic, partition.partition()))
                    .toList());
        } else {
            consumer.subscribe(List.of(topic));
        }
        return consumer;
    }

    /** Polls until the consumer is at the end of this many partitions. */
    private static List<String> read(KafkaConsumer<String, String> consumer, int partitions) {
        return read(consumer, partitions, () -> {});
    }

    private static List<String> read(KafkaConsumer<String, String> consumer, int partitions, Runnable afterPoll) {
        List<String> values = new ArrayList<>();
        Await.until(
                "the consumer is at the end",
                () -> {
                    consumer.poll(Duration.ofMillis(50)).forEach(received -> values.add(received.value()));
                    afterPoll.run();
                    return consumer.assignment().size() == partitions && isAtEnd(consumer);
                },
                () -> consumer.assignment() + ", " + values.size() + " records");
        return values;
    }

    private static boolean isAtEnd(KafkaConsumer<String, String> consumer) {
        return admin
                .listOffsets(
                        consumer.assignment().stream().collect(Collectors.toMap(it -> it, it -> OffsetSpec.latest())))
                .all()
                .toCompletionStage()
                .toCompletableFuture()
                .join()
                .entrySet()
                .stream()
                .allMatch(
                        end -> consumer.position(end.getKey()) == end.getValue().offset());
    }
}
