package io.millrace.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.MillraceCommand;
import io.millrace.client.DeliveryFormat;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewDelivery;
import io.millrace.client.NewMessage;
import io.millrace.client.ObjectCompression;
import io.millrace.client.ObjectDestination;
import io.millrace.client.PostgresDestination;
import io.millrace.client.QueueMessage;
import io.millrace.client.QueueSettings;
import io.millrace.client.ReceiveOptions;
import io.millrace.client.StartPosition;
import io.millrace.client.registry.SchemaFormat;
import io.millrace.client.registry.SchemaSource;
import io.millrace.client.registry.SchemaVersion;
import io.millrace.common.hash.HashKey;
import io.millrace.testkit.Await;
import io.millrace.testkit.LocalPostgres;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A cluster goes on after its backup and is then lost. The backup is restored twice, and nothing is named twice. */
class RestoreIT {

    private static final String STREAM = "orders";
    private static final TopicPartition PARTITION = new TopicPartition(STREAM, 0);
    private static final Duration TIMEOUT = Duration.ofSeconds(40);

    @TempDir
    Path directory;

    private TestCluster cluster;
    private MillraceClient client;
    private int clusters;

    /** What a cluster has handed out. */
    private record Issued(
            String clusterId, long offset, int leaderEpoch, String messageSequence, String shardId, int schemaId) {}

    @AfterEach
    void stop() {
        lose();
    }

    @Test
    @Needs(Tool.POSTGRESQL)
    void aDeliveryToPostgresLoadsEveryRecordOnce() throws IOException {
        try (LocalPostgres postgres = new LocalPostgres()) {
            start(false);
            client.schemas().put(STREAM, "id bigint");
            client.deliveries()
                    .create(new NewDelivery(
                            "db",
                            STREAM,
                            StartPosition.trimHorizon(),
                            DeliveryFormat.JSON,
                            STREAM,
                            new ObjectDestination("failed", "", "", ObjectCompression.NONE, Duration.ofSeconds(1)),
                            Optional.of(new PostgresDestination(
                                    postgres.url(), STREAM, LocalPostgres.USER, LocalPostgres.PASSWORD)),
                            Map.of()));
            put(0, 60);
            awaitRows(postgres, 60);
            client.deliveries().pause("db");
            Await.until(
                    "the worker has left",
                    () -> client.groups().describeGroup("delivery.db").leases().stream()
                            .allMatch(lease -> lease.worker().isEmpty()));
            put(60, 100);
            backUp();
            put(100, 150);
            client.deliveries().resume("db");
            awaitRows(postgres, 150);

            for (int from : new int[] {150, 230}) {
                lose();
                start(true);
                put(from, from + 80);
                assertThat(client.groups().groupLag("delivery.db").records())
                        .as("40 restored and 80 new records")
                        .isEqualTo(120);
                client.deliveries().resume("db");
                awaitRows(postgres, from + 80);
            }
        }
    }

    private void awaitRows(LocalPostgres postgres, int count) {
        Await.until(
                "the delivery has caught up",
                TIMEOUT,
                () -> client.groups().listGroups().stream()
                                .anyMatch(it -> it.name().equals("delivery.db"))
                        && client.groups().groupLag("delivery.db").shards().stream()
                                .anyMatch(shard -> shard.known() && shard.records() == 0),
                () -> client.deliveries().describe("db").toString());
        assertThat(postgres.sql("SELECT count(*), count(DISTINCT id) FROM orders"))
                .isEqualTo(count + "|" + count);
    }

    @Test
    void identitiesAndPositionsOfALostClusterAreNotUsedAgain() throws Exception {
        start(false);
        client.queues().create("jobs", QueueSettings.defaults());
        client.queues().createOverStream("tasks", STREAM, StartPosition.trimHorizon(), QueueSettings.defaults());
        put(0, 2);
        SchemaVersion schema = register(0);
        client.access().setPassword("shop", "secret");
        backUp();
        Issued before = goOn(10);
        List<String> clusterIds = new ArrayList<>(List.of(before.clusterId()));

        for (int id : new int[] {20, 30}) {
            lose();
            start(true);
            Issued after = goOn(id);
            assertThat(client.access().passwords()).hasSize(2);

            assertThat(after.clusterId()).matches("[0-9a-f]{32}").isNotIn(clusterIds);
            assertThat(after.offset()).isGreaterThan(before.offset());
            assertThat(after.leaderEpoch()).isGreaterThan(before.leaderEpoch());
            assertThat(after.messageSequence()).isGreaterThan(before.messageSequence());
            assertThat(after.shardId()).isGreaterThan(before.shardId());
            assertThat(after.schemaId()).isGreaterThan(before.schemaId());
            assertThat(client.registry().version("orders-value", 1)).isEqualTo(schema);
            assertThat(readWithKafka(new OffsetAndMetadata(before.offset() + 1, Optional.of(before.leaderEpoch()), "")))
                    .as("a consumer that keeps its position elsewhere misses no new record")
                    .isEqualTo(json(id));
            assertThat(receive("tasks", 3)).extracting(QueueMessage::text).containsExactly(json(0), json(1), json(id));
            clusterIds.add(after.clusterId());
            before = after;
        }

        cluster.stop(0);
        cluster.restart(0);
        cluster.awaitReady();
        assertThat(client.admin().clusterStatus().clusterId()).isEqualTo(before.clusterId());
    }

    /** Puts a record, sends a message, splits the shard and registers a schema. */
    private Issued goOn(int id) throws Exception {
        long offset = put(id, id + 1);
        client.queues().send("jobs", NewMessage.of("job"));
        int epoch;
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", kafka()))) {
            epoch = admin.listOffsets(Map.of(PARTITION, OffsetSpec.latest()))
                    .partitionResult(PARTITION)
                    .get()
                    .leaderEpoch()
                    .orElseThrow();
        }
        client.admin().splitShard(STREAM, "shardId-000000000000", new HashKey(Long.MIN_VALUE, 0));
        client.admin().awaitActive(STREAM, TIMEOUT);
        return new Issued(
                client.admin().clusterStatus().clusterId(),
                offset,
                epoch,
                receive("jobs", 1).get(0).sequenceNumber(),
                client.admin().listShards(STREAM).get(1).shardId(),
                register(id).schema().id());
    }

    private SchemaVersion register(int title) {
        return client.registry()
                .register("orders-value", new SchemaSource(SchemaFormat.JSON, "{\"title\":\"" + title + "\"}"));
    }

    private List<QueueMessage> receive(String queue, int count) {
        List<QueueMessage> messages = new ArrayList<>();
        Await.until(count + " messages of " + queue, () -> {
            messages.addAll(
                    client.queues().receive(queue, ReceiveOptions.upTo(10).withWaitTime(Duration.ofSeconds(1))));
            return messages.size() >= count;
        });
        return messages;
    }

    private String readWithKafka(OffsetAndMetadata position) {
        List<String> values = new ArrayList<>();
        try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(
                Map.of("bootstrap.servers", kafka(), "auto.offset.reset", "none"),
                new StringDeserializer(),
                new StringDeserializer())) {
            consumer.assign(List.of(PARTITION));
            consumer.seek(PARTITION, position);
            Await.until("a record after " + position, () -> {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
                return !values.isEmpty();
            });
        }
        return String.join(",", values);
    }

    private String kafka() {
        return "127.0.0.1:" + cluster.config(0).kafka().port();
    }

    /** Returns the offset of the last record. */
    private long put(int from, int to) {
        return IntStream.range(from, to)
                .mapToLong(id -> client.put(STREAM, "key", json(id).getBytes(StandardCharsets.UTF_8))
                        .sequenceNumber()
                        .offset())
                .max()
                .orElseThrow();
    }

    private static String json(int id) {
        return "{\"id\":" + id + "}";
    }

    private void start(boolean restored) throws IOException {
        cluster = TestCluster.builder(directory.resolve("cluster-" + ++clusters))
                .setting("cluster.groups-per-three-nodes", "3")
                .prepare();
        if (restored) {
            run("restore", "--from");
        }
        cluster.start();
        client = MillraceClient.builder().endpoints(cluster.endpoints()).build();
        if (!restored) {
            client.admin().createStream(STREAM, 1);
            client.admin().awaitActive(STREAM, TIMEOUT);
        }
    }

    private void lose() {
        if (cluster != null) {
            client.close();
            cluster.close();
            cluster = null;
        }
    }

    private void backUp() throws IOException {
        run("backup", "--to");
    }

    private void run(String command, String placeOption) throws IOException {
        Path settings = Files.writeString(
                directory.resolve("millrace.yaml"),
                "{node: {id: dev-1}, data: {shared-disk: true, dir: "
                        + cluster.config(0).data().dir()
                        + "}, cluster: {name: dev, replication-factor: 1, controllers: ["
                        + cluster.config(0).cluster().controllers().get(0) + "]}}");
        String[] arguments = {
            "cluster",
            command,
            "--config",
            settings.toString(),
            placeOption,
            directory.resolve("backups").toString()
        };
        assertThat(MillraceCommand.commandLine(arguments).execute(arguments)).isZero();
    }
}
