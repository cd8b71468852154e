package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.millrace.client.ConsumerGroup;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.DeliveryFormat;
import io.millrace.client.GroupDescription;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewDelivery;
import io.millrace.client.ObjectCompression;
import io.millrace.client.ObjectDestination;
import io.millrace.client.QueueMessage;
import io.millrace.client.QueueSettings;
import io.millrace.client.ReaderOptions;
import io.millrace.client.ReceiveOptions;
import io.millrace.client.StartPosition;
import io.millrace.client.StreamReader;
import io.millrace.common.batch.BatchBuilder;
import io.millrace.common.batch.BatchCompression;
import io.millrace.common.batch.BatchRecord;
import io.millrace.common.batch.RecordHeaders;
import io.millrace.common.record.BatchBlocks;
import io.millrace.common.record.BlockHeader;
import io.millrace.common.record.SequenceNumber;
import io.millrace.common.record.UserRecord;
import io.millrace.node.reader.RunMessages;
import io.millrace.node.replica.state.Replacement;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.ListShardsRequest;
import io.millrace.proto.internal.v1.FetchBlocksRequest;
import io.millrace.proto.internal.v1.NodeServiceGrpc;
import io.millrace.proto.internal.v1.ProposeRequest;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.testkit.Await;
import io.millrace.testkit.Needs;
import io.millrace.testkit.NpmPackage;
import io.millrace.testkit.Program;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.kinesis.KinesisClient;
import software.amazon.awssdk.services.kinesis.model.GetRecordsResponse;

/**
 * The contract of the shard reader: every protocol sees the same records of a shard whose offsets are not dense, local,
 * unchanged or all visible, and its lag reaches zero. The shard has nine blocks of five records.
 *
 * <pre>
 * 0-4   not local          15-19  a gap                            35-39  unchanged
 * 5-9   not local, hidden  20-29  replaced by 21, 22, 27 and 29    40-44  a gap at the end
 * 10-14 unchanged          30-34  hidden
 * </pre>
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ShardReaderIT {

    private static final String STREAM = "irregular";
    private static final String SHARD = "shardId-000000000000";
    private static final TopicPartition PARTITION = new TopicPartition(STREAM, 0);
    private static final int END = 45;
    private static final List<Integer> VISIBLE =
            List.of(0, 1, 2, 3, 4, 10, 11, 12, 13, 14, 21, 22, 27, 29, 35, 36, 37, 38, 39);
    private static final List<String> VALUES =
            VISIBLE.stream().map(ShardReaderIT::value).toList();
    private static final List<String> AT_OFFSETS =
            VISIBLE.stream().map(offset -> offset + " " + value(offset)).toList();
    /** Hidden ranges hold aborted records, which an uncommitted read gets too. */
    private static final List<String> WITH_HIDDEN = IntStream.range(0, 40)
            .filter(offset -> VISIBLE.contains(offset) || offset < 10 || offset >= 30)
            .mapToObj(offset -> offset + " " + value(offset))
            .toList();

    private static final Path CLIENTS = Path.of("src/clients").toAbsolutePath();

    private final SlowRemoteBlocks remote = new SlowRemoteBlocks();
    private Path directory;
    private TestCluster cluster;
    private MillraceClient client;

    @BeforeAll
    void start(@TempDir Path temporary) throws Exception {
        directory = temporary;
        cluster = TestCluster.builder(directory.resolve("data"))
                .remoteBlocks(remote)
                .start();
        client = MillraceClient.builder().endpoint(cluster.endpoint()).build();
        try (Admin admin = cluster.kafka().admin(Map.of())) {
            admin.createTopics(List.of(new NewTopic(STREAM, 1, (short) 1)))
                    .all()
                    .get();
        }
        for (int base = 0; base < END; base += 5) {
            if (base == 5 || base == 30) {
                writeAborted(base);
                continue;
            }
            client.putRecords(
                    STREAM,
                    IntStream.range(base, base + 5)
                            .mapToObj(offset ->
                                    new UserRecord("key", null, value(offset).getBytes(StandardCharsets.UTF_8)))
                            .toList());
        }
        ManagedChannel channel = Grpc.newChannelBuilder(cluster.endpoint(), InsecureChannelCredentials.create())
                .build();
        try {
            rearrange(channel);
        } finally {
            channel.shutdownNow();
        }
    }

    private void writeAborted(int base) {
        try (KafkaProducer<String, String> producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", cluster.bootstrap(), "transactional.id", "aborting", "linger.ms", "60000"),
                new StringSerializer(),
                new StringSerializer())) {
            producer.initTransactions();
            producer.beginTransaction();
            IntStream.range(base, base + 5)
                    .forEach(offset -> producer.send(new ProducerRecord<>(STREAM, "key", value(offset))));
            producer.flush();
            producer.abortTransaction();
        }
        Await.until("the abort has reached the shard", () -> {
            try (Admin admin = cluster.kafka().admin(Map.of())) {
                return admin.listOffsets(
                                        Map.of(PARTITION, OffsetSpec.latest()),
                                        new ListOffsetsOptions(IsolationLevel.READ_COMMITTED))
                                .partitionResult(PARTITION)
                                .toCompletionStage()
                                .toCompletableFuture()
                                .join()
                                .offset()
                        == base + 5;
            }
        });
    }

    private void rearrange(ManagedChannel channel) {
        var shard = AdminServiceGrpc.newBlockingStub(channel)
                .listShards(ListShardsRequest.newBuilder().setStreamName(STREAM).build())
                .getShards(0);
        long uid = shard.getShardUid();
        var node = NodeServiceGrpc.newBlockingStub(channel);
        List<StoredBlock> blocks = RunMessages.run(node.fetchBlocks(FetchBlocksRequest.newBuilder()
                        .setGroup(shard.getGroup())
                        .setShardUid(uid)
                        .setMaxRecords(END)
                        .setMaxBytes(1 << 20)
                        .build()))
                .blocks();
        assertThat(blocks).hasSize(9);
        remote.store(blocks.subList(0, 2));

        long arrival = blocks.get(5).header().arrivalMillis();
        BatchBuilder survivors = new BatchBuilder(64, false);
        for (int offset : List.of(21, 22, 27, 29)) {
            survivors.add(
                    offset - 20,
                    new BatchRecord(
                            StandardCharsets.UTF_8.encode("key"),
                            StandardCharsets.UTF_8.encode(value(offset)),
                            RecordHeaders.NONE,
                            arrival));
        }
        StoredBlock sparse = StoredBlock.verified(20, BatchBlocks.of(survivors, BatchCompression.NONE, arrival));
        GroupCommand.Builder evict = GroupCommand.newBuilder();
        evict.getEvictShardsBuilder().addEvictionsBuilder().setShardUid(uid).setLocalOffset(10);
        for (GroupCommand command : List.of(
                new Replacement(uid, 0, List.of(gap(blocks.get(3)), sparse)).command(),
                new Replacement(uid, 1, List.of(gap(blocks.get(8)))).command(),
                evict.build())) {
            assertThat(node.propose(ProposeRequest.newBuilder()
                                    .setGroup(shard.getGroup())
                                    .setCommand(command.toByteString())
                                    .build())
                            .getErrorMessage())
                    .isEmpty();
        }
    }

    private static StoredBlock gap(StoredBlock block) {
        return StoredBlock.verified(
                block.baseOffset(),
                BlockHeader.gap(block.header().span(), block.header().arrivalMillis()));
    }

    private static String value(int offset) {
        return "{\"n\":" + offset + "}";
    }

    @AfterAll
    void stop() {
        client.close();
        cluster.close();
    }

    @Test
    void theSdkReadsThemAndMissesNothing() {
        assertThat(new SdkReads().apply(cluster.endpoint(), STREAM)).containsExactly(AT_OFFSETS, AT_OFFSETS);
        for (ReaderOptions options : List.of(ReaderOptions.polling(), ReaderOptions.subscribed())) {
            try (StreamReader reader = client.reader(
                    STREAM, options.from(StartPosition.trimHorizon()).untilTip())) {
                reader.forEach(record -> {});
                assertThat(reader.trimmedRecords()).isZero();
            }
        }
    }

    @Test
    void theReleasedSdkReadsThem() throws Exception {
        try (ReleasedSdk sdk = new ReleasedSdk(SdkReads.class)) {
            @SuppressWarnings("unchecked") // It is an SdkReads of another class loader.
            var reads = (BiFunction<String, String, List<List<String>>>) sdk.newProgram();

            assertThat(reads.apply(cluster.endpoint(), STREAM)).containsExactly(AT_OFFSETS, AT_OFFSETS);
        }
    }

    @Test
    void aConsumerGroupProcessesThem() {
        List<String> processed = new CopyOnWriteArrayList<>();
        try (ConsumerGroup group = client.consumerGroup("workers").stream(STREAM, StartPosition.trimHorizon())
                .start((ConsumerRecord record) -> processed.add(new String(record.data(), StandardCharsets.UTF_8)))) {
            Await.until("all records for " + group, () -> processed.size() >= VALUES.size());
            awaitNoLag("workers");
        }
        assertThat(processed).isEqualTo(VALUES);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3, 100})
    void aKinesisClientReadsThemWithinItsLimit(int limit) {
        List<String> read = new ArrayList<>();
        try (KinesisClient kinesis = KinesisClient.builder()
                .endpointOverride(cluster.gateway(0))
                .region(Region.US_EAST_1)
                .credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create("any", "any")))
                .httpClientBuilder(UrlConnectionHttpClient.builder())
                .build()) {
            String iterator = kinesis.getShardIterator(
                            r -> r.streamName(STREAM).shardId(SHARD).shardIteratorType("TRIM_HORIZON"))
                    .shardIterator();
            long behind = 1;
            for (int call = 0; behind > 0; call++) {
                String position = iterator;
                GetRecordsResponse page =
                        kinesis.getRecords(r -> r.shardIterator(position).limit(limit));
                assertThat(call).isLessThanOrEqualTo(VISIBLE.size());
                assertThat(page.records()).hasSizeBetween(read.size() < VISIBLE.size() ? 1 : 0, limit);
                page.records()
                        .forEach(record -> read.add(SequenceNumber.parse(record.sequenceNumber())
                                        .offset() + " " + record.data().asUtf8String()));
                iterator = page.nextShardIterator();
                behind = page.millisBehindLatest();
            }
        }
        assertThat(read).isEqualTo(AT_OFFSETS);
    }

    @ParameterizedTest
    @ValueSource(strings = {"read_uncommitted", "read_committed"})
    void aKafkaConsumerReadsThemAndReachesTheEnd(String isolation) {
        List<String> read = new ArrayList<>();
        try (KafkaConsumer<String, String> consumer = cluster.kafka()
                .consumer(Map.of("group.id", isolation, "isolation.level", isolation, "auto.offset.reset", "none"))) {
            consumer.assign(List.of(PARTITION));
            consumer.seek(PARTITION, 0);
            Await.until("the end offset", () -> {
                consumer.poll(Duration.ofMillis(100))
                        .forEach(record -> read.add(record.offset() + " " + record.value()));
                return consumer.position(PARTITION) == END;
            });
            consumer.commitSync();

            assertThat(consumer.offsetsForTimes(Map.of(PARTITION, 1L))
                            .get(PARTITION)
                            .offset())
                    .isZero();
        }
        assertThat(read).isEqualTo(isolation.equals("read_committed") ? AT_OFFSETS : WITH_HIDDEN);
        awaitNoLag(isolation);
    }

    @Test
    @Needs(Tool.KCAT)
    void librdkafkaReadsThemToTheEnd() {
        assertThat(run("kcat", "-b", cluster.bootstrap(), "-C", "-t", STREAM, "-eq", "-f", "%o %s\\n"))
                .isEqualTo(AT_OFFSETS);
    }

    @Test
    void aPartitionThatIsBeingDownloadedDoesNotDelayAnotherInTheSameFetch() throws Exception {
        TopicPartition hot = new TopicPartition("hot", 0);
        try (Admin admin = cluster.kafka().admin(Map.of())) {
            admin.createTopics(List.of(new NewTopic(hot.topic(), 1, (short) 1)))
                    .all()
                    .get();
        }
        CompletableFuture<Void> held = remote.hold();
        try (var producer = cluster.kafka().producer(Map.of());
                var consumer = cluster.kafka().consumer(Map.of())) {
            consumer.assign(List.of(PARTITION, hot));
            consumer.seek(PARTITION, 0);
            consumer.seek(hot, 0);
            for (int i = 0; i < 3; i++) {
                producer.send(new ProducerRecord<>(hot.topic(), "new")).get();
                Await.until(
                        "the new record",
                        () -> !consumer.poll(Duration.ofMillis(100))
                                .records(hot)
                                .isEmpty());
            }
            assertThat(consumer.position(PARTITION)).isZero();

            held.complete(null);
            Await.until(
                    "the old records",
                    () -> !consumer.poll(Duration.ofMillis(100))
                            .records(PARTITION)
                            .isEmpty());
        } finally {
            held.complete(null);
        }
    }

    @Test
    void aQueueWaitsForTheRemoteStorageAndDeliversThem() {
        client.queues().createOverStream("jobs", STREAM, StartPosition.trimHorizon(), QueueSettings.defaults());
        remote.setAvailable(false);
        try {
            int before = remote.failures();
            Await.until("reads that fail", () -> {
                assertThat(client.queues().receive("jobs", ReceiveOptions.upTo(10)))
                        .isEmpty();
                return remote.failures() > before + 2;
            });
        } finally {
            remote.setAvailable(true);
        }

        List<String> received = new ArrayList<>();
        Await.until("an empty queue", () -> {
            for (QueueMessage message : client.queues().receive("jobs", ReceiveOptions.upTo(10))) {
                received.add(new String(message.body(), StandardCharsets.UTF_8));
                client.queues().delete("jobs", List.of(message.receiptHandle()));
            }
            return client.queues().stats("jobs").available() == 0;
        });
        assertThat(received).containsExactlyInAnyOrderElementsOf(VALUES);
    }

    @Test
    void aDeliveryWritesThem() throws IOException {
        ObjectDestination bucket = new ObjectDestination(
                "archive",
                ObjectDestination.bucket("archive").keyTemplate(),
                "errors/",
                ObjectCompression.NONE,
                Duration.ofSeconds(1));
        Path place = Files.createDirectories(directory.resolve("data/delivered/archive"));
        String id = client.deliveries()
                .create(new NewDelivery(
                        "archive", STREAM, StartPosition.trimHorizon(), DeliveryFormat.JSON, bucket, Map.of()))
                .id();

        Await.until("the delivery's group", () -> deliveryGroup(id).isPresent());
        awaitNoLag(deliveryGroup(id).orElseThrow());

        List<String> lines = new ArrayList<>();
        try (Stream<Path> files = Files.walk(place)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                lines.addAll(Files.readAllLines(file));
            }
        }
        assertThat(lines).containsExactlyInAnyOrderElementsOf(VALUES);
    }

    private Optional<String> deliveryGroup(String id) {
        return client.groups().listGroups().stream()
                .map(GroupDescription::name)
                .filter(name -> name.contains("archive") || name.contains(id))
                .findFirst();
    }

    private void awaitNoLag(String group) {
        Await.until(
                "no lag of " + group,
                () -> {
                    var lag = client.groups().groupLag(group);
                    return !lag.shards().isEmpty()
                            && lag.shards().stream().allMatch(shard -> shard.known() && shard.records() == 0);
                },
                () -> client.groups().groupLag(group).toString());
    }

    private List<String> run(String... command) {
        try (Program program = Program.start(directory.resolve("client.log"), directory, List.of(command))) {
            assertThat(program.exitCode(Duration.ofSeconds(90)))
                    .as(program.logTail())
                    .isZero();

            return program.output()
                    .lines()
                    .filter(line -> line.matches("\\d+ .*"))
                    .toList();
        }
    }

    @Test
    @Needs(Tool.NODE)
    void kafkaJsReadsThemAndPassesTheLastGap() throws IOException {
        Path script = Files.copy(
                CLIENTS.resolve("kafkajs/read-to-end.cjs"),
                NpmPackage.install(CLIENTS.resolve("kafkajs")).resolve("read-to-end.cjs"),
                StandardCopyOption.REPLACE_EXISTING);

        assertThat(run("node", script.toAbsolutePath().toString(), cluster.bootstrap(), STREAM, String.valueOf(END)))
                .isEqualTo(AT_OFFSETS);
    }
}
