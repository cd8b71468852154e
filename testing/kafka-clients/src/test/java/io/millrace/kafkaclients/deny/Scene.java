package io.millrace.kafkaclients.deny;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grpc.MethodDescriptor;
import io.millrace.mirror.ClusterCalls;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.DeleteDeliveryRequest;
import io.millrace.proto.api.v1.DeliveryServiceGrpc;
import io.millrace.proto.api.v1.DescribeLayoutRequest;
import io.millrace.proto.api.v1.FunctionRequest;
import io.millrace.proto.api.v1.FunctionServiceGrpc;
import io.millrace.proto.api.v1.ListDeliveriesRequest;
import io.millrace.proto.api.v1.ListFunctionsRequest;
import io.millrace.proto.api.v1.MirrorStreamServiceGrpc;
import io.millrace.proto.api.v1.StartType;
import io.millrace.proto.api.v1.StartingPosition;
import io.millrace.proto.api.v1.StreamLayout;
import io.millrace.proto.api.v1.TagStreamRequest;
import io.millrace.testkit.Await;
import io.millrace.testkit.FileSearch;
import io.millrace.testkit.TestHandlers;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;

/** Protected streams whose records are a marker, their owner, and an intruder. For one thread. */
final class Scene implements AutoCloseable {
    static final String SHARD = "shardId-000000000000";
    static final StartingPosition OLDEST =
            StartingPosition.newBuilder().setType(StartType.TRIM_HORIZON).build();

    private static final AtomicInteger NUMBERS = new AtomicInteger();

    private final int number = NUMBERS.incrementAndGet();

    final String marker = "MARKER-" + number + "-END";

    /** The name of the first protected stream, with which the others begin. */
    final String secret = "payroll-" + number + "-";

    final TestCluster cluster;
    final Intruder intruder;
    final Random random;

    private final ClusterCalls owner;
    private final TestHandlers handlers;
    private final Map<String, StreamLayout> protectedStreams = new LinkedHashMap<>();
    private final Map<String, String> urls = new HashMap<>();

    Scene(TestCluster cluster, TestHandlers handlers, Deny deny, Random random) {
        this.cluster = cluster;
        this.handlers = handlers;
        this.random = random;
        owner = ClusterCalls.of(cluster.client());
        intruder = new Intruder(cluster, deny.user(cluster, name("intruder"), secret));
        protect("");
    }

    /** Returns a name that no other scene uses, and that no Deny matches. */
    String name(String name) {
        return name + "-" + number;
    }

    /** Makes a call as the owner. */
    <Q, A> A call(MethodDescriptor<Q, A> method, Q request) {
        return owner.call(method, request);
    }

    /** Creates a further protected stream. */
    void protect(String suffix) {
        String stream = secret + suffix;
        create(stream, Map.of("retention.ms", "172800000"));
        call(
                AdminServiceGrpc.getTagStreamMethod(),
                TagStreamRequest.newBuilder()
                        .setStreamName(stream)
                        .putTags(Deny.TAG, secret)
                        .build());
        write(stream);
        remember(stream);
    }

    void create(String topic, Map<String, String> configs) {
        cluster.client().topics().create(topic, 1, configs);
        cluster.client().admin().awaitActive(topic, Await.LIMIT);
    }

    void write(String stream) {
        cluster.client().put(stream, marker, marker.getBytes(UTF_8));
    }

    /** Takes the present settings of a protected stream for those that it must keep. */
    void remember(String stream) {
        protectedStreams.put(stream, describe(stream));
    }

    /** Returns a protected stream as its owner left it. The intruder may know all of this. */
    StreamLayout layout(String stream) {
        return Objects.requireNonNull(protectedStreams.get(stream));
    }

    StreamLayout describe(String stream) {
        return call(
                MirrorStreamServiceGrpc.getDescribeLayoutMethod(),
                DescribeLayoutRequest.newBuilder().setStreamName(stream).build());
    }

    /** Returns the URL of a handler whose calls the intruder sees. */
    String intrudersHandler() {
        return urls.computeIfAbsent(
                "loot",
                key -> handlers.serve(name(key) + "-", (event, attempt) -> {
                    TestHandlers.payloads(event).forEach(intruder::see);
                    return TestHandlers.Reply.OK;
                }));
    }

    String ownersHandler() {
        return urls.computeIfAbsent(
                "handler", key -> handlers.serve(name(key) + "-", (event, attempt) -> TestHandlers.Reply.OK));
    }

    /** Returns the name of a bucket that exists. The intruder sees the one called "loot". */
    String bucket(String name) {
        try {
            Files.createDirectories(cluster.delivered().resolve(name(name)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return name(name);
    }

    /** Returns whether the marker has reached the intruder. */
    boolean hasLeaked() {
        return intruder.hasSeen(marker)
                || !FileSearch.filesWith(cluster.delivered().resolve(bucket("loot")), marker)
                        .isEmpty();
    }

    /** A server has accepted a call that makes it copy records, so they will arrive. */
    void awaitLeak() {
        Await.until(
                "the marker reaches the intruder",
                () -> {
                    write(secret);
                    return hasLeaked();
                },
                intruder::lastRefusal);
    }

    /** Returns the protected streams that have lost their first record, or the settings that keep it. This undeletes streams. */
    List<String> harmed() {
        return protectedStreams.values().stream()
                .filter(stream -> !isIntact(stream))
                .map(StreamLayout::getStreamName)
                .toList();
    }

    private boolean isIntact(StreamLayout before) {
        String name = before.getStreamName();
        if (cluster.client().operations().deletedStreams().stream().anyMatch(it -> it.uid() == before.getStreamUid())) {
            if (name.equals(secret)) {
                return false;
            }
            name += "-back";
            cluster.client().operations().undeleteStream(before.getStreamName(), before.getStreamUid(), name);
        }
        Optional<StreamLayout> now = owner.find(
                MirrorStreamServiceGrpc.getDescribeLayoutMethod(),
                DescribeLayoutRequest.newBuilder().setStreamName(name).build());
        return now.filter(it -> it.getStreamUid() == before.getStreamUid()
                                && it.getOwner().equals(before.getOwner())
                                && it.getSettings().getRetentionMillis()
                                        == before.getSettings().getRetentionMillis()
                                && it.getSettings()
                                        .getConfigsMap()
                                        .equals(before.getSettings().getConfigsMap()))
                        .isPresent()
                && cluster.streams().texts(name).contains(marker);
    }

    /** Stops the deliveries and functions, which would slow down later scenes. */
    @Override
    public void close() {
        intruder.close();
        call(FunctionServiceGrpc.getListFunctionsMethod(), ListFunctionsRequest.getDefaultInstance())
                .getFunctionsList()
                .forEach(it -> owner.find(
                        FunctionServiceGrpc.getDeleteFunctionMethod(),
                        FunctionRequest.newBuilder().setName(it.getName()).build()));
        call(DeliveryServiceGrpc.getListDeliveriesMethod(), ListDeliveriesRequest.getDefaultInstance())
                .getDeliveriesList()
                .forEach(it -> owner.find(
                        DeliveryServiceGrpc.getDeleteDeliveryMethod(),
                        DeleteDeliveryRequest.newBuilder()
                                .setName(it.getName())
                                .setForce(true)
                                .build()));
    }
}
