package io.millrace.kafkaclients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.cli.CommandLineHarness;
import io.millrace.client.ConsumerGroup;
import io.millrace.client.ConsumerGroup.Problem;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.DeadLetter;
import io.millrace.client.FailurePolicy;
import io.millrace.client.Header;
import io.millrace.client.ReadRecord;
import io.millrace.client.ShardExplanation;
import io.millrace.client.ShardProcessor;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.SharedCluster;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Workers of the Millrace SDK whose application fails, as operators see them and as they recover. */
class FailingApplicationIT {

    private static final FailurePolicy RETRY = quick(FailurePolicy.retry());

    @SharedCluster(SharedCluster.Kind.PLAIN)
    private static TestCluster cluster;

    private final CommandLineHarness command = CommandLineHarness.connected();
    private final AtomicBoolean isDatabaseAway = new AtomicBoolean(true);
    private final List<String> stored = new CopyOnWriteArrayList<>();

    @AfterEach
    void close() {
        command.close();
    }

    private static FailurePolicy quick(FailurePolicy policy) {
        return policy.withAttempts(2).withPauses(Duration.ofMillis(1), Duration.ofMillis(100));
    }

    /** Creates a stream with the records 1, 2 and 3, and a group of the same name. */
    private static ConsumerGroup.Builder group(String name) {
        cluster.streams().create(name, 1);
        cluster.streams().put(name, "k", "1", "2", "3");
        return cluster.client().consumerGroup(name).stream(name).failoverTime(Duration.ofSeconds(6));
    }

    private void store(ConsumerRecord record) throws SQLException {
        String text = new String(record.data(), UTF_8);
        if (isDatabaseAway.get() && !text.equals("1")) {
            throw new SQLException("a secret of the record");
        }
        stored.add(text);
    }

    @Test
    void anOutageIsShownEverywhereAndHealsByItself() throws Exception {
        String name = cluster.name("outage");
        List<ConsumerGroup.HeldShard> told = new CopyOnWriteArrayList<>();
        try (ConsumerGroup group =
                group(name).onFailure(RETRY).onShardStopped(told::add).start(this::store)) {
            ShardExplanation.Failure failure = awaitFailure(name);
            String second = cluster.streams().read(name).get(1).sequenceNumber().toString();

            assertThat(failure.sequenceNumber()).contains(second);
            assertThat(failure.isRetried()).isTrue();
            assertThat(group.problems()).singleElement().satisfies(problem -> {
                assertThat(problem.kind()).isEqualTo(Problem.Kind.SHARD_FAILING);
                assertThat(problem.toString()).contains(second, "SQLException").doesNotContain("secret");
            });
            assertThat(group.shards().get(0).millisBehindLatest()).isPositive();
            assertThat(run("group", "explain", name, "--failing"))
                    .contains("FAILING", second, "java.sql.SQLException", "is being retried")
                    .doesNotContain("secret");
            assertThat(run("group", "describe", name)).contains("FAILING", "cannot process 1 shard");
            JsonNode page = console("group?name=" + name);
            assertThat(page.path("failing").asInt()).isEqualTo(1);
            assertThat(page.at("/shards/0/failure/sequenceNumber").asText()).isEqualTo(second);

            isDatabaseAway.set(false);
            awaitRecovery(name, group);

            assertThat(stored).containsExactly("1", "2", "3");
            assertThat(told).hasSize(1);
            assertThat(run("group", "explain", name, "--failing")).isEmpty();
        }
    }

    @Test
    void aProcessorWithABrokenConnectionIsReplacedAndResumesAtItsCheckpoint() {
        String name = cluster.name("replaced");
        AtomicInteger processors = new AtomicInteger();
        AtomicInteger told = new AtomicInteger();
        ConsumerGroup.Builder builder = group(name)
                .onFailure(RETRY)
                .onShardStopped(shard -> told.incrementAndGet())
                .manualCheckpoints()
                .batchRecords(1);
        try (ConsumerGroup group = builder.startBatches(() -> new ShardProcessor() {
            private final boolean isBroken = isDatabaseAway.get();
            private final int number = processors.incrementAndGet();

            @Override
            public void process(List<ConsumerRecord> records, Checkpointer checkpointer) throws SQLException {
                if (isBroken && (number > 1 || !stored.isEmpty())) {
                    throw new SQLException("this connection never works again");
                }
                store(records.get(0));
                if (stored.size() == 3) {
                    checkpointer.checkpoint();
                }
            }

            @Override
            public void handOver(Checkpointer checkpointer) {
                checkpointer.checkpoint();
            }
        })) {
            ShardExplanation.Failure first = awaitFailure(name);
            int before = processors.get();
            Await.until("further restarts", () -> {
                assertThat(explanation(name).failure()).contains(first);
                return processors.get() > before + 5;
            });
            assertThat(told).as("the restarts belong to one failure").hasValue(1);

            isDatabaseAway.set(false);
            awaitRecovery(name, group);

            assertThat(stored).containsExactly("1", "2", "3");
        }
    }

    @Test
    void aStoppedShardSaysSo() {
        String name = cluster.name("stopped");
        ConsumerGroup group = group(name).onFailure(FailurePolicy.stop()).start(this::store);
        try (group) {
            assertThat(awaitFailure(name).isRetried()).isFalse();
            assertThat(group.problems()).extracting(Problem::kind).containsExactly(Problem.Kind.SHARD_STOPPED);
            assertThat(run("group", "explain", name)).contains("FAILING", "not retried until the worker restarts");
            String sample = "millrace_consumer_group_leases_failing{group=\"" + name + "\",} 1.0";
            Await.until("the alert has its metric", () -> cluster.metrics(0).contains(sample));
        }
        assertThat(group.problems()).extracting(Problem::kind).containsExactly(Problem.Kind.WORKER_ENDED);
    }

    @Test
    void parkingWaitsForAMissingDeadLetterStreamAndLeavesGoodRecordsAlone() {
        String name = cluster.name("late-letters");
        String letters = name + "-parked";
        FailurePolicy policy = quick(FailurePolicy.park(letters)).onlyFor(IllegalArgumentException.class::isInstance);
        try (ConsumerGroup group = group(name).onFailure(policy).start(record -> {
            if (record.data()[0] == '1') {
                throw new IllegalArgumentException("malformed");
            }
            store(record);
        })) {
            assertThat(awaitFailure(name).exceptionClass()).endsWith("MillraceException");
            cluster.streams().create(letters, 1);
            Await.until(
                    "the outage is the problem",
                    () -> group.problems().toString().contains("SQLException"));
            isDatabaseAway.set(false);
            awaitRecovery(name, group);

            assertThat(stored).containsExactly("2", "3");
            assertThat(cluster.streams().read(letters)).hasSize(1);
        }
    }

    @Test
    void unusualRecordsSurviveParkingAndReplay() throws Exception {
        String source = cluster.name("unusual");
        String letters = source + "-parked";
        String replayed = source + "-replayed";
        cluster.streams().createTopic(source, 1);
        cluster.streams().createTopic(replayed, 1);
        cluster.streams().create(letters, 1);
        writeUnusualRecords(source);
        List<ReadRecord> originals = cluster.streams().read(source);
        try (ConsumerGroup group = cluster.client().consumerGroup(source).stream(source)
                .keysInParallel(1)
                .onFailure(FailurePolicy.park(letters).withAttempts(1))
                .start(record -> {
                    throw new IllegalArgumentException("line one\n\"line two\"");
                })) {
            Await.until(
                    "all are parked",
                    () -> cluster.streams().read(letters).size() == originals.size(),
                    () -> group.problems().toString());
        }

        List<ReadRecord> parked = cluster.streams().read(letters);
        for (int i = 0; i < originals.size(); i++) {
            ConsumerRecord restored = DeadLetter.original(parked.get(i));
            assertThat(text(restored.key(), restored.value(), restored.headers()))
                    .isEqualTo(text(originals.get(i)));
            assertThat(restored.timestampMillis()).isEqualTo(originals.get(i).timestampMillis());
            assertThat(restored.sequenceNumber()).isEqualTo(originals.get(i).sequenceNumber());
        }
        command.input = run("get", letters, "--unwrap", "-o", "json");
        assertThat(command.input).contains("\"deadLetter\":{\"application\":\"" + source);
        run("put", replayed, "--input", "json");
        assertThat(command.err).doesNotContain("envelope");
        assertThat(cluster.streams().read(replayed))
                .map(FailingApplicationIT::text)
                .isEqualTo(originals.stream().map(FailingApplicationIT::text).toList());

        command.input = run("get", letters, "-o", "json");
        run("put", replayed, "--input", "json");
        assertThat(command.err).containsOnlyOnce("--unwrap");
        assertThat(run("get", source, "--unwrap", "-o", "json")).isEqualTo(run("get", source, "-o", "json"));
    }

    private static void writeUnusualRecords(String topic) throws Exception {
        byte[] binary = {0, -1, '\n', -128};
        List<byte[]> samples = Arrays.asList(null, new byte[0], "text".getBytes(UTF_8), binary, new byte[300]);
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", cluster.bootstrap()),
                new ByteArraySerializer(),
                new ByteArraySerializer())) {
            long timestamp = 1_700_000_000_000L;
            for (byte[] key : samples) {
                for (byte[] value : samples) {
                    ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, 0, timestamp++, key, value);
                    if (key == null || value != null) {
                        record.headers().add("twice", value).add("twice", key).add("", binary);
                    }
                    producer.send(record).get();
                }
            }
        }
        cluster.streams().put(topic, "plain", "data");
    }

    private static String text(ReadRecord record) {
        return text(record.key(), record.value(), record.headers());
    }

    private static String text(byte @Nullable [] key, byte @Nullable [] value, List<Header> headers) {
        List<String> parts = new ArrayList<>(List.of(Arrays.toString(key), Arrays.toString(value)));
        headers.forEach(header -> parts.add(header.name() + "=" + Arrays.toString(header.value())));
        return parts.toString();
    }

    private static ShardExplanation explanation(String group) {
        return cluster.client().groups().explainGroup(group).get(0);
    }

    private static ShardExplanation.Failure awaitFailure(String group) {
        Await.until(
                "the servers know the failure",
                () -> explanation(group).failure().isPresent());
        return explanation(group).failure().orElseThrow();
    }

    private void awaitRecovery(String name, ConsumerGroup group) {
        Await.until(
                "the worker has caught up",
                () -> stored.contains("3")
                        && group.problems().isEmpty()
                        && group.shards().stream().allMatch(shard -> shard.millisBehindLatest() == 0)
                        && explanation(name).state().equals("HELD"),
                () -> group.problems() + " " + group.shards() + " " + explanation(name));
    }

    private String run(String... arguments) {
        int status = command.run(Stream.concat(Stream.of(arguments), Stream.of("--endpoint", cluster.endpoint()))
                .toArray(String[]::new));
        assertThat(status).as(() -> command.err).isZero();
        return command.out;
    }

    private static JsonNode console(String page) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create(cluster.consoleUrl()).resolve("/api/" + page))
                .build();
        return new ObjectMapper()
                .readTree(HttpClient.newHttpClient()
                        .send(request, HttpResponse.BodyHandlers.ofString())
                        .body());
    }
}
