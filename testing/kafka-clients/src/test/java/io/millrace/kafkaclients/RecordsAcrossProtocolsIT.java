package io.millrace.kafkaclients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.millrace.client.Compression;
import io.millrace.client.ConsumerGroup;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.DeliveryFormat;
import io.millrace.client.Header;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewDelivery;
import io.millrace.client.NewRecord;
import io.millrace.client.ObjectCompression;
import io.millrace.client.ObjectDestination;
import io.millrace.client.Producer;
import io.millrace.client.ProducerOptions;
import io.millrace.client.PutResult;
import io.millrace.client.ReadRecord;
import io.millrace.client.ReaderOptions;
import io.millrace.client.ShardFilter;
import io.millrace.client.StartPosition;
import io.millrace.client.StreamReader;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.proto.api.v1.GetRecordsRequest;
import io.millrace.proto.api.v1.StartType;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.proto.api.v1.SubscribeRequest;
import io.millrace.testkit.Await;
import io.millrace.testkit.Program;
import io.millrace.testkit.cluster.ProductJvm;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.kinesis.KinesisClient;

/** What one protocol writes, every other reader gets: Kafka, the SDK, Kinesis, deliveries, the console and restored clusters. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RecordsAcrossProtocolsIT {
    private static final String TOPIC = "written-by-kafka";
    private static final String SHARD = "shardId-000000000000";
    private static final List<String> CODECS = List.of("none", "gzip", "snappy", "lz4", "zstd");
    private static final List<String> GROUP_PROTOCOLS = List.of("classic", "consumer");
    private static final String TEXT = "value ".repeat(50).strip();
    private static final long TIME = 1_600_000_000_000L;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** For each codec: key, value and headers as they were written. */
    private static final List<String> WRITTEN =
            perCodec("6b|" + TEXT + "|[trace=a, trace=null]", "ff00|null|[]", "null|no key|[]");

    /** For each codec: partition key and data. */
    private static final List<String> DERIVED = perCodec("k|" + TEXT, "/wA=|", "|no key");

    private Path directory;
    private TestCluster cluster;
    private MillraceClient client;

    @BeforeAll
    void start(@TempDir Path temporary) throws Exception {
        directory = temporary;
        cluster = TestCluster.builder(directory.resolve("data")).start();
        client = MillraceClient.builder().endpoint(cluster.endpoint()).build();
        try (Admin admin = cluster.kafka().admin(Map.of())) {
            admin.createTopics(List.of(new NewTopic(TOPIC, 1, (short) 1), new NewTopic("spread", 2, (short) 1)))
                    .all()
                    .get();
        }
        long time = TIME;
        for (String codec : CODECS) {
            try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(
                    Map.of("bootstrap.servers", cluster.bootstrap(), "compression.type", codec, "linger.ms", 10_000),
                    new ByteArraySerializer(),
                    new ByteArraySerializer())) {
                var first = new ProducerRecord<>(TOPIC, 0, time++, bytes("k"), bytes(TEXT));
                first.headers().add("trace", bytes("a")).add("trace", null);
                var sent = List.of(
                        producer.send(first),
                        producer.send(new ProducerRecord<byte[], byte[]>(TOPIC, 0, time++, new byte[] {-1, 0}, null)),
                        producer.send(new ProducerRecord<>(TOPIC, 0, time++, null, bytes("no key"))),
                        producer.send(
                                new ProducerRecord<>("spread", CODECS.indexOf(codec) % 2, bytes("k"), bytes(codec))));
                producer.flush();
                for (var result : sent) {
                    result.get();
                }
            }
        }
    }

    @AfterAll
    void stop() {
        client.close();
        cluster.close();
    }

    @Test
    void theSdksReadersGetEverything() {
        for (ReaderOptions options : List.of(ReaderOptions.polling(), ReaderOptions.subscribed())) {
            List<ReadRecord> records = new ArrayList<>();
            try (StreamReader reader = client.reader(
                    TOPIC, options.from(StartPosition.trimHorizon()).untilTip())) {
                reader.forEach(records::add);
            }
            assertThat(records)
                    .map(record -> line(record.key(), record.value(), record.headers()))
                    .isEqualTo(WRITTEN);
            assertThat(records)
                    .map(record -> record.partitionKey() + "|" + text(record.data()))
                    .isEqualTo(DERIVED);
            assertThat(records)
                    .allMatch(record -> record.timestampMillis()
                            == TIME + record.sequenceNumber().offset());
        }
        List<ConsumerRecord> processed = new CopyOnWriteArrayList<>();
        try (ConsumerGroup group = client.consumerGroup("readers").stream(TOPIC, StartPosition.trimHorizon())
                .start(processed::add)) {
            Await.until("all records for " + group, () -> processed.size() == WRITTEN.size());
        }
        assertThat(processed)
                .map(record -> line(record.key(), record.value(), record.headers()))
                .containsExactlyInAnyOrderElementsOf(WRITTEN);
    }

    @Test
    void aKinesisClientGetsPartitionKeysAndData() {
        try (KinesisClient kinesis = KinesisClient.builder()
                .endpointOverride(cluster.gateway(0))
                .region(Region.US_EAST_1)
                .credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create("any", "any")))
                .httpClientBuilder(UrlConnectionHttpClient.builder())
                .build()) {
            String iterator = kinesis.getShardIterator(
                            r -> r.streamName(TOPIC).shardId(SHARD).shardIteratorType("TRIM_HORIZON"))
                    .shardIterator();

            assertThat(kinesis.getRecords(r -> r.shardIterator(iterator)).records())
                    .map(record -> Objects.toString(record.partitionKey(), "") + "|"
                            + record.data().asUtf8String())
                    .isEqualTo(DERIVED);
        }
    }

    /** SDKs that know only version 1 send these requests. */
    @Test
    void aReaderThatCannotDecodeABlockIsToldToUpgrade() {
        ManagedChannel channel = Grpc.newChannelBuilder(cluster.endpoint(), InsecureChannelCredentials.create())
                .build();
        try {
            var calls = StreamServiceGrpc.newBlockingStub(channel).withDeadlineAfter(60, TimeUnit.SECONDS);
            GetRecordsRequest poll = GetRecordsRequest.newBuilder()
                    .setShardIterator(client.getShardIterator(TOPIC, SHARD, StartPosition.trimHorizon()))
                    .build();
            SubscribeRequest.Builder subscription =
                    SubscribeRequest.newBuilder().setStreamName(TOPIC).setShardId(SHARD);
            subscription.getStartBuilder().setType(StartType.TRIM_HORIZON);

            String fix = "has version 2, but this reader decodes only version 1. Upgrade its Millrace SDK";
            assertThatThrownBy(() -> calls.getRecords(poll)).hasMessageContaining(fix);
            assertThatThrownBy(() -> calls.subscribe(subscription.build()).next())
                    .hasMessageContaining(fix);
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void aDeliveryWritesTheValues() {
        client.deliveries()
                .create(new NewDelivery(
                        "archive",
                        TOPIC,
                        StartPosition.trimHorizon(),
                        DeliveryFormat.TEXT,
                        new ObjectDestination("archive", "", "", ObjectCompression.NONE, Duration.ofSeconds(1)),
                        Map.of()));

        Await.until(
                "the object", () -> delivered().equals((TEXT + "\n\nno key\n").repeat(CODECS.size())), this::delivered);
    }

    private String delivered() {
        try (Stream<Path> files = Files.walk(directory.resolve("data/delivered"))) {
            StringBuilder text = new StringBuilder();
            for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
                text.append(Files.readString(file));
            }
            return text.toString();
        } catch (IOException | UncheckedIOException renamed) {
            return renamed.toString();
        }
    }

    @Test
    void theConsoleShowsHeadersAndFindsAKeyInAnyPartition() throws Exception {
        String api = "http://127.0.0.1:" + cluster.config(0).console().port() + "/api/";
        String first = client.getRecords(
                        client.getShardIterator(TOPIC, SHARD, StartPosition.trimHorizon()), 1, Duration.ZERO)
                .records()
                .get(0)
                .sequenceNumber()
                .toString();
        HttpClient http =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
        HttpRequest search = HttpRequest.newBuilder(URI.create(api + "search"))
                .header("Content-Type", "application/json")
                .header("Origin", api.replace("/api/", ""))
                .POST(HttpRequest.BodyPublishers.ofString("{\"stream\":\"spread\",\"key\":\"k\"}"))
                .build();

        assertThat(http.send(
                                HttpRequest.newBuilder(URI.create(
                                                api + "record?name=" + TOPIC + "&sequence=" + first + "&sub=0"))
                                        .build(),
                                HttpResponse.BodyHandlers.ofString())
                        .body())
                .contains(
                        "[{\"name\":\"trace\",\"value\":\"a\"},{\"name\":\"trace\",\"value\":null}]",
                        "\"timestamp\":" + TIME);
        assertThat(http.send(search, HttpResponse.BodyHandlers.ofString()).body())
                .contains(CODECS);
    }

    @Test
    void kafkaReadsWhatTheSdkWritesAcrossSplitsAndMerges() {
        client.admin().createStream("elastic", 1);
        client.admin().awaitActive("elastic", TIMEOUT);
        List<String> written = new ArrayList<>();
        List<CompletableFuture<PutResult>> sent = new ArrayList<>();
        try (Producer producer = client.producer(
                "elastic",
                ProducerOptions.builder().compression(Compression.LZ4).build())) {
            for (int round = 0; round < 4; round++) {
                for (int i = 0; i < 60; i++) {
                    String value = round + "/" + i + TEXT;
                    NewRecord record = switch (i % 4) {
                        case 0 -> NewRecord.of("key-" + i, bytes(value));
                        case 1 -> NewRecord.of("key-" + i, null).withHeader("n", value);
                        case 2 ->
                            new NewRecord(new byte[] {-1, (byte) i}, bytes(value), List.of(new Header("empty", null)));
                        default -> new NewRecord(bytes(value), new byte[0], List.of());
                    };
                    sent.add(producer.send(record));
                    written.add(line(record.key(), record.value(), record.headers()));
                }
                var open = client.admin().listShards("elastic", ShardFilter.open());
                if (open.size() == 1) {
                    client.admin()
                            .splitShard(
                                    "elastic",
                                    open.get(0).shardId(),
                                    HashKeyRange.even(2).get(1).start());
                } else {
                    client.admin()
                            .mergeShards(
                                    "elastic",
                                    open.get(0).shardId(),
                                    open.get(1).shardId());
                }
                client.admin().awaitActive("elastic", TIMEOUT);
            }
        }
        sent.forEach(CompletableFuture::join);

        assertThat(consume(cluster, "elastic")).containsExactlyInAnyOrderElementsOf(written);
    }

    @Test
    void theCommandLineWritesAndPrintsHeadersAndNullValues() {
        client.admin().createStream("typed", 1);
        client.admin().awaitActive("typed", TIMEOUT);
        millrace(
                "put",
                "typed",
                "one",
                "GONE",
                "--key",
                "k",
                "-H",
                "a=1=2",
                "--header",
                "b",
                "--null",
                "GONE",
                "--endpoint",
                cluster.endpoint());

        assertThat(consume(cluster, "typed")).containsExactly("6b|one|[a=1=2, b=null]", "6b|null|[a=1=2, b=null]");
        assertThat(millrace("get", TOPIC, "-o", "json", "--endpoint", cluster.endpoint()))
                .contains(
                        "\"headers\":[{\"name\":\"trace\",\"value\":\"a\"},{\"name\":\"trace\",\"value\":null}]",
                        "\"data\":null,\"keyBase64\":\"/wA=\"",
                        "2020-09-13T12:26:40Z");
    }

    @Test
    void aRestoredClusterHasTheTopicsTheirTimeIndexAndTheOffsetsOfGroups() throws Exception {
        TopicPartition orders = new TopicPartition("restored-orders", 1);
        var acl = AclRequests.binding("DENY User:* CREATE TOPIC forbidden+");
        try (Admin admin = cluster.kafka().admin(Map.of())) {
            NewTopic topic = new NewTopic(orders.topic(), 2, (short) 1).configs(Map.of("retention.ms", "-1"));
            admin.createTopics(List.of(topic)).all().get();
            admin.createAcls(List.of(acl)).all().get();
            admin.alterClientQuotas(List.of(
                            new ClientQuotaAlteration(
                                    new ClientQuotaEntity(Map.of("user", "reports")),
                                    List.of(new ClientQuotaAlteration.Op("producer_byte_rate", 7.0))),
                            new ClientQuotaAlteration(
                                    new ClientQuotaEntity(Map.of("client-id", "export")),
                                    List.of(new ClientQuotaAlteration.Op("consumer_byte_rate", 8.0)))))
                    .all()
                    .get();
        }
        send(cluster, orders, "processed");
        for (String protocol : GROUP_PROTOCOLS) {
            assertThat(consumeAndCommit(cluster, orders, protocol, 1)).containsExactly("processed");
        }
        send(cluster, orders, "waiting");

        Path backups = directory.resolve("backups");
        Path restored = directory.resolve("restored");
        Path config = Files.writeString(
                directory.resolve("restore.yaml"),
                String.join(
                        "\n",
                        "node.id: dev-1",
                        "node.zone: zone-1",
                        "cluster.name: dev",
                        "cluster.replication-factor: 1",
                        "cluster.controllers: [\"dev-1@" + cluster.endpoint() + ":"
                                + cluster.config(0).listen().raftPort() + "\"]",
                        "listen.grpc-port: " + cluster.config(0).listen().grpcPort(),
                        "listen.raft-port: " + cluster.config(0).listen().raftPort(),
                        "data.shared-disk: true",
                        "data.dir: " + restored.resolve("dev-1")));
        millrace("cluster", "backup", "--config", config.toString(), "--to", backups.toString());
        millrace("cluster", "restore", "--config", config.toString(), "--from", backups.toString());

        try (TestCluster second = TestCluster.builder(restored).start();
                Admin admin = second.kafka().admin(Map.of())) {
            TopicPartition partition = new TopicPartition(TOPIC, 0);
            assertThat(consume(second, TOPIC)).isEqualTo(WRITTEN);
            assertThat(admin.describeAcls(acl.toFilter()).values().get()).containsExactly(acl);
            assertThat(admin.describeClientQuotas(ClientQuotaFilter.all())
                            .entities()
                            .get()
                            .values())
                    .containsExactlyInAnyOrder(Map.of("producer_byte_rate", 7.0), Map.of("consumer_byte_rate", 8.0));
            assertThatThrownBy(() -> admin.createTopics(List.of(new NewTopic("forbidden", 1, (short) 1)))
                            .all()
                            .get())
                    .hasMessageContaining("explicit deny in an ACL");
            assertThat(admin.listOffsets(Map.of(partition, OffsetSpec.forTimestamp(TIME + 7)))
                            .partitionResult(partition)
                            .get()
                            .offset())
                    .isEqualTo(7);

            ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, orders.topic());
            Config configs =
                    admin.describeConfigs(List.of(resource)).all().get().get(resource);
            assertThat(configs.get("retention.ms").value()).isEqualTo("-1");
            assertThat(send(second, orders, "new")).as("after the gap").isGreaterThan(1L << 30);
            for (String protocol : GROUP_PROTOCOLS) {
                assertThat(consumeAndCommit(second, orders, protocol, 2)).containsExactly("waiting", "new");
            }
        }
    }

    /** Returns the offset of the record. */
    private static long send(TestCluster to, TopicPartition partition, String value) throws Exception {
        try (KafkaProducer<String, String> producer = to.kafka().producer(Map.of())) {
            return producer.send(new ProducerRecord<>(partition.topic(), partition.partition(), "k", value))
                    .get()
                    .offset();
        }
    }

    /** Joins the group that is named after its protocol, and reads at least that many records. */
    private static List<String> consumeAndCommit(
            TestCluster from, TopicPartition partition, String protocol, int count) {
        List<String> values = new ArrayList<>();
        try (KafkaConsumer<String, String> consumer = from.kafka()
                .consumer(Map.of("group.id", protocol, "group.protocol", protocol, "fetch.max.wait.ms", 50))) {
            consumer.subscribe(List.of(partition.topic()));
            Await.until("records for the group " + protocol, () -> {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
                return values.size() >= count;
            });
            consumer.commitSync();
        }
        return values;
    }

    private String millrace(String... arguments) {
        List<String> command = ProductJvm.command(ProductJvm.MAIN_CLASS);
        command.addAll(List.of(arguments));
        try (Program program = Program.start(directory.resolve(arguments[1] + ".log"), directory, command)) {
            assertThat(program.exitCode(TIMEOUT)).as(program.logTail()).isZero();
            return program.output();
        }
    }

    /** Reads all partitions to their ends, and checks that their offsets have no gaps. */
    private static List<String> consume(TestCluster from, String topic) {
        try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(
                Map.of("bootstrap.servers", from.bootstrap(), "auto.offset.reset", "earliest", "fetch.max.wait.ms", 50),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer())) {
            consumer.assign(consumer.partitionsFor(topic).stream()
                    .map(info -> new TopicPartition(topic, info.partition()))
                    .toList());
            Map<TopicPartition, Long> ends = consumer.endOffsets(consumer.assignment());
            Map<Integer, Long> counts = new HashMap<>();
            List<String> lines = new ArrayList<>();
            Await.until("the records of " + topic, () -> {
                for (var record : consumer.poll(Duration.ofMillis(100))) {
                    assertThat(record.offset() + 1).isEqualTo(counts.merge(record.partition(), 1L, Long::sum));
                    lines.add(line(
                            record.key(),
                            record.value(),
                            Stream.of(record.headers().toArray())
                                    .map(header -> new Header(header.key(), header.value()))
                                    .toList()));
                }
                return ends.entrySet().stream().allMatch(end -> consumer.position(end.getKey()) >= end.getValue());
            });
            return lines;
        }
    }

    private static List<String> perCodec(String... lines) {
        return CODECS.stream().flatMap(codec -> Stream.of(lines)).toList();
    }

    private static String line(byte[] key, byte[] value, List<Header> headers) {
        return (key == null ? "null" : HexFormat.of().formatHex(key)) + "|" + text(value) + "|" + headers;
    }

    private static String text(byte[] bytes) {
        return bytes == null ? "null" : new String(bytes, UTF_8);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }
}
