package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.millrace.client.ConsumerGroup;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.DeliveryFormat;
import io.millrace.client.FailurePolicy;
import io.millrace.client.GroupLag;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewDelivery;
import io.millrace.client.ObjectCompression;
import io.millrace.client.ObjectDestination;
import io.millrace.client.OutputRecord;
import io.millrace.client.QueueMessage;
import io.millrace.client.QueueSettings;
import io.millrace.client.ReceiveOptions;
import io.millrace.client.ShardProcessor;
import io.millrace.client.StartPosition;
import io.millrace.client.TransactionDescription;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.record.BlockHeader;
import io.millrace.proto.api.v1.GetRecordsRequest;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.SharedCluster;
import io.millrace.testkit.cluster.TestCluster;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.kinesis.KinesisClient;
import software.amazon.awssdk.services.kinesis.model.GetRecordsResponse;

/** Readers that know nothing of transactions get only committed records, and a processor commits its own output. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class CommittedRecordsIT {

    private static final String SHARD = "shardId-000000000000";
    private static final List<String> VALUES =
            IntStream.range(0, 10).mapToObj(number -> "v" + number).toList();

    @SharedCluster
    private static TestCluster cluster;

    private MillraceClient client;

    @BeforeAll
    void start() {

        client = MillraceClient.builder().endpoint(cluster.endpoint()).build();
    }

    @AfterAll
    void stop() {
        client.close();
    }

    @Test
    void everyReaderWaitsForAnOpenTransactionAndSkipsAbortedOnes() throws Exception {
        create("mixed");
        Path bucket = Files.createDirectories(cluster.delivered().resolve("archive"));
        client.queues().createOverStream("jobs", "mixed", StartPosition.trimHorizon(), QueueSettings.defaults());
        client.deliveries()
                .create(new NewDelivery(
                        "archive",
                        "mixed",
                        StartPosition.trimHorizon(),
                        DeliveryFormat.TEXT,
                        new ObjectDestination("archive", "", "errors/", ObjectCompression.NONE, Duration.ofSeconds(1)),
                        Map.of()));
        KafkaProducer<String, String> producer = cluster.kafka()
                .producer(Map.of("transactional.id", cluster.name("billing"), "transaction.timeout.ms", 600_000));
        String latest;
        try (KinesisClient kinesis = kinesis()) {
            producer.initTransactions();
            begin(producer, "aborted");
            producer.abortTransaction();
            begin(producer, "committed");
            producer.commitTransaction();
            begin(producer, "discarded");
            client.put("mixed", "key", bytes("behind"));

            assertThat(read("mixed")).containsExactly("committed");
            GetRecordsResponse page = kinesis.getRecords(r -> r.shardIterator(iterator(kinesis, "TRIM_HORIZON")));
            assertThat(page.records())
                    .map(record -> record.data().asUtf8String())
                    .containsExactly("committed");
            assertThat(page.millisBehindLatest()).isZero();
            latest = iterator(kinesis, "LATEST");
            Await.until(
                    "the delivery's lag names the transaction", () -> blockers().contains(cluster.name("billing")));
            TransactionDescription open = client.transactions().describe(cluster.name("billing"));
            assertThat(client.transactions().listUnfinished(Duration.ZERO))
                    .extracting(TransactionDescription::id)
                    .contains(cluster.name("billing"));

            client.transactions().abort(cluster.name("billing"), open.number());

            assertThat(kinesis.getRecords(r -> r.shardIterator(latest)).records())
                    .map(record -> record.data().asUtf8String())
                    .containsExactly("behind");
        } finally {
            producer.close(Duration.ZERO);
        }
        List<String> visible = List.of("committed", "behind");
        assertThat(read("mixed")).isEqualTo(visible);
        try (ReleasedSdk sdk = new ReleasedSdk(SdkReads.class)) {
            @SuppressWarnings("unchecked") // It is an SdkReads of another class loader.
            var reads = (BiFunction<String, String, List<List<String>>>) sdk.newProgram();
            assertThat(values(reads.apply(cluster.endpoint(), "mixed"))).isEqualTo(visible);
        }
        Set<String> received = new HashSet<>();
        Await.until("the queue's messages", () -> {
            client.queues().receive("jobs", ReceiveOptions.upTo(10)).stream()
                    .map(QueueMessage::body)
                    .forEach(body -> received.add(new String(body, StandardCharsets.UTF_8)));
            return received.containsAll(visible);
        });
        assertThat(received).hasSameElementsAs(visible);
        Await.until(
                "the delivery's objects",
                () -> client.groups().groupLag("delivery.archive").shards().stream()
                        .allMatch(shard -> shard.known() && shard.records() == 0));
        List<String> lines = new ArrayList<>();
        try (Stream<Path> files = Files.walk(bucket)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                lines.addAll(Files.readAllLines(file));
            }
        }
        assertThat(lines).containsExactlyInAnyOrderElementsOf(visible);
    }

    @Test
    void theWatermarkOfSqlDoesNotPassAnOpenTransaction() throws Exception {
        create("windowed");
        ManagedChannel channel = Grpc.newChannelBuilder(cluster.endpoint(), InsecureChannelCredentials.create())
                .build();
        try (var producer = cluster.kafka()
                        .producer(Map.of("transactional.id", cluster.name("slow"), "transaction.timeout.ms", 600_000));
                KinesisClient kinesis = kinesis()) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("windowed", "key", "late")).get();
            client.put("windowed", "key", bytes("behind"));
            String iterator = client.getShardIterator("windowed", SHARD, StartPosition.trimHorizon());
            long watermark = StreamServiceGrpc.newBlockingStub(channel)
                    .getRecords(GetRecordsRequest.newBuilder()
                            .setMaxBlockVersion(BlockHeader.SPARSE)
                            .setShardIterator(iterator)
                            .build())
                    .getCompleteBeforeMillis();
            producer.commitTransaction();

            var committed =
                    kinesis.getRecords(r -> r.shardIterator(iterator)).records().get(0);
            assertThat(watermark)
                    .isBetween(1L, committed.approximateArrivalTimestamp().toEpochMilli());
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void aProcessorThatFailsDuringAndAfterACommitWritesItsOutputOnce() {
        create("in", "out", "small");
        VALUES.forEach(value -> client.put("in", "key", bytes(value)));
        AtomicInteger calls = new AtomicInteger();
        AtomicInteger commits = new AtomicInteger();
        try (ConsumerGroup group = client.consumerGroup("copy").stream("in", StartPosition.trimHorizon())
                .onFailure(FailurePolicy.stop().withAttempts(10))
                .startBatches(() -> (records, checkpointer) -> {
                    int call = calls.incrementAndGet();
                    for (ConsumerRecord record : records) {
                        OutputRecord copy = OutputRecord.of("out", "key", record.data());
                        checkpointer.commit(
                                record,
                                call == 1
                                        ? List.of(copy, OutputRecord.of("small", "key", new byte[2 << 20]))
                                        : List.of(copy));
                        commits.incrementAndGet();
                        if (call == 2) {
                            throw new IllegalStateException("a failure after a commit");
                        }
                    }
                })) {
            Await.until("all commits of " + group, () -> commits.get() >= VALUES.size());
        }
        assertThat(read("out")).isEqualTo(VALUES);
        assertThat(read("small")).isEmpty();
    }

    @Test
    void aFormerHolderCannotCommitAndTheNextResumesAfterItsLastCommit() {
        create("source", "target");
        List<ShardProcessor.Checkpointer> checkpointers = new CopyOnWriteArrayList<>();
        for (String value : List.of("first", "second")) {
            client.put("source", "key", bytes(value));
            int before = checkpointers.size();
            try (ConsumerGroup group = client.consumerGroup("relay").stream("source", StartPosition.trimHorizon())
                    .manualCheckpoints()
                    .startBatches(() -> (records, checkpointer) -> {
                        checkpointer.commit(records.stream()
                                .map(record -> OutputRecord.of("target", "key", record.data()))
                                .toList());
                        checkpointers.add(checkpointer);
                    })) {
                Await.until("a commit of " + group, () -> checkpointers.size() > before);
            }
            // The first time, its producer is not fenced yet, so only the lease stops it.
            assertThatThrownBy(() ->
                            checkpointers.get(0).commit(List.of(OutputRecord.of("target", "key", bytes("zombie")))))
                    .isInstanceOfSatisfying(
                            MillraceException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.LEASE_LOST));
        }
        assertThat(read("target")).containsExactly("first", "second");
    }

    private void create(String... streams) {
        for (String stream : streams) {
            client.admin().createStream(stream, 1);
            client.admin().awaitActive(stream, Await.LIMIT);
        }
    }

    private static void begin(KafkaProducer<String, String> producer, String value) throws Exception {
        producer.beginTransaction();
        producer.send(new ProducerRecord<>("mixed", "key", value)).get();
    }

    private List<String> blockers() {
        return client.groups().listGroups().stream()
                .flatMap(group -> client.groups().groupLag(group.name()).shards().stream())
                .map(GroupLag.Shard::blockingTransaction)
                .flatMap(Optional::stream)
                .toList();
    }

    private List<String> read(String stream) {
        return values(new SdkReads().apply(cluster.endpoint(), stream));
    }

    /** Returns the values that polling and a subscription agree on. */
    private static List<String> values(List<List<String>> reads) {
        assertThat(reads.get(1)).isEqualTo(reads.get(0));
        return reads.get(0).stream()
                .map(line -> line.substring(line.indexOf(' ') + 1))
                .toList();
    }

    private static String iterator(KinesisClient kinesis, String type) {
        return kinesis.getShardIterator(
                        r -> r.streamName("mixed").shardId(SHARD).shardIteratorType(type))
                .shardIterator();
    }

    private KinesisClient kinesis() {
        return KinesisClient.builder()
                .endpointOverride(cluster.gateway(0))
                .region(Region.US_EAST_1)
                .credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create("any", "any")))
                .httpClientBuilder(UrlConnectionHttpClient.builder())
                .build();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
