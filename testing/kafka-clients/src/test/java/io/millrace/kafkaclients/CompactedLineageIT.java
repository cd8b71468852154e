package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.MillraceClient;
import io.millrace.client.ShardDescription;
import io.millrace.testkit.Await;
import io.millrace.testkit.Needs;
import io.millrace.testkit.NpmPackage;
import io.millrace.testkit.Program;
import io.millrace.testkit.TestSettings;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.SdkBytes;
import software.amazon.awssdk.services.kinesis.model.PutRecordsRequestEntry;

/** Keys change their partition on three servers, and a Kafka consumer that follows no lineage still gets only their last values. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class CompactedLineageIT {

    private static final Duration MINUTE = Duration.ofMinutes(1);
    private static final Path CLIENTS = Path.of("src/clients").toAbsolutePath();

    private Path directory;
    private TestCluster cluster;
    private MillraceClient client;

    @BeforeAll
    void start(@TempDir Path temporary) {
        directory = temporary;
        cluster = TestCluster.builder(directory.resolve("data"))
                .servers(3)
                .unlimited()
                .settings(TestSettings.withStableLeaders(
                        Map.of("cleaner.interval", "200ms", "cluster.secret", TestCluster.SECRET)))
                .start();
        client = cluster.client();
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @Test
    void anEncryptedStreamThatSplitsAndMergesWhileAServerRestarts() {
        createStream("scaled");
        cluster.kinesis().startEncryption("scaled", "scaled");
        Map<String, String> table = new TreeMap<>();
        put("scaled", table, 100, "one");
        scale("scaled", 2);
        put("scaled", table, 80, "two");
        scale("scaled", 4);
        put("scaled", table, 60, "four");
        scale("scaled", 2);
        put("scaled", table, 40, "merged");
        cluster.stop(2);
        cluster.restart(2);
        awaitOnly("scaled", table);
    }

    @Test
    void aTopicThatGrowsLosesOldValuesAndThenItsTombstones() throws Exception {
        createTopic("grown", 2);
        Map<String, String> table = new TreeMap<>();
        produce("grown", table, 100, "two");
        grow("grown", 6);
        produce("grown", table, 20, null);
        try (var producer = cluster.kafka().producer(Map.of())) {
            IntStream.range(40, 100).forEach(key -> {
                producer.send(new ProducerRecord<>("grown", "k" + key, "six"));
                table.put("k" + key, "six");
            });
        }
        awaitOnly("grown", table);
    }

    @Test
    void onlyCommittedRecordsRemoveOldValues() throws Exception {
        createTopic("aborted", 1);
        client.topics().configure("aborted", Map.of("cleanup.policy", "compact,delete"), List.of());
        Map<String, String> table = new TreeMap<>();
        produce("aborted", table, 100, "one");
        abort("aborted");
        grow("aborted", 2);
        abort("aborted");
        produce("aborted", table, 60, "two");
        awaitOnly("aborted", table);
    }

    @Test
    void aTopicWhosePlacementChanges() throws Exception {
        client.admin().createStream("mixed", 4);
        client.admin().awaitActive("mixed", MINUTE);
        client.topics().configure("mixed", CompactionIT.EAGER, List.of());
        Map<String, String> table = new TreeMap<>();
        put("mixed", table, 100, "kinesis");
        produce("mixed", table, 80, "kafka");
        put("mixed", table, 40, "again");
        assertThat(client.admin().listShards("mixed")).as("with a barrier").hasSize(11);
        awaitOnly("mixed", table);
    }

    @Test
    void partitionsThatProducersChooseKeepTheSameKeys() throws Exception {
        createTopic("chosen", 2);
        List<String> expected = new ArrayList<>();
        produceTo("chosen", 0, expected);
        produceTo("chosen", 1, expected);
        grow("chosen", 4);
        produceTo("chosen", 3, expected);
        produceTo("chosen", 2, expected);
        // Java's hash puts "d" in partition 1 of 2. Among many hashed keys, only the name gives a changelog away.
        for (String topic : List.of("by-chance", "app-counts-changelog")) {
            createTopic(topic, 1);
            send(List.of(new ProducerRecord<>(topic, 0, "d", "task0")));
            grow(topic, 2);
            send(List.of(new ProducerRecord<>(topic, 1, "d", "task1")));
        }
        produce("app-counts-changelog", new TreeMap<>(), 100, "hashed");
        // By the time that this later topic is swept, the others would be too.
        createTopic("witness", 2);
        Map<String, String> table = new TreeMap<>();
        produce("witness", table, 100, "two");
        grow("witness", 4);
        produce("witness", table, 100, "four");
        awaitOnly("witness", table);
        assertThat(consume("chosen")).containsExactlyInAnyOrderElementsOf(expected);
        assertThat(consume("by-chance")).containsExactly("d=task0", "d=task1");
        assertThat(consume("app-counts-changelog")).contains("d=task0", "d=task1");
    }

    @Test
    @Needs({Tool.KCAT, Tool.KAFKA_PYTHON, Tool.NODE})
    void clientsReachTheEndOfAPartitionThatHasLostItsLastRecord() throws IOException {
        createStream("ended");
        // The MD5 hash of "a" is in the lower half, and that of "b" in the upper one.
        cluster.streams().put("ended", "a", "v1");
        cluster.streams().put("ended", "b", "v1");
        ShardDescription parent = client.admin().listShards("ended").get(0);
        client.admin().splitShard("ended", parent.shardId(), parent.range().middle());
        client.admin().awaitActive("ended", MINUTE);
        cluster.streams().put("ended", "b", "v2");
        awaitOnly("ended", Map.of("a", "v1", "b", "v2"));

        String servers = cluster.bootstrap();
        assertThat(run("kcat", "-b", servers, "-C", "-t", "ended", "-p", "0", "-eq", "-f", "%o %s\\n"))
                .containsExactly("0 v1");
        assertThat(run("/usr/bin/python3", CLIENTS + "/kafka-python/read_to_end.py", servers, "ended"))
                .containsExactly("0 v1");
        Path script = Files.copy(
                CLIENTS.resolve("kafkajs/read-to-end.cjs"),
                NpmPackage.install(CLIENTS.resolve("kafkajs")).resolve("read-to-end.cjs"),
                StandardCopyOption.REPLACE_EXISTING);
        assertThat(run("node", script.toAbsolutePath().toString(), servers, "ended", "2"))
                .contains("0 v1");
    }

    private List<String> run(String... command) {
        try (Program program = Program.start(directory.resolve("client.log"), directory, List.of(command))) {
            assertThat(program.exitCode(MINUTE))
                    .as(command[0] + program.logTail())
                    .isZero();
            return program.output()
                    .lines()
                    .filter(line -> line.matches("\\d+ .*"))
                    .toList();
        }
    }

    private void createStream(String name) {
        cluster.streams().create(name);
        client.topics().configure(name, CompactionIT.EAGER, List.of());
    }

    private void createTopic(String name, int partitions) {
        client.topics().create(name, partitions, CompactionIT.EAGER);
        client.admin().awaitActive(name, MINUTE);
    }

    private void scale(String name, int shards) {
        client.admin().updateShardCount(name, shards);
        client.admin().awaitActive(name, MINUTE);
    }

    private void grow(String name, int partitions) {
        client.topics().grow(name, partitions);
        client.admin().awaitActive(name, MINUTE);
    }

    /** Writes a value for the first keys with PutRecords. */
    private void put(String name, Map<String, String> table, int keys, String value) {
        List<PutRecordsRequestEntry> records = IntStream.range(0, keys)
                .mapToObj(key -> PutRecordsRequestEntry.builder()
                        .partitionKey("k" + key)
                        .data(SdkBytes.fromUtf8String(value))
                        .build())
                .toList();
        assertThat(cluster.kinesis()
                        .sdk()
                        .putRecords(call -> call.streamName(name).records(records))
                        .failedRecordCount())
                .isZero();
        records.forEach(record -> table.put(record.partitionKey(), value));
    }

    /** Writes a value or a tombstone for the first keys with Java's partitioner. */
    private void produce(String name, Map<String, String> table, int keys, String value) throws Exception {
        send(IntStream.range(0, keys)
                .mapToObj(key -> new ProducerRecord<>(name, "k" + key, value))
                .toList());
        IntStream.range(0, keys).forEach(key -> table.compute("k" + key, (any, before) -> value));
    }

    private void abort(String name) {
        try (var producer = cluster.kafka().producer(Map.of("transactional.id", name))) {
            producer.initTransactions();
            producer.beginTransaction();
            IntStream.range(0, 100).forEach(key -> producer.send(new ProducerRecord<>(name, "k" + key, "aborted")));
            producer.flush();
            producer.abortTransaction();
        }
    }

    private void produceTo(String name, int partition, List<String> written) throws Exception {
        List<ProducerRecord<String, String>> records = IntStream.range(0, 20)
                .mapToObj(key -> new ProducerRecord<>(name, partition, "k" + key, "task" + partition))
                .toList();
        send(records);
        records.forEach(record -> written.add(record.key() + "=" + record.value()));
    }

    private void send(List<ProducerRecord<String, String>> records) throws Exception {
        try (var producer = cluster.kafka().producer(Map.of())) {
            for (Future<?> sent : records.stream().map(producer::send).toList()) {
                sent.get();
            }
        }
    }

    private void awaitOnly(String name, Map<String, String> table) {
        List<String> expected = table.entrySet().stream()
                .map(entry -> entry.getKey() + "=" + entry.getValue())
                .sorted()
                .toList();
        Await.until(
                name + " has only the last values",
                () -> consume(name).equals(expected),
                () -> consume(name).toString());
    }

    private List<String> consume(String name) {
        List<String> read = new ArrayList<>();
        try (var consumer = cluster.kafka().consumer(Map.of("fetch.max.wait.ms", 50))) {
            List<TopicPartition> partitions = consumer.partitionsFor(name).stream()
                    .map(it -> new TopicPartition(name, it.partition()))
                    .toList();
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            Map<TopicPartition, Long> ends = new HashMap<>(consumer.endOffsets(partitions));
            Await.until("the end of " + name, () -> {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> read.add(record.key() + "=" + record.value()));
                return partitions.stream().allMatch(it -> consumer.position(it) >= ends.get(it));
            });
        }
        return read.stream().sorted().toList();
    }
}
