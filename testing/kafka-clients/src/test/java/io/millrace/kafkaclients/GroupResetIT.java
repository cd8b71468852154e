package io.millrace.kafkaclients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.cli.CommandLineHarness;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.client.ConsumerGroup;
import io.millrace.client.GroupDescription;
import io.millrace.client.StartPosition;
import io.millrace.testkit.Await;
import io.millrace.testkit.Program;
import io.millrace.testkit.cluster.SharedCluster;
import io.millrace.testkit.cluster.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** {@code millrace group reset} with each kind of group, compared with what Kafka's clients and tools find. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class GroupResetIT {

    private static final String ORDERS = "reset-orders";
    private static final String PRICES = "reset-prices";
    private static final Instant BACKDATED = Instant.parse("2020-01-01T00:00:00Z");
    private static final Instant HALFWAY = BACKDATED.plusSeconds(6);

    @SharedCluster(SharedCluster.Kind.REPLICATED)
    private static TestCluster cluster;

    private static Admin admin;
    private static CommandLineHarness cli;

    /** Partition 0 has the offsets 0 to 9, partition 1 has lost 0 to 2 of them, and partition 2 is empty. */
    @BeforeAll
    static void fill() throws Exception {
        admin = cluster.kafka().admin(Map.of());
        cli = CommandLineHarness.connected();
        admin.createTopics(List.of(
                        new NewTopic(ORDERS, 3, (short) 3),
                        new NewTopic(PRICES, 1, (short) 3)
                                .configs(Map.of("cleanup.policy", "compact", "max.compaction.lag.ms", "1"))))
                .all()
                .get();
        try (KafkaProducer<String, String> producer = cluster.kafka().producer(Map.of())) {
            for (int i = 0; i < 10; i++) {
                long timestamp = BACKDATED.plusSeconds(i).toEpochMilli();
                producer.send(new ProducerRecord<>(PRICES, 0, timestamp, "key" + i % 2, "value"));
                producer.send(new ProducerRecord<>(ORDERS, 0, timestamp, "key", "value"));
                producer.send(new ProducerRecord<>(ORDERS, 1, timestamp, "key", "value"));
                producer.flush();
            }
        }
        admin.deleteRecords(Map.of(orders(1), RecordsToDelete.beforeOffset(3)))
                .all()
                .get();
    }

    @AfterAll
    static void close() {
        admin.close();
        cli.close();
    }

    private static TopicPartition orders(int partition) {
        return new TopicPartition(ORDERS, partition);
    }

    private static int run(String arguments) {
        return cli.run(("group reset " + arguments + " --endpoint " + cluster.endpoint()).split(" "));
    }

    /** Resets a group, and returns the rows of the table without the name of the stream. */
    private static List<String> reset(String arguments) {
        assertThat(run(arguments)).as(cli.err).isZero();
        return cli.outLines().stream()
                .filter(line -> line.startsWith("reset-"))
                .map(line -> line.replaceFirst("^\\S+ +", "").replaceAll(" +", " "))
                .toList();
    }

    private static List<String> undo(String group, String output) {
        cli.input = output;
        return reset(group + " --to-file -");
    }

    private static void commit(String group, TopicPartition partition, long offset) throws Exception {
        admin.alterConsumerGroupOffsets(group, Map.of(partition, new OffsetAndMetadata(offset)))
                .all()
                .get();
    }

    private static Map<Integer, Long> committed(String group) throws Exception {
        return admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get().entrySet().stream()
                .collect(Collectors.toMap(
                        entry -> entry.getKey().partition(),
                        entry -> entry.getValue().offset()));
    }

    @Test
    void aCommitFromAConnectionBeforeAResetDoesNotUndoIt() throws Exception {
        try (RawClient old = new RawClient(cluster.config(0).kafka().port())) {
            assertThat(old.send(Requests.commit("fenced", ORDERS, 0, 8, ""), 8)).isPresent();
            reset("fenced --to earliest");

            var late = old.send(Requests.commit("fenced", ORDERS, 0, 9, ""), 8);

            assertThat(committed("fenced")).containsEntry(0, 0L);
            assertThat(late).as("the response on a closed connection").isEmpty();
            commit("fenced", orders(0), 5);
            assertThat(committed("fenced")).containsEntry(0, 5L);
        }
    }

    @Test
    void anOlderConnectionReplacesAnOffsetOnlyIfItsClientIsKnownToWait() throws Exception {
        int port = cluster.config(0).kafka().port();
        try (RawClient first = new RawClient(port);
                RawClient second = new RawClient(port)) {
            assertThat(first.send(Requests.commit("late", ORDERS, 0, 1, ""), 8)).isPresent();
            assertThat(second.send(Requests.commit("late", ORDERS, 0, 2, ""), 8))
                    .isPresent();
            assertThat(first.send(Requests.commit("late", ORDERS, 0, 3, ""), 8, 2))
                    .as("the response to a commit that another one follows")
                    .isPresent();
            assertThat(committed("late")).containsEntry(0, 3L);

            // So many copies hide whether the client has closed the connection behind them.
            var late = second.send(Requests.commit("late", ORDERS, 0, 9, ""), 8, 2_000);

            assertThat(late).as("the response on a closed connection").isEmpty();
            assertThat(committed("late")).containsEntry(0, 3L);
        }
    }

    @Test
    void anUndoRestoresMetadataAndRejectsATopicThatWasCreatedAgain() throws Exception {
        TopicPartition partition = new TopicPartition("reset-again", 0);
        Runnable create = () -> {
            cluster.client().topics().create(partition.topic(), 1, Map.of());
            cluster.client().admin().awaitActive(partition.topic(), Duration.ofMinutes(1));
            cluster.streams().put(partition.topic(), "key", "value");
        };
        create.run();
        String metadata = " stream time: \"7\"\n";
        admin.alterConsumerGroupOffsets("again", Map.of(partition, new OffsetAndMetadata(1, metadata)))
                .all()
                .get();
        List<String> files = new ArrayList<>();
        for (String format : List.of("table", "json")) {
            reset("again --to earliest -o " + format);
            files.add(cli.out);
            undo("again", cli.out);
            assertThat(admin.listConsumerGroupOffsets("again")
                            .partitionsToOffsetAndMetadata()
                            .get())
                    .containsEntry(partition, new OffsetAndMetadata(1, metadata));
        }

        admin.deleteTopics(List.of(partition.topic())).all().get();
        Await.until(
                "the name is free",
                () -> cluster.client().topics().list().stream()
                        .noneMatch(it -> it.name().equals(partition.topic())));
        create.run();
        commit("again", partition, 0);
        for (String file : files) {
            cli.input = file;
            assertThat(run("again --to-file -")).isNotZero();
            assertThat(cli.err).contains("another stream named 'reset-again'");
        }
        assertThat(committed("again")).isEqualTo(Map.of(0, 0L));
    }

    @Test
    void previewsAMistypedYearAndUndoesIt() throws Exception {
        commit("typo", orders(0), 4);
        commit("typo", orders(1), 9);
        List<String> preview = reset("typo --to 2206-05-17T00:00:00Z --dry-run");
        assertThat(preview).containsExactly("0 4 10 10 6 0", "1 9 10 10 1 0", "2 none 0 0 0 0");
        assertThat(committed("typo")).isEqualTo(Map.of(0, 4L, 1, 9L));

        assertThat(reset("typo --to 2206-05-17T00:00:00Z --quiet")).isEqualTo(preview);
        assertThat(cli.err).contains("2206-05-17T00:00:00Z is in the future");
        assertThat(committed("typo")).isEqualTo(Map.of(0, 10L, 1, 10L, 2, 0L));

        assertThat(undo("typo", cli.out)).containsExactly("0 10 4 10 0 6", "1 10 9 10 0 1", "2 0 none 0 0 0");
        assertThat(committed("typo")).isEqualTo(Map.of(0, 4L, 1, 9L));
    }

    @Test
    void tellsArrivalFromTimestamp() throws Exception {
        commit("clocks", orders(0), 10);
        assertThat(reset("clocks --dry-run --to " + HALFWAY))
                .containsExactly("0 10 0 10 0 10", "1 none 3 10 0 0", "2 none 0 0 0 0");
        assertThat(cli.out).contains("by arrival");
        assertThat(cli.err).contains("--by timestamp").doesNotContain("future");
        assertThat(reset("clocks --by timestamp --to " + HALFWAY))
                .containsExactly("0 10 6 10 0 4", "1 none 6 10 3 0", "2 none 0 0 0 0");
        assertThat(committed("clocks")).isEqualTo(Map.of(0, 6L, 1, 6L, 2, 0L));
        assertThat(reset("clocks --by timestamp --to 1h"))
                .containsExactly("0 6 10 10 4 0", "1 6 10 10 4 0", "2 0 0 0 0 0");
    }

    @Test
    void restoresNoOffsetOutsideItsPartition() throws Exception {
        commit("bounds", orders(0), 11);
        commit("bounds", orders(1), 1);
        reset("bounds --to latest -o json");
        String saved = cli.out;
        cli.input = saved;
        assertThat(run("bounds --to-file -")).isEqualTo(ExitCode.REFUSED);
        assertThat(cli.err).contains("Offset 11 is outside partition 0");
        assertThat(committed("bounds")).isEqualTo(Map.of(0, 10L, 1, 10L, 2, 0L));

        undo("bounds", saved.replace(": 11,", ": 5,"));
        assertThat(cli.err).contains("have expired");
        assertThat(committed("bounds")).isEqualTo(Map.of(0, 5L, 1, 3L));
    }

    @Test
    void resetsAShareGroup() throws Exception {
        admin.alterShareGroupOffsets("shared", Map.of(orders(0), 2L, orders(1), 10L))
                .all()
                .get();
        List<String> preview = reset("shared --to latest --dry-run");
        assertThat(preview).containsExactly("0 2 10 10 8 0", "1 10 10 10 0 0", "2 none 0 0 0 0");
        assertThat(reset("shared --to latest")).isEqualTo(preview);
        assertThat(undo("shared", cli.out)).containsExactly("0 10 2 10 0 8", "1 10 10 10 0 0", "2 0 none 0 0 0");

        List<Long> offsets = new ArrayList<>();
        try (var consumer = cluster.kafka().shareConsumer("shared", List.of(ORDERS), Map.of())) {
            Await.until("the records come again", () -> {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> offsets.add(record.offset()));
                return offsets.size() >= 8;
            });
            assertThat(run("shared --to latest --dry-run")).isEqualTo(ExitCode.REFUSED);
            assertThat(cli.err).contains("Stop it first");
        }
        assertThat(offsets).containsExactlyInAnyOrder(2L, 3L, 4L, 5L, 6L, 7L, 8L, 9L);
    }

    @Test
    void undoesTheResetOfWorkersAcrossASplit() {
        String stream = "reset-shards";
        cluster.streams().create(stream, 1);
        cluster.streams().put(stream, "key", "a", "b", "c");
        assertThat(consume(stream, 3)).containsExactly("a", "b", "c");
        cluster.streams().put(stream, "key", "d");
        assertThat(cli.run("stream", "scale", stream, "2", "--wait", "--endpoint", cluster.endpoint()))
                .as(cli.err)
                .isZero();
        cluster.client().admin().awaitActive(stream, Await.LIMIT);
        cluster.streams().put(stream, "key", "e", "f");

        // The MD5 of the key is in the lower half.
        List<String> preview = reset("workers --to 2206-01-01 --dry-run");
        assertThat(preview).containsExactly("0 3 4 4 1 0", "1 0 2 2 2 0", "2 0 0 0 0 0");
        assertThat(reset("workers --to 2206-01-01")).isEqualTo(preview);
        String saved = cli.out;
        cli.input = "STREAM SHARD OLD OFFSET x\n" + stream + " 0 3 0 0 0 0\n" + stream + " 1 1 0 0 0 0";
        assertThat(run("workers --to-file -")).isEqualTo(ExitCode.REFUSED);
        assertThat(cli.err).contains("its parent, shard 0, has unread records");
        assertThat(run("workers --to 1h --by timestamp")).isEqualTo(ExitCode.REFUSED);
        assertThat(cli.err).contains("not a Kafka group");

        assertThat(undo("workers", saved)).containsExactly("0 4 3 4 0 1", "1 2 0 2 0 2", "2 0 0 0 0 0");
        assertThat(consume(stream, 3)).containsExactly("d", "e", "f");

        assertThat(reset("workers --to earliest")).containsExactly("0 4 0 4 0 4", "1 2 0 2 0 2", "2 0 0 0 0 0");
        undo("workers", cli.out);
        cluster.streams().put(stream, "key", "g");
        assertThat(consume(stream, 1)).containsExactly("g");
    }

    private static List<String> consume(String stream, int count) {
        List<String> texts = new CopyOnWriteArrayList<>();
        try (ConsumerGroup unused = cluster.client().consumerGroup("workers").stream(
                        stream, StartPosition.trimHorizon())
                .start(record -> texts.add(new String(record.data(), UTF_8)))) {
            Await.until(count + " records are read", () -> texts.size() >= count);
        }
        Await.until(
                "the group has stopped",
                () -> cluster.client().groups().describeGroup("workers").state() == GroupDescription.State.STOPPED);
        return texts;
    }

    /** It comes after the tests without an order, so that the cleaner has had time. */
    @Test
    @Order(Order.DEFAULT + 1)
    void findsKafkasOffsetsInACompactedPartition() throws Exception {
        awaitCompaction();
        TopicPartition partition = new TopicPartition(PRICES, 0);
        commit("compacted", partition, 10);
        Map<String, OffsetSpec> targets = Map.of(
                "earliest",
                OffsetSpec.earliest(),
                "latest",
                OffsetSpec.latest(),
                HALFWAY + " --by timestamp",
                OffsetSpec.forTimestamp(HALFWAY.toEpochMilli()));
        for (Map.Entry<String, OffsetSpec> target : targets.entrySet()) {
            List<String> preview = reset("compacted --dry-run --to " + target.getKey());
            assertThat(reset("compacted --to " + target.getKey())).isEqualTo(preview);
            long expected = admin.listOffsets(Map.of(partition, target.getValue()))
                    .partitionResult(partition)
                    .get()
                    .offset();
            assertThat(committed("compacted")).as(target.getKey()).isEqualTo(Map.of(0, expected));
        }
        reset("compacted --to latest");
        assertThat(reset("compacted --to earliest")).containsExactly("0 10 0 10 0 2");
        assertThat(cli.err).contains("is compacted");
    }

    @Test
    @Tag("external-tools")
    @Order(Order.DEFAULT + 2)
    void previewsWhatKafkasToolDoes(@TempDir Path directory) throws Exception {
        awaitCompaction();
        commit("tool", orders(0), 4);
        commit("tool", new TopicPartition(PRICES, 0), 4);
        Map<String, String> targets = Map.of(
                "earliest",
                "--to-earliest",
                "latest",
                "--to-latest",
                HALFWAY + " --by timestamp",
                "--to-datetime 2020-01-01T00:00:06.000Z",
                "1h --by timestamp",
                "--by-duration PT1H");
        for (Map.Entry<String, String> target : targets.entrySet()) {
            reset("tool --dry-run -o json --to " + target.getKey());
            List<String> ours = new ArrayList<>();
            new ObjectMapper()
                    .readTree(cli.out)
                    .path("offsets")
                    .forEach(row -> ours.add(
                            row.path("topic").asText() + "," + row.path("partition") + "," + row.path("newOffset")));
            String arguments = "--bootstrap-server " + cluster.bootstrap()
                    + " --group tool --reset-offsets --dry-run --export --topic " + ORDERS + " --topic " + PRICES + " "
                    + target.getValue();
            List<String> command = MavenLibraries.java(
                    "kafka-4", "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand", arguments.split(" "));
            try (Program tool = Program.start(directory.resolve("tool.log"), directory, command)) {
                assertThat(tool.exitCode(Duration.ofSeconds(90)))
                        .as(tool.logTail())
                        .isZero();
                assertThat(tool.output()
                                .lines()
                                .map(line -> line.replace("\"", ""))
                                .filter(line -> line.startsWith("reset-")))
                        .as(target.getKey())
                        .hasSize(4)
                        .containsExactlyInAnyOrderElementsOf(ours);
            }
        }
    }

    private static void awaitCompaction() {
        Await.until(
                "the topic is compacted", () -> cluster.streams().read(PRICES).size() == 2);
    }
}
