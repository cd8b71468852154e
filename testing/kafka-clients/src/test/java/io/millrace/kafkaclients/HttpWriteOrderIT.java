package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.client.ShardFilter;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import io.millrace.testkit.cluster.TestStreams;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpClient;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.SdkBytes;

/** Where writes over HTTP put keys, and their order while shards and leaders change. */
class HttpWriteOrderIT {
    private static final int KEYS = 12;

    @TempDir
    static Path directory;

    private static TestCluster cluster;
    private static TestStreams streams;
    private static RegistryHttp http;

    @BeforeAll
    static void start() {
        cluster =
                TestCluster.builder(directory).servers(3).unlimited().failover().start();
        streams = cluster.streams();
        http = new RegistryHttp(HttpClient.newBuilder(), cluster.registryUrl());
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void aKeyGoesWhereKafkasProducerAndPutRecordsPutIt() throws Exception {
        streams.createTopic("placed", 5);
        streams.create("hashed", 5);
        try (KafkaProducer<String, String> producer = cluster.kafka().producer(Map.of())) {
            for (int i = 0; i < KEYS; i++) {
                String key = "key-" + i;
                assertThat(List.of(partition("placed", key), partitionOfPutRecords("placed", key)))
                        .containsOnly(producer.send(new ProducerRecord<>("placed", key, "v"))
                                .get()
                                .partition());
                assertThat(partition("hashed", key)).isEqualTo(partitionOfPutRecords("hashed", key));
            }
        }
    }

    private static int partition(String stream, String key) {
        return http.ok("POST /topics/" + stream + "?key=" + key, "v")
                .at("/offsets/0/partition")
                .asInt(-1);
    }

    private static int partitionOfPutRecords(String stream, String key) {
        String shard = cluster.kinesis()
                .sdk()
                .putRecords(r ->
                        r.streamName(stream).records(it -> it.partitionKey(key).data(SdkBytes.fromUtf8String("v"))))
                .records()
                .getFirst()
                .shardId();
        return Integer.parseInt(shard.substring("shardId-".length()));
    }

    @Test
    void keysKeepTheirOrderAcrossSplits() {
        streams.create("split", 2);

        writeDuring("split", true, () -> {
            cluster.client().admin().updateShardCount("split", 4);
            Await.until(
                    "the shards are split",
                    () -> cluster.client()
                                    .admin()
                                    .listShards("split", ShardFilter.open())
                                    .size()
                            == 4);
        });
    }

    @Test
    void keysKeepTheirOrderAcrossAGrowth() {
        streams.createTopic("grown", 2);

        writeDuring("grown", true, () -> {
            cluster.client().topics().grow("grown", 6);
            Await.until(
                    "the topic has grown",
                    () -> cluster.client()
                                    .topics()
                                    .describe("grown")
                                    .partitions()
                                    .size()
                            == 6);
        });
    }

    @Test
    void keysKeepTheirOrderWhenTheLeaderStops() {
        streams.createTopic("led", 3);

        // The first server has the port. If it leads, it hands over when it stops.
        if (leader() == 0) {
            restart(0);
        }
        int leader = leader();
        assertThat(leader).isPositive();
        writeDuring("led", false, () -> restart(leader));
    }

    private static int leader() {
        try (KafkaProducer<String, String> producer = cluster.kafka().producer(Map.of())) {
            int port = producer.partitionsFor("led").getFirst().leader().port();
            return List.of(0, 1, 2).stream()
                    .filter(server -> cluster.config(server).kafka().port() == port)
                    .findFirst()
                    .orElseThrow();
        }
    }

    private static void restart(int server) {
        cluster.stop(server);
        cluster.restart(server);
        cluster.awaitReady();
    }

    /** Compares each response with what readers get. A value is a number that grows within each key. */
    private static void writeDuring(String stream, boolean allSucceed, Runnable change) {
        Map<Integer, JsonNode> results = new ConcurrentHashMap<>();
        AtomicInteger next = new AtomicInteger();
        AtomicBoolean done = new AtomicBoolean();
        CompletableFuture<Void> writer = CompletableFuture.runAsync(
                () -> {
                    while (!done.get()) {
                        post(stream, next.getAndAdd(3 * KEYS), allSucceed, results);
                    }
                },
                Thread::startVirtualThread);
        try {
            Await.until("records are written", () -> !results.isEmpty() || writer.isDone());
            change.run();
            int before = next.get();
            Await.until("more are written", () -> next.get() > before + 9 * KEYS || writer.isDone());
        } finally {
            done.set(true);
        }
        writer.join();

        List<Integer> read = new ArrayList<>();
        streams.read(stream).forEach(it -> read.add(Integer.valueOf(new String(it.data(), StandardCharsets.UTF_8))));
        assertThat(read.stream()
                        .collect(Collectors.groupingBy(value -> value % KEYS))
                        .values())
                .allSatisfy(values -> assertThat(values).isSorted().doesNotHaveDuplicates());
        Set<Integer> stored = Set.copyOf(read);
        Map<Integer, String> positions = positions(stream, results, read.size());
        results.forEach((value, result) -> {
            String outcome = result.path("outcome").asText("stored");
            if (!outcome.equals("unknown")) {
                assertThat(stored.contains(value)).as("%d: %s", value, result).isEqualTo(outcome.equals("stored"));
            }
            if (outcome.equals("stored")) {
                assertThat(positions.get(value)).isEqualTo(result.get("partition") + "@" + result.get("offset"));
            }
        });
    }

    private static void post(String stream, int first, boolean mustSucceed, Map<Integer, JsonNode> results) {
        ObjectNode body = RegistryHttp.JSON.createObjectNode();
        ArrayNode records = body.putArray("records");
        for (int value = first; value < first + 3 * KEYS; value++) {
            records.addObject().put("key", value % KEYS).put("value", value);
        }
        HttpResponse<String> response =
                http.with("Content-Type", "application/vnd.kafka.json.v2+json").send("POST /topics/" + stream, body);
        assertThat(response.statusCode()).as(response.body()).isIn(mustSucceed ? List.of(200) : List.of(200, 504));
        try {
            JsonNode offsets = RegistryHttp.JSON.readTree(response.body()).get("offsets");
            for (int i = 0; i < records.size(); i++) {
                results.put(first + i, offsets.get(i));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Map<Integer, String> positions(String stream, Map<Integer, JsonNode> results, int count) {
        Map<Integer, String> positions = new HashMap<>();
        try (KafkaConsumer<String, String> consumer = cluster.kafka().consumer(Map.of())) {
            consumer.assign(results.values().stream()
                    .filter(it -> it.hasNonNull("partition"))
                    .map(it -> new TopicPartition(stream, it.get("partition").asInt()))
                    .collect(Collectors.toSet()));
            Await.until("Kafka's consumer has all records", () -> {
                consumer.poll(Duration.ofMillis(100))
                        .forEach(it -> positions.put(Integer.valueOf(it.value()), it.partition() + "@" + it.offset()));
                return positions.size() == count;
            });
        }
        return positions;
    }
}
