package io.millrace.cli.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.millrace.cli.Commands;
import io.millrace.client.DeliveryFormat;
import io.millrace.client.FunctionSettings;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewDelivery;
import io.millrace.client.ObjectCompression;
import io.millrace.client.ObjectDestination;
import io.millrace.client.ShardDescription;
import io.millrace.client.StartPosition;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.proto.internal.v1.DescribeTierRequest;
import io.millrace.proto.internal.v1.ShardTier;
import io.millrace.proto.internal.v1.TierServiceGrpc;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What keeps records beyond the limits of their stream. */
class KeptRecordsIT {
    private static final Map<String, String> BRIEF = Map.of("retention.ms", "1000");

    private static final Pattern SEQUENCE_NUMBER = Pattern.compile("\"sequenceNumber\":\"\\d+");

    private static TestCluster cluster;
    private static MillraceClient client;

    @BeforeAll
    static void start(@TempDir Path directory) {
        cluster = TestCluster.builder(directory)
                .defaultRetentionGrace()
                .setting("cleaner.interval", "200ms")
                .setting("retention.interval", "200ms")
                .start();
        client = cluster.client();
        create("witness", BRIEF);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void aMistakenRetentionCanBeUndoneOrAppliedAtOnce() {
        create("typo", Map.of("retention.ms", "-1"));
        put("typo", 25);
        put("typo", 25);

        assertThat(millrace("topic", "configure", "typo", "-c", "retention.ms=1000", "-c", "retention.bytes=1"))
                .contains("The new limits delete records from ");
        awaitExpiry();
        assertThat(millrace("stream", "describe", "typo")).contains("millrace stream retention typo --now");
        assertThat(millrace("cluster", "status")).contains("The new limits of stream typo");
        client.topics().configure("typo", Map.of("retention.ms", "-1"), List.of("retention.bytes"));
        assertThat(cluster.streams().texts("typo")).hasSize(50);
        assertThat(client.admin().describeRetention("typo").graceEnd()).isEmpty();

        client.topics().configure("typo", BRIEF, List.of());
        assertThat(millrace("stream", "retention", "typo", "--now"))
                .startsWith("0")
                .doesNotContain("new limits");
        awaitEmpty("typo");
    }

    @Test
    void aPausedDeliveryGetsEveryRecordAcrossAReshard() {
        client.admin().createStream("paused", 1, Duration.ZERO, 0, Map.of());
        client.admin().awaitActive("paused", Await.LIMIT);
        deliver(client, "paused");
        put("paused", 1);
        Await.until("the first record is delivered", () -> delivered("paused") == 1);
        client.deliveries().pause("paused");
        Await.until(
                "no worker is left",
                () -> client.groups().describeGroup("delivery.paused").workers().isEmpty());
        put("paused", 30);
        client.admin().splitShard("paused", "shardId-000000000000", HashKeyRange.ALL.middle());
        client.admin().awaitActive("paused", Await.LIMIT);
        put("paused", 30);
        client.topics().configure("paused", BRIEF, List.of());
        client.admin().endRetentionGrace("paused");

        awaitExpiry();
        assertThat(cluster.streams().texts("paused")).hasSize(60);
        assertThat(client.admin().listShards("paused")).hasSize(3);
        Await.until(
                "the hold is shown",
                () -> millrace("stream", "describe", "paused").contains("delivery.paused holds 60 expired records"));
        assertThat(millrace("cluster", "status"))
                .contains("Stream paused keeps expired records for delivery.paused (60)");

        client.deliveries().resume("paused");
        Await.until("all records are delivered", () -> delivered("paused") == 61);
        awaitEmpty("paused");
        Await.until(
                "the parent is forgotten",
                () -> client.admin().listShards("paused").size() == 2);
    }

    @Test
    void aFunctionWhoseHandlerIsDownGetsEveryRecordDespiteASizeLimit() throws IOException {
        create("down", Map.of("retention.bytes", "1"));
        AtomicBoolean up = new AtomicBoolean();
        AtomicInteger failures = new AtomicInteger();
        Set<String> handled = ConcurrentHashMap.newKeySet();
        HttpServer handler = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        handler.createContext("/", exchange -> {
            try (exchange) {
                String body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
                boolean works = up.get();
                if (works) {
                    SEQUENCE_NUMBER.matcher(body).results().forEach(found -> handled.add(found.group()));
                } else {
                    failures.incrementAndGet();
                }
                exchange.sendResponseHeaders(works ? 200 : 503, -1);
            }
        });
        handler.start();
        try {
            client.functions()
                    .create(
                            "down",
                            FunctionSettings.ofStream("down")
                                    .url("http://127.0.0.1:"
                                            + handler.getAddress().getPort())
                                    .build());
            client.functions().pause("down");
            for (int i = 0; i < 3; i++) {
                put("down", 100);
            }
            awaitExpiry();
            client.functions().resume("down");
            Await.until("a call has failed", () -> failures.get() > 0);
            awaitExpiry();
            assertThat(cluster.streams().texts("down")).hasSize(300);

            up.set(true);
            Await.until("all records are handled", () -> handled.size() == 300, () -> "only " + handled.size());
            Await.until(
                    "the size limit applies",
                    () -> cluster.streams().texts("down").size() <= 100);
        } finally {
            client.functions().delete("down");
            handler.stop(0);
        }
    }

    @Test
    void aPausedDeliveryKeepsItsTombstonesAndDoesNotPage() {
        Map<String, String> eager = Map.of(
                "cleanup.policy",
                "compact",
                "segment.ms",
                "1",
                "min.cleanable.dirty.ratio",
                "0",
                "delete.retention.ms",
                "0");
        create("table", eager);
        create("unread-table", eager);
        deliver(client, "table");
        put("table", 1);
        Await.until("the value is delivered", () -> delivered("table") == 1);
        client.deliveries().pause("table");
        Await.until(
                "no worker is left",
                () -> client.groups().describeGroup("delivery.table").workers().isEmpty());
        for (String topic : List.of("table", "unread-table", "unread-table")) {
            cluster.streams().put(topic, "key", new String[] {null});
            cluster.streams().put(topic, "other", "{}");
            Await.until(
                    "the value is removed",
                    () -> !cluster.streams().texts(topic).contains("{\"n\":0}"));
            if (!topic.equals("table")) {
                Await.until(
                        "another tombstone has expired",
                        () -> cluster.streams().read(topic).size() == 1);
            }
        }
        assertThat(cluster.streams().read("table")).hasSize(2);

        String holding = "millrace_consumer_group_holding{group=\"delivery.table\"";
        Await.until("the alert is suppressed", () -> cluster.metrics(0).contains(holding));
        client.admin().setRetentionHold("table", "delivery.table", false);
        Await.until(
                "the tombstone has expired",
                () -> cluster.streams().read("table").size() == 1);
        Await.until("the alert applies", () -> !cluster.metrics(0).contains(holding));
    }

    @Test
    void erasuresAndDeletionsPassAHold() throws Exception {
        create("erased", BRIEF);
        deliver(client, "erased");
        client.deliveries().pause("erased");
        put("erased", 10);
        cluster.streams().put("erased", "gone", "{}");
        awaitExpiry();

        try (Admin admin = cluster.kafka().admin(Map.of())) {
            admin.deleteRecords(Map.of(new TopicPartition("erased", 0), RecordsToDelete.beforeOffset(4)))
                    .all()
                    .get();
        }
        assertThat(millrace("stream", "erase", "erased", "--key", "gone", "--yes"))
                .startsWith("0");
        assertThat(cluster.streams().texts("erased")).hasSize(6);

        // No checkpoint passes the erased record at the end.
        client.deliveries().resume("erased");
        Await.until("the rest is delivered", () -> delivered("erased") == 6);
        awaitExpiry();
        Await.until("nothing is held", () -> !cluster.metrics(0).contains("holder=\"delivery.erased\""));

        client.deliveries().pause("erased");
        put("erased", 1);
        client.deliveries().delete("erased");
        awaitEmpty("erased");
    }

    @Test
    void abortedRecordsInTheTierAreNeitherCountedNorHeld(@TempDir Path directory) throws Exception {
        Path tier = Files.createDirectory(directory.resolve("tier"));
        try (TestCluster tiered = TestCluster.builder(directory.resolve("data"))
                        .setting("retention.interval", "200ms")
                        .setting("tier.place", tier.toString())
                        .setting("tier.local-retention", "1s")
                        .start();
                KafkaProducer<String, String> producer = tiered.kafka().producer(Map.of("transactional.id", "clerk"))) {
            MillraceClient own = tiered.client();
            tiered.streams().createTopic("aborted", 1);
            deliver(own, "aborted");
            own.deliveries().pause("aborted");
            tiered.streams().put("aborted", "key", "{}");
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("aborted", "{}")).get();
            producer.abortTransaction();
            TopicPartition partition = new TopicPartition("aborted", 0);
            try (Admin admin = tiered.kafka().admin(Map.of())) {
                Await.until("both records are evicted", () -> localOffset(tiered, "aborted") == 2);
                own.topics().configure("aborted", BRIEF, List.of());
                Await.until(
                        "one record is held",
                        () -> own.admin()
                                        .describeRetention("aborted")
                                        .holds()
                                        .get(0)
                                        .heldRecords()
                                == 1);
                own.deliveries().resume("aborted");
                Await.until("both have expired", () -> firstOffset(admin, partition) == 2);
            }
        }
    }

    private static long localOffset(TestCluster on, String stream) {
        ShardDescription shard = on.client().admin().listShards(stream).get(0);
        ManagedChannel channel = Grpc.newChannelBuilder(on.endpoint(), InsecureChannelCredentials.create())
                .build();
        try {
            return TierServiceGrpc.newBlockingStub(channel)
                    .describeTier(DescribeTierRequest.newBuilder()
                            .setGroup(shard.group())
                            .build())
                    .getShardsList()
                    .stream()
                    .filter(it -> it.getShardUid() == shard.uid())
                    .mapToLong(ShardTier::getLocalOffset)
                    .sum();
        } finally {
            channel.shutdownNow();
        }
    }

    private static long firstOffset(Admin admin, TopicPartition partition) {
        return admin.listOffsets(Map.of(partition, OffsetSpec.earliest()))
                .partitionResult(partition)
                .toCompletionStage()
                .toCompletableFuture()
                .join()
                .offset();
    }

    @Test
    void onAFillingDiskOnlyTheHeldStreamRejectsWritesUntilItsHoldIsGivenUp(@TempDir Path directory) {
        try (TestCluster filling = TestCluster.builder(directory)
                .setting("retention.interval", "200ms")
                .setting("data.slow-at-percent", "10")
                .start()) {
            MillraceClient own = filling.client();
            own.topics().create("held", 1, BRIEF);
            own.admin().awaitActive("held", Await.LIMIT);
            filling.streams().create("other");
            deliver(own, "held");
            own.deliveries().pause("held");
            filling.streams().put("held", "key", "{}");
            Await.until(
                    "writes are rejected",
                    () -> own.admin().describeRetention("held").rejectsWrites());

            try (KafkaProducer<String, String> kafka = new KafkaProducer<>(
                    Map.of("bootstrap.servers", filling.bootstrap(), "retries", 0, "enable.idempotence", false),
                    new StringSerializer(),
                    new StringSerializer())) {
                assertThatThrownBy(() ->
                                kafka.send(new ProducerRecord<>("held", "{}")).get())
                        .hasMessageContaining("millrace stream hold held delivery.held off");
            }
            assertThat(filling.kinesis()
                            .call(
                                    "Kinesis_20131202.PutRecord",
                                    "{\"StreamName\":\"held\",\"PartitionKey\":\"k\",\"Data\":\"e30=\"}"))
                    .contains("millrace stream hold held delivery.held off");
            assertThat(own.admin().clusterStatus().problems())
                    .anyMatch(problem -> problem.startsWith("Stream held rejects writes"));
            filling.streams().put("other", "key", "{}");

            assertThat(Commands.millrace(filling, "stream", "hold", "held", "delivery.typo", "off", "--yes"))
                    .contains("Choose one of delivery.held");
            assertThat(Commands.millrace(filling, "stream", "hold", "held", "delivery.held", "off", "--yes"))
                    .containsPattern("delivery.held +off");
            Await.until(
                    "the record has expired",
                    () -> filling.streams().texts("held").isEmpty());
            filling.streams().put("held", "key", "{}");
        }
    }

    private static void deliver(MillraceClient to, String stream) {
        String keys = ObjectDestination.bucket(stream).keyTemplate();
        to.deliveries()
                .create(new NewDelivery(
                        stream,
                        stream,
                        StartPosition.trimHorizon(),
                        DeliveryFormat.JSON,
                        "",
                        new ObjectDestination(stream, keys, "", ObjectCompression.NONE, Duration.ofSeconds(1)),
                        Optional.empty(),
                        Map.of()));
    }

    private static long delivered(String bucket) {
        long lines = 0;
        try (Stream<Path> files =
                Files.walk(Files.createDirectories(cluster.delivered().resolve(bucket)))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                lines += Files.readAllLines(file).size();
            }
            return lines;
        } catch (IOException | UncheckedIOException beingRenamed) {
            return -1;
        }
    }

    private static void create(String topic, Map<String, String> configs) {
        client.topics().create(topic, 1, configs);
        client.admin().awaitActive(topic, Await.LIMIT);
    }

    private static void put(String stream, int count) {
        cluster.streams()
                .put(
                        stream,
                        "key",
                        IntStream.range(0, count)
                                .mapToObj(i -> "{\"n\":" + i + "}")
                                .toArray(String[]::new));
    }

    /** Returns when a whole run has looked at the records so far, after they became older than a second. */
    private static void awaitExpiry() {
        for (int run = 0; run < 2; run++) {
            put("witness", 1);
            awaitEmpty("witness");
        }
    }

    private static void awaitEmpty(String stream) {
        Await.until(stream + " is empty", () -> cluster.streams().texts(stream).isEmpty());
    }

    private static String millrace(String... arguments) {
        return Commands.millrace(cluster, arguments);
    }
}
