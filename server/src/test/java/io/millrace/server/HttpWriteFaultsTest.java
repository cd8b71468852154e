package io.millrace.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.millrace.common.auth.ConnectionQuota;
import io.millrace.common.collection.NumberedMap;
import io.millrace.common.concurrent.Pressures;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.hash.HashKey;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.ShardId;
import io.millrace.common.limits.Pressure;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.Partitioning;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamCapacity;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamMode;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.proto.api.v1.AppendBlocksRequest;
import io.millrace.proto.api.v1.AppendBlocksResponse;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.api.v1.PutRecordsRequest;
import io.millrace.proto.api.v1.PutRecordsResponse;
import io.millrace.proto.api.v1.RegistryServiceGrpc;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.proto.storage.v1.MirrorStreamState;
import io.millrace.registry.Authenticator;
import io.millrace.registry.RegistryPort;
import io.millrace.registry.WriteAccess;
import io.millrace.registry.WriteContext;
import io.millrace.server.grpc.InProcessEndpoint;
import io.millrace.testkit.Await;
import io.millrace.testkit.Stalls;
import io.millrace.testkit.TestPorts;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.pcollections.HashTreePMap;
import org.pcollections.TreePMap;

/** The registry's port in front of shards that respond when and how the test says. */
class HttpWriteFaultsTest {
    /** The MD5 hashes of these keys are in the first and the second shard. */
    private static final String TWO_SHARDS = """
            {"records": [{"key": "YQ==", "value": ""}, {"key": "Yg==", "value": ""}, {"key": "YQ==", "value": ""}]}""";

    private final List<Append> appends = new CopyOnWriteArrayList<>();
    private final SystemEnvironment environment = new SystemEnvironment();
    private final Pressures pressures = new Pressures(environment.time());
    private final List<AutoCloseable> opened = new ArrayList<>(List.of(environment));
    private final CollectorRegistry metrics = new CollectorRegistry();
    private final AtomicInteger connections = new AtomicInteger();
    private final AtomicInteger dryRuns = new AtomicInteger();
    private volatile MetadataImage image = image(StreamStatus.ACTIVE, 2);
    private final int port = TestPorts.row(1);

    private record Append(AppendBlocksRequest request, StreamObserver<AppendBlocksResponse> reply) {
        /** Gives each block an error code, or the empty string to store it. */
        void respond(String... codes) {
            assertThat(request.getBlocksList()).hasSameSizeAs(codes);
            AppendBlocksResponse.Builder response = AppendBlocksResponse.newBuilder();
            for (String code : codes) {
                response.addResultsBuilder().setErrorCode(code).setBaseOffset(7).setRetryAfterMillis(2100);
            }
            reply.onNext(response.build());
            reply.onCompleted();
        }
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable part : opened.reversed()) {
            part.close();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"SHARD_CLOSED", "WRONG_SHARD", "NOT_LEADER", "NO_LEADER", "UNAVAILABLE"})
    void onlyTheRejectedBlockIsSentAgain(String code) throws IOException {
        start(WriteAccess.ANONYMOUS);
        Socket writer = postList();

        append(0).respond(code, "");
        append(1).respond("");

        assertThat(append(1).request.getBlocks(0)).isEqualTo(append(0).request.getBlocks(0));
        assertThat(response(writer))
                .startsWith("HTTP/1.1 200")
                .containsSubsequence(":0,\"offset\":7", ":1,\"offset\":7", ":0,\"offset\":8");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            OUTCOME_UNKNOWN     | ''                  | 504 | stored: 1, not stored: 0, unknown: 2
            THROUGHPUT_EXCEEDED | TIMEOUT             | 504 | stored: 0, not stored: 2, unknown: 1
            ''                  | THROUGHPUT_EXCEEDED | 429 | stored: 2, not stored: 1, unknown: 0
            VALIDATION          | THROUGHPUT_EXCEEDED | 429 | retry-after: 3
            RESOURCE_IN_USE     | RESOURCE_IN_USE     | 409 | "outcome":"not_stored"
            ''                  | STORAGE_FULL        | 503 | "error_code":2
            """)
    void otherFailuresAreReportedAndNotRepeated(String first, String second, int status, String text)
            throws IOException {
        start(WriteAccess.ANONYMOUS);
        Socket writer = postList();

        append(0).respond(first, second);

        assertThat(response(writer)).startsWith("HTTP/1.1 " + status).contains(text);
        assertThat(appends).hasSize(1);
    }

    @Test
    void theRecordsOfABrokenCallMayBeStored() throws IOException {
        start(WriteAccess.ANONYMOUS);
        Socket writer = postList();

        append(0).reply.onError(GrpcErrors.toStatus(new MillraceException(ErrorCode.UNAVAILABLE, "stopping")));

        assertThat(response(writer)).startsWith("HTTP/1.1 504").contains("unknown: 3");
    }

    @Test
    void aClosingPortFinishesItsWritesAndBeginsNoOthers() throws Exception {
        RegistryPort registry = start(WriteAccess.ANONYMOUS);
        Socket writer = post("/topics/s", "begun");
        append(0);

        CompletableFuture<Void> closed = CompletableFuture.runAsync(registry::close, Thread::startVirtualThread);
        Await.until(
                "writes are rejected",
                () -> response(post("/topics/other", "x")).contains("is stopping"));
        append(0).respond("");

        assertThat(response(writer)).startsWith("HTTP/1.1 200");
        closed.get();
    }

    @Test
    void aWriteWaitsForAStreamThatIsBeingCreated() throws IOException {
        image = image(StreamStatus.CREATING, 2);
        start(WriteAccess.ANONYMOUS);
        Socket writer = post("/topics/s", "early");
        Await.until("the stream is looked up again", () -> dryRuns.get() > 1);

        image = image(StreamStatus.ACTIVE, 2);
        append(0).respond("");

        assertThat(response(writer)).startsWith("HTTP/1.1 200");
        assertThat(response(post("/topics/other", "x"))).startsWith("HTTP/1.1 404");
    }

    @Test
    void aTopicWithoutAStoredPlacementTakesAKeyOnlyWithItsPartition() throws IOException {
        image = image(StreamStatus.ACTIVE, 2, new TopicInfo(Partitioning.FIXED, true, Map.of()));
        start(WriteAccess.ANONYMOUS);

        assertThat(response(post("/topics/s?key=a", "x")))
                .startsWith("HTTP/1.1 422")
                .contains("finalized");
        post("/topics/s/partitions/1?key=a", "x");

        assertThat(append(0).request.getBlocks(0).getShardUid()).isEqualTo(11);
    }

    @Test
    void aCallHasAtMost500Blocks() throws IOException {
        image = image(StreamStatus.ACTIVE, 501);
        start(WriteAccess.ANONYMOUS);
        Socket writer = post(
                "/topics/s",
                IntStream.range(0, 8000)
                        .mapToObj(key -> "{\"key\":" + key + ",\"value\":1}")
                        .collect(Collectors.joining(",", "{\"records\":[", "]}")),
                "Content-Type: application/vnd.kafka.json.v2+json\r\n");

        append(1).respond("");
        append(0).respond(Collections.nCopies(500, "").toArray(String[]::new));

        assertThat(response(writer)).startsWith("HTTP/1.1 200");
    }

    @ParameterizedTest
    @ValueSource(strings = {"Content-Length: 9\r\n\r\nhalf", "Transfer-Encoding: chunked\r\n\r\n4\r\nhalf\r\n"})
    void aTruncatedBodyIsNotStored(String rest) throws IOException {
        start(WriteAccess.ANONYMOUS);
        Socket truncated = send("POST /topics/s HTTP/1.1\r\nHost: h\r\n" + rest);
        truncated.shutdownOutput();
        assertThat(response(truncated)).doesNotContain("200");

        post("/topics/s", "whole");

        assertThat(append(0).request.getBlocks(0).getBlock().toStringUtf8()).contains("whole");
        assertThat(appends).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({"1, 509", "1000000, 16"})
    void stalledWritesAreBoundedAndOtherRequestsGoOn(int bytes, int room) throws IOException {
        start(WriteAccess.ANONYMOUS);
        String body = "x".repeat(bytes);
        for (int i = 0; i < room; i++) {
            post("/topics/s", body);
            // A write reserves in two steps, so the number that fit depends on their order.
            if (bytes > 1 || i >= room - 10) {
                append(i);
            }
        }

        assertThat(response(post("/topics/s", body))).startsWith("HTTP/1.1 429");
        assertThat(connections).hasValue(room);
        assertThat(pressures.warnings()).containsExactly(Pressure.HTTP_WRITES.sentences());
        assertLookupsSucceed();
        assertThat(response(post("/topics/absent", body))).startsWith("HTTP/1.1 404");

        appends.forEach(append -> append.respond(""));
        Await.until("all is released", () -> metrics.getSampleValue("millrace_registry_write_bytes_in_flight") == 0);
        assertThat(connections).hasValue(0);
    }

    @Test
    void schemasAreListedOneByOneIfTheControllerKnowsNoOtherWay() throws IOException {
        start(WriteAccess.DISABLED);

        assertThat(response(send("GET /schemas HTTP/1.1\r\nHost: h\r\n\r\n")))
                .startsWith("HTTP/1.1 200")
                .endsWith("[]");
    }

    @Test
    void slowSendersTakeNoMemoryFromLookups() throws IOException {
        start(WriteAccess.DISABLED);
        String almost = "POST /topics/s HTTP/1.1\r\nHost: h\r\nContent-Length: 1040001\r\n\r\n" + "x".repeat(1_040_000);
        for (int i = 0; i < 64; i++) {
            send(almost);
        }

        Await.until("the memory for uploads is full", () -> {
            try {
                if (response(post("/topics/s", "x".repeat(600_000))).startsWith("HTTP/1.1 503")) {
                    return true;
                }
                // This request may have displaced a sender whose body was still arriving.
                send(almost);
                return false;
            } catch (UncheckedIOException reset) {
                return false;
            }
        });

        assertThat(requests("503")).isPositive();
        assertLookupsSucceed();
        assertThat(response(post("/topics/s", "x"))).startsWith("HTTP/1.1 403").contains("registry.writes");
    }

    @Test
    void anOversizedBodyIsExplainedAndCounted() throws IOException {
        start(WriteAccess.ANONYMOUS);
        String rest = " HTTP/1.1\r\nHost: h\r\nContent-Length: 4000000\r\n\r\nx";

        assertThat(response(send("POST /topics/s" + rest)))
                .startsWith("HTTP/1.1 413")
                .contains("{\"error_code\":413,\"message\":\"The body exceeds 3145728 bytes.");
        assertThat(response(send("POST /subjects/s" + rest))).startsWith("HTTP/1.1 413");
        assertThat(requests("413")).isEqualTo(1);
    }

    private Double requests(String status) {
        return metrics.getSampleValue(
                "millrace_registry_requests_total",
                new String[] {"operation", "status"},
                new String[] {"Produce", status});
    }

    private void assertLookupsSucceed() {
        assertThat(response(send("GET /subjects HTTP/1.1\r\nHost: h\r\n\r\n"))).startsWith("HTTP/1.1 200");
        assertThat(response(post("/subjects/a", "{\"schema\": \"" + "x".repeat(700_000) + "\"}")))
                .startsWith("HTTP/1.1 200");
    }

    private Append append(int index) {
        Await.until("call " + index + " has arrived", () -> appends.size() > index);
        return appends.get(index);
    }

    private Socket postList() {
        return post("/topics/s", TWO_SHARDS, "Content-Type: application/vnd.kafka.binary.v2+json\r\n");
    }

    private Socket post(String path, String body, String... headers) {
        return send("POST " + path + " HTTP/1.1\r\nHost: h\r\n" + String.join("", headers) + "Content-Length: "
                + body.length() + "\r\n\r\n" + body);
    }

    private Socket send(String request) {
        try {
            Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
            opened.add(socket);
            socket.setSoTimeout((int) Await.LIMIT.toMillis());
            socket.getOutputStream().write(request.getBytes(UTF_8));
            return socket;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String response(Socket socket) {
        try {
            InputStream in = socket.getInputStream();
            StringBuilder head = new StringBuilder();
            for (int next = in.read(); next >= 0; next = in.read()) {
                if (head.append((char) next).indexOf("\r\n\r\n") >= 0) {
                    String length = head.toString().replaceAll("(?s).*content-length: (\\d+).*", "$1");
                    return head + new String(in.readNBytes(Integer.parseInt(length)), UTF_8);
                }
            }
            return head.toString();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private RegistryPort start(WriteAccess access) throws IOException {
        var shards = new StreamServiceGrpc.StreamServiceImplBase() {
            @Override
            public void appendBlocks(AppendBlocksRequest request, StreamObserver<AppendBlocksResponse> reply) {
                appends.add(new Append(request, reply));
            }

            @Override
            public void putRecords(PutRecordsRequest request, StreamObserver<PutRecordsResponse> reply) {
                dryRuns.incrementAndGet();
                if (image.stream(request.getStreamName())
                        .filter(it -> it.status() == StreamStatus.ACTIVE)
                        .isEmpty()) {
                    reply.onError(
                            GrpcErrors.toStatus(new MillraceException(ErrorCode.RESOURCE_NOT_FOUND, "not found")));
                    return;
                }
                reply.onNext(PutRecordsResponse.getDefaultInstance());
                reply.onCompleted();
            }
        };
        InProcessEndpoint endpoint = new InProcessEndpoint(
                List.of(shards.bindService(), emptyRegistry()), List.of(), Runnable::run, new Stalls().watch());
        opened.add(endpoint);
        RegistryPort registry = new RegistryPort(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), port),
                Optional.empty(),
                Duration.ZERO,
                endpoint.channel(),
                new Anybody(),
                new WriteContext(access, () -> image, Counted::new),
                environment,
                pressures,
                metrics);
        opened.add(registry);
        return registry;
    }

    /** Gives every call of version 0.2 an empty response. */
    private static ServerServiceDefinition emptyRegistry() {
        ServerServiceDefinition.Builder service = ServerServiceDefinition.builder(RegistryServiceGrpc.SERVICE_NAME);
        RegistryServiceGrpc.getServiceDescriptor().getMethods().stream()
                .filter(method -> !method.equals(RegistryServiceGrpc.getListSchemaVersionsMethod()))
                .forEach(method -> addEmpty(service, method));
        return service.build();
    }

    private static <Q, A> void addEmpty(ServerServiceDefinition.Builder service, MethodDescriptor<Q, A> method) {
        service.addMethod(method, ServerCalls.asyncUnaryCall((request, reply) -> {
            reply.onNext(method.parseResponse(InputStream.nullInputStream()));
            reply.onCompleted();
        }));
    }

    private static MetadataImage image(StreamStatus status, int count) {
        return image(status, count, TopicInfo.NONE);
    }

    private static MetadataImage image(StreamStatus status, int count, TopicInfo topic) {
        NumberedMap.Edit<ShardInfo> shards = NumberedMap.<ShardInfo>empty().edit();
        TreePMap<HashKey, ShardId> open = TreePMap.empty();
        for (HashKeyRange range : HashKeyRange.even(count)) {
            ShardId id = new ShardId(open.size());
            shards.put(id.number(), new ShardInfo(10 + id.number(), id, range, new GroupId(1), 1, List.of(), 0, -1));
            open = open.plus(range.start(), id);
        }
        StreamInfo stream = new StreamInfo(
                1,
                "s",
                status,
                Duration.ofDays(1),
                0,
                1024,
                shards.apply(),
                open,
                count,
                TreePMap.empty(),
                HashTreePMap.empty(),
                StreamCapacity.in(StreamMode.PROVISIONED),
                StreamOptions.NONE,
                topic,
                NumberedMap.empty(),
                MirrorStreamState.getDefaultInstance(),
                List.of());
        return new MetadataImage(
                1,
                new ClusterInfo("c", "", 20, 10),
                TreePMap.singleton("s", stream),
                HashTreePMap.singleton(1L, "s"),
                TreePMap.empty(),
                TreePMap.empty());
    }

    private final class Counted implements ConnectionQuota {
        @Override
        public void admit(Caller caller) {
            connections.incrementAndGet();
        }

        @Override
        public void close() {
            connections.decrementAndGet();
        }
    }

    private static final class Anybody implements Authenticator {
        @Override
        public CompletableFuture<Caller> identify(Caller anonymous, Optional<String> authorization) {
            return CompletableFuture.completedFuture(anonymous);
        }

        @Override
        public Duration failed(Caller anonymous) {
            return Duration.ZERO;
        }
    }
}
