package io.millrace.kafka.net;

import io.millrace.common.auth.Callers;
import io.millrace.common.auth.RateUsage;
import io.millrace.common.auth.ScramMechanism;
import io.millrace.common.concurrent.Pressures;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.kafka.KafkaSettings;
import io.millrace.kafka.api.Backend;
import io.millrace.kafka.api.ByteBudget;
import io.millrace.kafka.api.Handlers;
import io.millrace.kafka.api.RequestContext;
import io.millrace.kafka.sasl.Authenticator;
import io.millrace.kafka.sasl.Peer;
import io.millrace.kafka.sasl.Session;
import io.millrace.proto.api.v1.Caller;
import io.millrace.testkit.SimulatedEnvironment;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.prometheus.client.CollectorRegistry;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;

/** Connections without sockets, with simulated time, one access key, and handlers that a test completes. */
final class TestPort implements Authenticator, AutoCloseable {

    static final int MAX_REQUEST_BYTES = 1 << 20;

    final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    final Pressures pressures = new Pressures(environment.time());
    final List<Started> started = new ArrayList<>();
    final Map<String, String> keys = new HashMap<>(Map.of("alice", "secret", "bob", "other"));
    final Shared shared;

    boolean anonymous = true;
    MetadataImage metadata = MetadataImage.EMPTY;
    RateUsage writeUsage = RateUsage.UNLIMITED;
    ClusterInfo cluster = new ClusterInfo("c", "", 1, FeatureLevels.KNOWN);

    private final List<EmbeddedChannel> channels = new ArrayList<>();

    record Started(RequestContext context, ApiMessage request, CompletableFuture<ApiMessage> response) {}

    TestPort() {
        Handlers handlers = new Handlers()
                .add(ApiKeys.PRODUCE, 3, 9, ProduceRequestData.class, this::start)
                .add(ApiKeys.FETCH, 4, 12, FetchRequestData.class, this::start)
                .add(ApiKeys.METADATA, 0, 12, MetadataRequestData.class, this::start)
                .add(ApiKeys.CREATE_PARTITIONS, 0, 3, CreatePartitionsRequestData.class, this::start)
                .add(ApiKeys.DESCRIBE_CLUSTER, 0, 1, DescribeClusterRequestData.class, this::start);
        KafkaSettings settings =
                new KafkaSettings("", Map.of(), Map.of(), MAX_REQUEST_BYTES, 2L * MAX_REQUEST_BYTES, 10, Map.of());
        Backend backend = new Backend(
                new NodeId("n1"),
                null,
                (caller, method, request) -> true,
                this::image,
                environment,
                new CollectorRegistry(),
                1,
                null);
        shared = new Shared(
                settings,
                backend,
                this,
                handlers,
                new ByteBudget(settings.memoryBytes()),
                new ByteBudget(0),
                pressures);
    }

    private MetadataImage image() {
        return MetadataDelta.next(metadata, 1, List.of(MetadataRecords.cluster(cluster)));
    }

    private CompletableFuture<ApiMessage> start(RequestContext context, ApiMessage request) {
        Started next = new Started(context, request, new CompletableFuture<>());
        started.add(next);
        return next.response();
    }

    EmbeddedChannel connect() {
        return connect(InetAddress.getLoopbackAddress());
    }

    EmbeddedChannel connect(InetAddress from) {
        EmbeddedChannel channel = new EmbeddedChannel();
        channels.add(channel);
        channel.freezeTime();
        channel.pipeline()
                .addLast(new Connection(shared, "default", channel, from))
                .fireChannelActive();
        return channel;
    }

    /** Closes the connections, and releases the responses that the test has not read. */
    @Override
    public void close() {
        channels.forEach(EmbeddedChannel::finishAndReleaseAll);
    }

    void pass(Duration time, EmbeddedChannel channel) {
        environment.runFor(time);
        channel.advanceTimeBy(time.toNanos(), TimeUnit.NANOSECONDS);
        channel.runPendingTasks();
    }

    static void send(EmbeddedChannel channel, byte[] bytes) {
        channel.writeInbound(Unpooled.wrappedBuffer(bytes));
        channel.runPendingTasks();
    }

    static byte[] frame(ApiMessage request, int version, int correlationId) {
        return frame(request, version, correlationId, "test");
    }

    static byte[] frame(ApiMessage request, int version, int correlationId, String clientId) {
        RequestHeader header =
                new RequestHeader(ApiKeys.forId(request.apiKey()), (short) version, clientId, correlationId);
        ByteBuffer body = RequestUtils.serialize(header.data(), header.headerVersion(), request, (short) version);
        return ByteBuffer.allocate(4 + body.remaining())
                .putInt(body.remaining())
                .put(body)
                .array();
    }

    /** Returns the next response, after checking its correlation ID. */
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"}) // The key determines the type.
    static <T extends ApiMessage> T receive(EmbeddedChannel channel, ApiKeys key, int version, int correlationId) {
        channel.runPendingTasks();
        ByteBuf bytes = channel.readOutbound();
        ByteBuffer body = ByteBuffer.wrap(ByteBufUtil.getBytes(bytes.skipBytes(4)));
        bytes.release();
        return (T) AbstractResponse.parseResponse(body, new RequestHeader(key, (short) version, "test", correlationId))
                .data();
    }

    @Override
    public Session withoutSasl(Peer peer) {
        if (!anonymous) {
            throw new MillraceException(ErrorCode.UNAUTHENTICATED, "credentials are required");
        }
        return new Session(() -> Callers.ANONYMOUS, Duration.ZERO);
    }

    @Override
    public Optional<String> secret(String accessKeyId) {
        return Optional.ofNullable(keys.get(accessKeyId));
    }

    @Override
    public Session ofKey(Peer peer, String accessKeyId) {
        return new Session(
                () -> {
                    if (!keys.containsKey(accessKeyId)) {
                        throw new MillraceException(ErrorCode.UNAUTHENTICATED, "the key was deleted");
                    }
                    return Caller.newBuilder()
                            .setPrincipal("user/" + accessKeyId)
                            .build();
                },
                Duration.ZERO);
    }

    @Override
    public Optional<Authenticator.Account> account(Peer peer, String user, ScramMechanism mechanism) {
        return Optional.empty();
    }

    @Override
    public byte[] decoySalt(String name, ScramMechanism mechanism) {
        return new byte[16];
    }

    @Override
    public CompletableFuture<Optional<Session>> ofPassword(Peer peer, String user, String password) {
        return CompletableFuture.completedFuture(Optional.empty());
    }

    @Override
    public boolean acceptsTokens() {
        return true;
    }

    @Override
    public Session ofToken(Peer peer, String token) {
        throw new MillraceException(ErrorCode.UNAUTHENTICATED, "no token is valid");
    }

    @Override
    public Duration failed(Peer peer, String mechanism) {
        return Duration.ZERO;
    }

    @Override
    public RateUsage writeUsage(Caller caller, String clientId) {
        return clientId.equals("unlimited") ? RateUsage.UNLIMITED : writeUsage;
    }
}
