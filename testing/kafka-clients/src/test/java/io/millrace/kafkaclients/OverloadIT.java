package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewMessage;
import io.millrace.client.QueueMessage;
import io.millrace.client.QueueSettings;
import io.millrace.client.ReaderOptions;
import io.millrace.client.ReceiveOptions;
import io.millrace.client.StartPosition;
import io.millrace.client.StreamReader;
import io.millrace.local.LocalCluster;
import io.millrace.local.LocalServer;
import io.millrace.proto.api.v1.GetRecordsRequest;
import io.millrace.proto.api.v1.GetShardIteratorRequest;
import io.millrace.proto.api.v1.PutRecordRequest;
import io.millrace.proto.api.v1.StartType;
import io.millrace.proto.api.v1.StartingPosition;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.proto.api.v1.WatchStreamMapRequest;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.ServerProcesses;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/**
 * Overloads three servers with the packaged heap. They may slow clients down or reject them, but must stay within the memory that the
 * chart gives such a heap, and serve normally afterward (INV-12). {@code -Doverload.percent=100} selects the full size.
 */
@EnabledOnOs(OS.LINUX)
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class OverloadIT {

    private static final int PERCENT = Integer.getInteger("overload.percent", 2);
    private static final long MAX_RESIDENT_KIB = 2L << 20;
    private static final int PARTITIONS = 10;
    private static final int BACKLOG_RECORDS = scaled(40_000);
    private static final Duration TIMEOUT = Duration.ofMinutes(10);
    private static final Duration POLL = Duration.ofSeconds(1);

    private static LocalCluster cluster;
    private static MillraceClient client;
    private static Admin admin;

    private interface Task {
        void run(int number) throws Exception;
    }

    @BeforeAll
    static void start() throws Exception {
        cluster = ServerProcesses.builder("overload")
                .profile("unlimited")
                .groups(3)
                .kafka()
                .jvmOptions("-XX:TieredStopAtLevel=1")
                .start();
        client = MillraceClient.builder()
                .endpoint(String.join(",", cluster.endpoints()))
                .build();
        admin = Admin.create(settings(Map.of()));
        fill("backlog", BACKLOG_RECORDS, 10_000);
    }

    @AfterAll
    static void stop() {
        admin.close(Duration.ZERO);
        client.close();
        cluster.close();
    }

    @AfterEach
    void serversStayWithinTheirMemoryAndServeAgain(TestInfo test) throws Exception {
        String name = test.getTestMethod().orElseThrow().getName();
        List<Long> peaks = new ArrayList<>();
        for (LocalServer server : cluster.servers()) {
            assertThat(server.isAlive()).withFailMessage(server::logTail).isTrue();
            peaks.add(peakResidentKib(server));
        }
        long start = System.nanoTime();
        fill(name, PARTITIONS, 10);
        try (KafkaConsumer<byte[], byte[]> consumer = consumer(name)) {
            consumer.subscribe(List.of(name));
            AtomicInteger read = new AtomicInteger();
            Await.until(
                    "a new group reads",
                    () -> read.addAndGet(consumer.poll(POLL).count()) == PARTITIONS);
            consumer.commitSync();
        }
        System.out.println(name + ": served again after " + (System.nanoTime() - start) / 1_000_000
                + " ms; peak resident KiB " + peaks);
        assertThat(peaks).allMatch(peak -> peak < MAX_RESIDENT_KIB);
    }

    @Test
    void thousandsOfClientsConnectAtOnceAndAskForTheirBacklog() throws Exception {
        fill("storm", PARTITIONS, 10);
        int clients = scaled(5_000);
        AtomicInteger served = new AtomicInteger();
        for (int round = 0; round < 2; round++) {
            CountDownLatch connected = new CountDownLatch(clients);
            together(clients, number -> {
                LocalServer server = cluster.server(number % 3);
                try (AutoCloseable connection =
                        number % 5 == 0 ? grpcClient(server, number, served) : kafkaClient(server, number, served)) {
                    connected.countDown();
                    assertThat(connected.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                            .as("all clients are connected, like %s", connection)
                            .isTrue();
                }
            });
        }
        System.out.println(served + " of " + 2 * clients + " clients were served at once");
        assertThat(served).hasPositiveValue();
    }

    private static AutoCloseable kafkaClient(LocalServer server, int number, AtomicInteger served) {
        RawClient raw = new RawClient(Integer.parseInt(server.kafkaEndpoint().replaceAll(".*:", "")));
        try {
            if (raw.send(Requests.metadata(false, "storm", "backlog"), 9).isPresent()
                    && raw.send(Requests.initProducerId(null), 2).isPresent()
                    && raw.send(
                                    Requests.produce(
                                            "storm", number % PARTITIONS, Requests.batch(Requests.record(1, "k", "v"))),
                                    9)
                            .isPresent()
                    && raw.send(Requests.fetch("backlog", number % PARTITIONS, 0), 11)
                            .isPresent()) {
                served.incrementAndGet();
            }
        } catch (AssertionError timedOut) {
            // A real client would try again.
        }
        return raw;
    }

    private static AutoCloseable grpcClient(LocalServer server, int number, AtomicInteger served) {
        ManagedChannel channel = Grpc.newChannelBuilder(server.endpoint(), InsecureChannelCredentials.create())
                .maxInboundMessageSize(16 << 20)
                .build();
        var streams = StreamServiceGrpc.newBlockingStub(channel).withDeadlineAfter(1, TimeUnit.MINUTES);
        try {
            streams.watchStreamMap(WatchStreamMapRequest.newBuilder()
                            .setStreamName("storm")
                            .build())
                    .next();
            var unused = streams.putRecord(PutRecordRequest.newBuilder()
                    .setStreamName("storm")
                    .setPartitionKey("k" + number)
                    .build());
            String iterator = streams.getShardIterator(GetShardIteratorRequest.newBuilder()
                            .setStreamName("backlog")
                            .setShardId("shardId-00000000000" + number / 5 % PARTITIONS)
                            .setStart(StartingPosition.newBuilder().setType(StartType.TRIM_HORIZON))
                            .build())
                    .getShardIterator();
            if (streams.getRecords(GetRecordsRequest.newBuilder()
                                    .setShardIterator(iterator)
                                    .setMaxBlockVersion(3)
                                    .build())
                            .getSerializedSize()
                    > 10_000) {
                served.incrementAndGet();
            }
        } catch (io.grpc.StatusRuntimeException rejected) {
            // A real client would try again.
        }
        return channel::shutdownNow;
    }

    @Test
    void hundredsOfConsumersCommitAfterEachRecord() throws Exception {
        int records = 100;
        fill("commits", records * PARTITIONS, 10);
        int consumers = scaled(300);
        together(consumers, number -> {
            TopicPartition partition = new TopicPartition("commits", number % PARTITIONS);
            try (KafkaConsumer<byte[], byte[]> consumer = consumer("committer-" + number / PARTITIONS)) {
                consumer.assign(List.of(partition));
                AtomicLong next = new AtomicLong();
                AtomicBoolean hasTimedOut = new AtomicBoolean();
                Await.until(
                        "all records are committed",
                        TIMEOUT,
                        () -> {
                            for (ConsumerRecord<byte[], byte[]> record : consumer.poll(POLL)) {
                                next.set(record.offset() + 1);
                                var offsets = Map.of(partition, new OffsetAndMetadata(next.get()));
                                if (number % 2 == 0 || next.get() == records) {
                                    consumer.commitSync(offsets);
                                } else {
                                    consumer.commitAsync(
                                            offsets,
                                            (sent, failure) -> hasTimedOut.compareAndSet(false, failure != null));
                                }
                            }
                            return next.get() == records;
                        },
                        next::toString);
                // A commit that the client has given up can still arrive after those of its next connection.
                assertThat(consumer.committed(Set.of(partition)).get(partition).offset())
                        .isBetween(hasTimedOut.get() ? 1L : records, (long) records);
            }
        });
    }

    @Test
    void fiftyConsumersCatchUpFromDisk() throws Exception {
        together(Math.max(2, scaled(50)), number -> {
            AtomicInteger read = new AtomicInteger();
            if (number % 2 == 0) {
                try (KafkaConsumer<byte[], byte[]> consumer = consumer("late-" + number)) {
                    consumer.subscribe(List.of("backlog"));
                    Await.until(
                            "a Kafka consumer has caught up",
                            TIMEOUT,
                            () -> read.addAndGet(consumer.poll(POLL).count()) == BACKLOG_RECORDS,
                            read::toString);
                }
            } else {
                ReaderOptions options = number % 4 == 1 ? ReaderOptions.subscribed() : ReaderOptions.polling();
                try (StreamReader reader = client.reader(
                        "backlog", options.from(StartPosition.trimHorizon()).withBufferBytes(8 << 20))) {
                    Await.until(
                            "a reader has caught up",
                            TIMEOUT,
                            () -> read.addAndGet(reader.poll(POLL).size()) == BACKLOG_RECORDS,
                            read::toString);
                }
            }
        });
    }

    @Test
    void aQueueServesABacklogOfMillions() throws Exception {
        int senders = 10;
        int batches = scaled(2_000);
        client.queues().create("jobs", QueueSettings.defaults());
        together(senders, number -> {
            for (int batch = 0; batch < batches; batch++) {
                assertThat(client.queues().send("jobs", Collections.nCopies(100, NewMessage.of("job"))))
                        .allMatch(result -> result.failure().isEmpty());
            }
        });
        assertThat(client.queues().stats("jobs").available()).isGreaterThanOrEqualTo(senders * batches * 100L);

        Set<String> received = ConcurrentHashMap.newKeySet();
        together(senders, number -> {
            for (int batch = 0; batch < batches / 20; batch++) {
                List<QueueMessage> messages = client.queues().receive("jobs", ReceiveOptions.upTo(100));
                messages.forEach(message -> received.add(message.messageId()));
                client.queues()
                        .delete(
                                "jobs",
                                messages.stream()
                                        .map(QueueMessage::receiptHandle)
                                        .toList());
            }
        });
        assertThat(received).hasSizeGreaterThan(senders * batches);
    }

    @Test
    void topicsAreCreatedAndDeletedInALoop() throws Exception {
        together(8, number -> {
            for (int round = 0; round < Math.max(1, scaled(40)); round++) {
                String topic = "loop-" + number;
                fill(topic, PARTITIONS, 10);
                admin.deleteTopics(List.of(topic)).all().get();
            }
        });
        Await.until(
                "the topics are gone",
                () -> client.admin().listStreams().stream()
                        .noneMatch(stream -> stream.toString().contains("loop-")));
    }

    private static int scaled(int full) {
        return (int) ((long) full * PERCENT / 100);
    }

    /** Runs tasks in threads of their own, which begin together. */
    private static void together(int count, Task task) throws InterruptedException, ExecutionException {
        ExecutorService threads = Executors.newFixedThreadPool(count);
        CountDownLatch ready = new CountDownLatch(count);
        try {
            for (Future<?> done : IntStream.range(0, count)
                    .mapToObj(number -> threads.submit(() -> {
                        ready.countDown();
                        ready.await();
                        task.run(number);
                        return number;
                    }))
                    .toList()) {
                done.get();
            }
        } finally {
            threads.shutdownNow();
        }
    }

    /** Creates a topic, and writes records to its partitions in turn. */
    private static void fill(String topic, int records, int bytes) throws InterruptedException, ExecutionException {
        admin.createTopics(List.of(new NewTopic(topic, PARTITIONS, (short) -1)))
                .all()
                .get();
        byte[] value = new byte[bytes];
        new Random(1).nextBytes(value);
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(
                settings(Map.of("batch.size", 200_000)), new ByteArraySerializer(), new ByteArraySerializer())) {
            for (Future<?> sent : IntStream.range(0, records)
                    .mapToObj(i -> producer.send(new ProducerRecord<>(topic, i % PARTITIONS, new byte[] {1}, value)))
                    .toList()) {
                sent.get();
            }
        }
    }

    private static KafkaConsumer<byte[], byte[]> consumer(String group) {
        return new KafkaConsumer<>(
                settings(Map.of("group.id", group, "auto.offset.reset", "earliest", "enable.auto.commit", false)),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer());
    }

    private static Map<String, Object> settings(Map<String, Object> more) {
        Map<String, Object> settings = new HashMap<>(more);
        settings.put(
                "bootstrap.servers",
                cluster.servers().stream().map(LocalServer::kafkaEndpoint).collect(Collectors.joining(",")));
        return settings;
    }

    private static long peakResidentKib(LocalServer server) throws IOException {
        return Files.readAllLines(Path.of("/proc", Long.toString(server.pid()), "status")).stream()
                .filter(line -> line.startsWith("VmHWM:"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                .findFirst()
                .orElseThrow();
    }
}
