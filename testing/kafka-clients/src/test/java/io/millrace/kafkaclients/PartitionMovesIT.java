package io.millrace.kafkaclients;

import static io.millrace.cli.Commands.millrace;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.Commands;
import io.millrace.client.Producer;
import io.millrace.client.QueueSettings;
import io.millrace.client.ReaderOptions;
import io.millrace.client.ReceiveOptions;
import io.millrace.client.StartPosition;
import io.millrace.client.StreamReader;
import io.millrace.testkit.Await;
import io.millrace.testkit.FileSearch;
import io.millrace.testkit.TestSettings;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Partitions move between two replica groups of one server, while Kafka, Kinesis and SDK clients use them. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PartitionMovesIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final long TIMESTAMP = 1_700_000_000_000L;
    private static final Map<String, String> SETTINGS = TestSettings.withStableLeaders(Map.of(
            "cluster.secret",
            TestCluster.SECRET,
            "cluster.groups-per-three-nodes",
            "2",
            "cleaner.interval",
            "200ms",
            "retention.interval",
            "1s"));

    private Path directory;
    private TestCluster cluster;

    @BeforeAll
    void start(@TempDir Path temporary) throws IOException {
        directory = temporary;
        Map<String, String> settings = new HashMap<>(SETTINGS);
        settings.put(
                "tier.place", Files.createDirectory(directory.resolve("tier")).toString());
        cluster = TestCluster.builder(directory.resolve("data"))
                .unlimited()
                .settings(settings)
                .start();
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @Test
    void everyReaderGetsEachRecordOnceAndInOrder() throws Exception {
        create(cluster, "orders", Map.of());
        cluster.kinesis().startEncryption("orders", "key");
        cluster.client()
                .queues()
                .createOverStream("jobs", "orders", StartPosition.trimHorizon(), QueueSettings.defaults());
        List<Future<?>> sends = new ArrayList<>();
        List<String> consumed = new ArrayList<>();
        List<String> pushed = new ArrayList<>();
        try (KafkaProducer<String, String> kafka =
                        cluster.kafka().producer(Map.of("delivery.timeout.ms", (int) TIMEOUT.toMillis()));
                Producer sdk = cluster.client().producer("orders");
                KafkaConsumer<String, String> consumer = cluster.kafka().consumer(Map.of());
                StreamReader subscriber = cluster.client()
                        .reader("orders", ReaderOptions.subscribed().from(StartPosition.trimHorizon()))) {
            consumer.assign(List.of(new TopicPartition("orders", 0)));
            Runnable read = () -> {
                consumer.poll(Duration.ofMillis(10)).forEach(record -> consumed.add(record.value()));
                subscriber.poll(Duration.ofMillis(10)).forEach(record -> pushed.add(new String(record.data(), UTF_8)));
            };
            Runnable load = () -> {
                int number = sends.size() / 2;
                sends.add(kafka.send(new ProducerRecord<>("orders", "kafka " + number)));
                sends.add(sdk.send("key " + number, ("sdk " + number).getBytes(UTF_8)));
                read.run();
            };
            await("the first records", load, () -> !consumed.isEmpty() && !pushed.isEmpty());
            for (int round = 0; round < 3; round++) {
                handOver(cluster, "orders", load);
                awaitEnd(cluster, load);
            }
            for (Future<?> send : sends) {
                send.get();
            }
            await("all records", read, () -> consumed.size() >= sends.size() && pushed.size() >= sends.size());
        }

        for (String writer : List.of("kafka ", "sdk ")) {
            assertThat(consumed.stream().filter(value -> value.startsWith(writer)))
                    .containsExactlyElementsOf(IntStream.range(0, sends.size() / 2)
                            .mapToObj(number -> writer + number)
                            .toList());
        }
        assertThat(pushed).isEqualTo(consumed);
        assertThat(cluster.kinesis().get("orders"))
                .isEqualTo(consumed.stream().map(value -> value + "*").toList());
        Set<String> received = new HashSet<>();
        await(
                "all messages",
                () -> cluster.client()
                        .queues()
                        .receive("jobs", ReceiveOptions.upTo(1000))
                        .forEach(message -> received.add(new String(message.body(), UTF_8))),
                () -> received.containsAll(consumed));
    }

    /** An open transaction keeps the old records in the former group for as long as the test needs. */
    @Test
    void transactionsSearchesAndABackupSpanAMove() throws Exception {
        Path restored = directory.resolve("restored");
        String backups = directory.resolve("backups").toString();
        TopicPartition partition = new TopicPartition("ledger", 0);
        try (TestCluster first = TestCluster.builder(directory.resolve("first"))
                        .unlimited()
                        .settings(SETTINGS)
                        .start();
                KafkaProducer<String, String> producer =
                        first.kafka().producer(Map.of("transactional.id", "clerk", "transaction.timeout.ms", 900_000));
                KafkaConsumer<String, String> consumer =
                        first.kafka().consumer(Map.of("isolation.level", "read_committed"))) {
            create(first, "ledger", Map.of());
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("ledger", 0, TIMESTAMP, "key", "aborted"))
                    .get();
            producer.abortTransaction();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("ledger", 0, TIMESTAMP + 1, "key", "committed"))
                    .get();
            producer.commitTransaction();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("ledger", "before")).get();
            handOver(first, "ledger", () -> {});
            producer.send(new ProducerRecord<>("ledger", "after")).get();
            put(first, "ledger", "key", "plain");

            assertThat(first.kinesis().get("ledger")).containsExactly("committed");
            assertThat(consumer.offsetsForTimes(Map.of(partition, TIMESTAMP))
                            .get(partition)
                            .offset())
                    .isEqualTo(1);
            Await.until(
                    "the reason", () -> millrace(first, "cluster", "balance").contains("It waits for transactions"));
            String config = first.serverSettings(directory.resolve("server.yaml"), 1, restored);
            assertThat(Commands.run("cluster", "backup", "--config", config, "--to", backups))
                    .startsWith("0:");
            assertThat(Commands.run("cluster", "restore", "--config", config, "--from", backups))
                    .startsWith("0:");

            producer.commitTransaction();
            awaitEnd(first, () -> {});
            assertThat(first.kinesis().get("ledger")).containsExactly("committed", "before", "after", "plain");
        }
        try (TestCluster second =
                TestCluster.builder(restored).unlimited().settings(SETTINGS).start()) {
            awaitEnd(second, () -> {});
            put(second, "ledger", "key", "restored");
            assertThat(second.streams().texts("ledger", ReaderOptions.polling()))
                    .containsExactly("committed", "plain", "restored");
        }
    }

    /** Each fetch takes one batch of the busy topic, so that topic always has a response ready. */
    @ParameterizedTest
    @CsvSource({"fetch.max.wait.ms, 500", "fetch.max.wait.ms, 0", "fetch.min.bytes, 100000"})
    void aBusyPartitionDoesNotStarveOneThatIsReadFromItsFormerGroup(String setting, int value) throws Exception {
        String busy = "busy-" + setting + value;
        String moving = "moving-" + setting + value;
        create(cluster, busy, Map.of());
        create(cluster, moving, Map.of());
        for (int i = 0; i < 100; i++) {
            put(cluster, busy, "key", "busy");
        }
        put(cluster, moving, "key", "old");
        List<String> consumed = new ArrayList<>();
        try (KafkaProducer<String, String> producer = cluster.kafka()
                        .producer(Map.of("transactional.id", "holder", "transaction.timeout.ms", 900_000));
                KafkaConsumer<String, String> consumer = cluster.kafka()
                        .consumer(Map.of(
                                "isolation.level", "read_committed", "max.partition.fetch.bytes", 1, setting, value))) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>(moving, "open")).get();
            handOver(cluster, moving, () -> {});
            put(cluster, moving, "key", "new");

            consumer.assign(List.of(new TopicPartition(busy, 0), new TopicPartition(moving, 0)));
            // In the first round, the client may still have to look for the new leader.
            for (int round = 0; round < 2; round++) {
                consumed.clear();
                consumer.assignment().forEach(partition -> consumer.seek(partition, 0));
                Await.until("all committed records", () -> {
                    consumer.poll(Duration.ofMillis(100)).forEach(record -> consumed.add(record.value()));
                    return consumed.size() == 101;
                });
            }
            producer.commitTransaction();
        }
        awaitEnd(cluster, () -> {});

        assertThat(consumed.indexOf("old"))
                .as("records of the busy topic before it")
                .isBetween(0, 50);
    }

    @Test
    void tieredRecordsAreReadDuringAndAfterAMove() throws Exception {
        Await.until("the tier", () -> cluster.client().operations().tier().enabled());
        create(cluster, "history", Map.of("local.retention.ms", "1000"));
        put(cluster, "history", "key", "old");
        await(
                "the eviction",
                () -> {},
                () -> cluster.client().operations().tier().streams().stream()
                        .anyMatch(stream -> stream.name().equals("history")
                                && stream.tieredBytes() > 0
                                && stream.localBytes() == 0));
        try (KafkaProducer<String, String> producer =
                cluster.kafka().producer(Map.of("transactional.id", "archivist", "transaction.timeout.ms", 900_000))) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("history", "new")).get();
            handOver(cluster, "history", () -> {});
            assertThat(cluster.kinesis().get("history")).containsExactly("old");
            producer.commitTransaction();
        }
        awaitEnd(cluster, () -> {});
        assertThat(cluster.kinesis().get("history")).containsExactly("old", "new");
    }

    @Test
    void theCleanerAndAnErasureReachMovedRecords() {
        create(cluster, "people", CompactionIT.EAGER);
        put(cluster, "people", "ann", "MARKER");
        put(cluster, "people", "bea", "1");
        handOver(cluster, "people", () -> {});
        put(cluster, "people", "bea", "2");

        assertThat(millrace(cluster, "stream", "erase", "people", "--key", "ann"))
                .startsWith("0:")
                .contains("erased 1 record");
        assertThat(FileSearch.filesWith(directory.resolve("data"), "MARKER")).isEmpty();
        await(
                "the cleaner",
                () -> {},
                () -> cluster.streams().texts("people", ReaderOptions.polling()).equals(List.of("2")));
    }

    @Test
    void theCommandLinePausesTheBalancerAndExplainsRejections() {
        create(cluster, "still", Map.of());

        assertThat(millrace(cluster, "cluster", "balance", "--pause")).contains("The balancer is paused.");
        assertThat(cluster.metrics(0)).contains("millrace_balancer_paused 1");
        assertThat(millrace(cluster, "cluster", "balance", "--resume", "-o", "json"))
                .containsPattern("paused\" ?: ?false");
        assertThat(millrace(cluster, "cluster", "move", "still", "7", "--to-group", "1"))
                .contains("partitions 0 to 0, not 7");
        assertThat(millrace(cluster, "cluster", "move", "still", "0", "--to-group", "-1"))
                .contains("Group -1 does not exist");
    }

    /** The balancer waits five minutes before it empties a group. */
    @Test
    @Tag("long")
    void aSurplusGroupIsEmptiedAndDeleted() {
        Path data = directory.resolve("shrinking");
        List<String> streams = List.of("left", "right");
        try (TestCluster before =
                TestCluster.builder(data).unlimited().settings(SETTINGS).start()) {
            for (String stream : streams) {
                create(before, stream, Map.of());
                put(before, stream, "key", stream);
            }
        }
        Map<String, String> fewer = new HashMap<>(SETTINGS);
        fewer.put("cluster.groups-per-three-nodes", "1");
        try (TestCluster after =
                TestCluster.builder(data).unlimited().settings(fewer).start()) {
            Await.until(
                    "one group is left on disk",
                    Duration.ofMinutes(15),
                    () -> data.resolve("dev-1/groups").toFile().list().length == 1,
                    () -> millrace(after, "cluster", "balance"));
            assertThat(after.client().operations().balance().groups()).hasSize(1);
            streams.forEach(stream -> assertThat(after.kinesis().get(stream)).containsExactly(stream));
        }
    }

    private static void create(TestCluster on, String topic, Map<String, String> configs) {
        on.client().topics().create(topic, 1, configs);
        on.client().admin().awaitActive(topic, TIMEOUT);
    }

    private static void put(TestCluster on, String stream, String key, String value) {
        try (Producer producer = on.client().producer(stream)) {
            producer.send(key, value.getBytes(UTF_8)).join();
        }
    }

    /** Waits until the other group owns the stream. A handover that a stalled machine has canceled begins again, as the balancer's would. */
    static void handOver(TestCluster on, String stream, Runnable load) {
        on.client().admin().awaitActive(stream, TIMEOUT);
        int target = 3 - on.client().admin().listShards(stream).get(0).group();
        await("the handover", load, () -> {
            if (on.client().operations().balance().moves().isEmpty()) {
                on.client().operations().movePartition(stream, 0, target);
            }
            return on.client().admin().listShards(stream).get(0).group() == target;
        });
    }

    static void awaitEnd(TestCluster on, Runnable load) {
        await(
                "the end of the move",
                load,
                () -> on.client().operations().balance().moves().isEmpty());
    }

    private static void await(String what, Runnable meanwhile, BooleanSupplier condition) {
        Await.until(
                what,
                TIMEOUT,
                () -> {
                    try {
                        meanwhile.run();
                    } catch (RuntimeException e) {
                        throw new AssertionError("A client failed during the move.", e);
                    }
                    return condition.getAsBoolean();
                },
                () -> "");
    }
}
