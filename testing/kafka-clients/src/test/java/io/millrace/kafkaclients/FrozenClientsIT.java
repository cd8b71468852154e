package io.millrace.kafkaclients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.millrace.client.MillraceClient;
import io.millrace.client.ReaderOptions;
import io.millrace.client.StartPosition;
import io.millrace.client.StreamReader;
import io.millrace.common.limits.Pressure;
import io.millrace.local.LocalCluster;
import io.millrace.local.LocalServer;
import io.millrace.proto.api.v1.StartType;
import io.millrace.proto.api.v1.StartingPosition;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.proto.api.v1.SubscribeEvent;
import io.millrace.proto.api.v1.SubscribeRequest;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.Http;
import io.millrace.testkit.cluster.KafkaClients;
import io.millrace.testkit.cluster.KinesisRequests;
import io.millrace.testkit.cluster.ServerProcesses;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpRequest;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** On each port, clients that have stopped reading lose their calls, while another application reads large responses. */
class FrozenClientsIT {

    private static final String FROZEN = "frozen";
    private static final String ORDINARY = "ordinary";
    private static final String SHARD = "shardId-000000000000";
    private static final int RECORD_BYTES = 950_000;
    private static final int WINDOW_BYTES = 64 << 10;

    /** These are more than a socket holds. */
    private static final List<String> BACKLOG = keys(8);

    private static final List<String> RECORDS = keys(3);

    @TempDir
    static Path directory;

    private static LocalCluster cluster;
    private static LocalServer server;
    private static MillraceClient client;

    private final List<AutoCloseable> frozen = new ArrayList<>();
    private double endedBefore = ended();

    @BeforeAll
    static void start() {
        cluster = ServerProcesses.builder(directory)
                .servers(1)
                .profile("unlimited")
                .kafka()
                .setting("roles", "[controller, node, gateway]")
                .setting("gateway.authentication", "none")
                .setting("kafka.max-request-size", "2MiB")
                .setting("kafka.memory", "4MiB")
                .jvmOptions("-Xmx256m", "-XX:+ExitOnOutOfMemoryError")
                .start();
        server = cluster.server(0);
        client = MillraceClient.builder().endpoint(server.endpoint()).build();
        Map.of(FROZEN, BACKLOG, ORDINARY, RECORDS).forEach((stream, keys) -> {
            client.admin().createStream(stream, 1);
            client.admin().awaitActive(stream, Await.LIMIT);
            keys.forEach(key -> client.put(stream, key, new byte[RECORD_BYTES]));
        });
    }

    @AfterAll
    static void stop() {
        client.close();
        cluster.close();
    }

    @AfterEach
    void leave() throws Exception {
        for (AutoCloseable connection : frozen) {
            connection.close();
        }
        frozen.clear();
    }

    @Test
    void kinesisReadsSucceedWithoutRetriesBesideFrozenSubscribers() throws Exception {
        KinesisRequests kinesis = new KinesisRequests(URI.create(server.kinesisUrl()));
        frozen.add(kinesis.sdk());
        List<byte[]> requests = subscriptions(kinesis, FROZEN, 20);
        byte[] ordinary = subscriptions(kinesis, ORDINARY, 1).getFirst();
        int port = URI.create(server.kinesisUrl()).getPort();
        double waitsBefore = waits();
        for (byte[] request : requests) {
            freeze(port, request);
        }
        Await.until("subscriptions wait for memory", () -> waits() > waitsBefore);
        Socket subscriber = new Socket("127.0.0.1", port);
        frozen.add(subscriber);
        subscriber.setSoTimeout((int) Await.LIMIT.toMillis());
        subscriber.getOutputStream().write(ordinary);
        int encodedBytes = RECORDS.size() * RECORD_BYTES / 3 * 4;
        FutureTask<byte[]> events =
                new FutureTask<>(() -> subscriber.getInputStream().readNBytes(encodedBytes));
        Thread.startVirtualThread(events);

        readUntilFrozenClientsAreEnded(
                () -> kinesis.get(ORDINARY).stream()
                        .map(data -> data.length() + " bytes")
                        .toList(),
                RECORDS.stream().map(key -> RECORD_BYTES + " bytes").toList());
        assertThat(events.get().length).isEqualTo(encodedBytes);
    }

    /** Registers consumers, and returns an HTTP request for each that subscribes to the stream's shard. */
    private static List<byte[]> subscriptions(KinesisRequests kinesis, String stream, int count) {
        String arn = kinesis.sdk()
                .describeStreamSummary(it -> it.streamName(stream))
                .streamDescriptionSummary()
                .streamARN();
        return IntStream.range(0, count)
                .mapToObj(i -> kinesis.sdk()
                        .registerStreamConsumer(it -> it.streamARN(arn).consumerName("consumer-" + i))
                        .consumer()
                        .consumerARN())
                .map(consumer -> """
                        {"ConsumerARN":"%s","ShardId":"%s","StartingPosition":{"Type":"TRIM_HORIZON"}}""".formatted(consumer, SHARD))
                .map(body -> ("POST / HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/x-amz-json-1.1\r\n"
                                + "X-Amz-Target: Kinesis_20131202.SubscribeToShard\r\nContent-Length: "
                                + body.length() + "\r\n\r\n" + body)
                        .getBytes(UTF_8))
                .toList();
    }

    @Test
    void aKafkaConsumerReadsBesideFrozenOnes() throws IOException {
        FetchRequestData fetch = new FetchRequestData().setMaxBytes(50 << 20).setMinBytes(1);
        fetch.topics()
                .add(new FetchRequestData.FetchTopic()
                        .setTopic(FROZEN)
                        .setPartitions(List.of(new FetchRequestData.FetchPartition().setPartitionMaxBytes(50 << 20))));
        RequestHeader header = new RequestHeader(ApiKeys.FETCH, (short) 11, "frozen", 0);
        ByteBuffer request = RequestUtils.serialize(header.data(), header.headerVersion(), fetch, header.apiVersion());
        // Their responses fill the socket, and the next one stays in the server.
        ByteBuffer requests = ByteBuffer.allocate(10 * (Integer.BYTES + request.remaining()));
        while (requests.hasRemaining()) {
            requests.putInt(request.remaining()).put(request.duplicate());
        }
        for (int i = 0; i < 16; i++) {
            freeze(Integer.parseInt(server.kafkaEndpoint().replaceAll(".*:", "")), requests.array());
        }

        List<TopicPartition> partition = List.of(new TopicPartition(ORDINARY, 0));
        try (KafkaConsumer<String, String> consumer = new KafkaClients(server.kafkaEndpoint()).consumer(Map.of())) {
            consumer.assign(partition);
            readUntilFrozenClientsAreEnded(
                    () -> {
                        List<String> keys = new ArrayList<>();
                        consumer.seekToBeginning(partition);
                        Await.until("the consumer has all records", () -> {
                            consumer.poll(Duration.ofMillis(100)).forEach(record -> keys.add(record.key()));
                            return keys.size() >= RECORDS.size();
                        });
                        return keys;
                    },
                    RECORDS);
        }
    }

    @Test
    void grpcReadersGoOnBesideFrozenSubscribersAndOneThatWakesUpLosesNothing() throws Exception {
        Await.until("the subscribers of other tests are gone", () -> metric("millrace_subscribers") == 0);
        try (StreamReader asleep = client.reader(
                FROZEN,
                ReaderOptions.subscribed().from(StartPosition.trimHorizon()).withBufferBytes(1 << 20))) {
            Await.until("the sleeper has subscribed", () -> metric("millrace_subscribers") == 1);
            // The sleeper is in the way only once it holds a response, and the first frozen clients may get the memory
            // before it.
            for (int wave = 1; metric("millrace_subscribers") > 0; wave++) {
                assertThat(wave).as("the waves until the sleeper is ended too").isLessThanOrEqualTo(4);
                endedBefore = ended();
                freezeGrpcSubscribers();
                readUntilFrozenClientsAreEnded(() -> read(ReaderOptions.polling()), RECORDS);
                assertThat(read(ReaderOptions.subscribed())).isEqualTo(RECORDS);
                leave();
                Await.until("at most the sleeper is left", () -> metric("millrace_subscribers") <= 1);
            }

            List<String> keys = new ArrayList<>();
            poll(asleep, keys, BACKLOG.size());
            assertThat(keys).isEqualTo(BACKLOG);
        }
    }

    private void freezeGrpcSubscribers() {
        ManagedChannel channel = NettyChannelBuilder.forTarget(server.endpoint())
                .usePlaintext()
                .flowControlWindow(WINDOW_BYTES)
                .build();
        for (int i = 0; i < 150; i++) {
            ClientCall<SubscribeRequest, SubscribeEvent> call =
                    channel.newCall(StreamServiceGrpc.getSubscribeMethod(), CallOptions.DEFAULT);
            call.start(new ClientCall.Listener<>() {}, new Metadata());
            call.sendMessage(SubscribeRequest.newBuilder()
                    .setStreamName(FROZEN)
                    .setShardId(SHARD)
                    .setStart(StartingPosition.newBuilder().setType(StartType.TRIM_HORIZON))
                    .build());
            call.halfClose();
            frozen.add(() -> call.cancel("the test has ended", null));
        }
        frozen.add(channel::shutdownNow);
    }

    private void readUntilFrozenClientsAreEnded(Supplier<List<String>> read, List<String> expected) {
        Await.until("the server has ended frozen clients", () -> {
            boolean hasEnded = ended() > endedBefore;
            assertThat(read.get()).isEqualTo(expected);
            return hasEnded;
        });
        Await.until(
                "the status names the pressure",
                () -> client.admin()
                        .clusterStatus()
                        .imbalances()
                        .toString()
                        .contains(Pressure.TRANSFER_MEMORY.sentences()));
    }

    private static List<String> read(ReaderOptions options) {
        List<String> keys = new ArrayList<>();
        try (StreamReader reader = client.reader(ORDINARY, options.from(StartPosition.trimHorizon()))) {
            poll(reader, keys, RECORDS.size());
        }
        return keys;
    }

    private static void poll(StreamReader reader, List<String> keys, int count) {
        Await.until("the reader has " + count + " records", () -> {
            reader.poll(Duration.ofMillis(100)).forEach(record -> keys.add(record.partitionKey()));
            return keys.size() >= count;
        });
    }

    private void freeze(int port, byte[] request) throws IOException {
        Socket socket = new Socket();
        frozen.add(socket);
        socket.setReceiveBufferSize(WINDOW_BYTES);
        socket.connect(new InetSocketAddress("127.0.0.1", port));
        socket.getOutputStream().write(request);
    }

    private static double ended() {
        return metric("millrace_pressure_total{resource=\"transfer-memory\"");
    }

    private static double waits() {
        return metric("millrace_pressure_total{resource=\"port-memory\"");
    }

    private static double metric(String start) {
        return Http.send(HttpRequest.newBuilder(URI.create(server.adminUrl() + "/metrics")))
                .lines()
                .filter(line -> line.startsWith(start))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .sum();
    }

    private static List<String> keys(int count) {
        return IntStream.range(0, count).mapToObj(i -> "key-" + i).toList();
    }
}
