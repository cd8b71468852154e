package io.millrace.console;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.millrace.client.internal.admin.BootstrapServers;
import io.millrace.common.env.Environment;
import io.millrace.common.env.Timers;
import io.millrace.common.grpc.Channels;
import io.millrace.common.grpc.Reply;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.ClusterStatusRequest;
import io.millrace.proto.api.v1.ClusterStatusResponse;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliveryServiceGrpc;
import io.millrace.proto.api.v1.DescribeBrokersRequest;
import io.millrace.proto.api.v1.DescribeStreamLoadRequest;
import io.millrace.proto.api.v1.FunctionInfo;
import io.millrace.proto.api.v1.FunctionServiceGrpc;
import io.millrace.proto.api.v1.GroupLagRequest;
import io.millrace.proto.api.v1.GroupServiceGrpc;
import io.millrace.proto.api.v1.GroupSummary;
import io.millrace.proto.api.v1.ListDeliveriesRequest;
import io.millrace.proto.api.v1.ListDeliveriesResponse;
import io.millrace.proto.api.v1.ListFunctionsRequest;
import io.millrace.proto.api.v1.ListFunctionsResponse;
import io.millrace.proto.api.v1.ListGroupsRequest;
import io.millrace.proto.api.v1.ListGroupsResponse;
import io.millrace.proto.api.v1.ListStreamsRequest;
import io.millrace.proto.api.v1.ListStreamsResponse;
import io.millrace.proto.api.v1.StreamSummary;
import io.millrace.proto.api.v1.TopicServiceGrpc;
import io.millrace.proto.internal.v1.DescribeUsageRequest;
import io.millrace.proto.internal.v1.DescribeUsageResponse;
import io.millrace.proto.internal.v1.NodeServiceGrpc;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What pages say of the whole cluster. However many people look, it is asked once in some seconds; while nobody does, once a minute,
 * for the rates of the last hour. Thread-safe; may block.
 */
final class Samples implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Samples.class);
    private static final Duration FRESH = Duration.ofSeconds(3);
    /** Where it takes long to ask, it is done less often: at most a tenth of the time. */
    private static final int REST = 10;

    /** People notice that they wait. */
    private static final Duration NOTICED = Duration.ofMillis(300);

    private static final Duration POINT = Duration.ofMinutes(1);
    /** How often it is looked whether a minute is over; after the start the first picture comes so soon. */
    private static final Duration LOOK = Duration.ofSeconds(5);

    /** Streams and groups whose numbers are asked for; of further ones pages show the names. */
    private static final int MEASURED = 1000;

    private static final int PAGE = 1000;
    private static final int HOTTEST = 3;
    private static final long NODE_TIMEOUT_SECONDS = 2;

    private final Viewer server;
    private final Channels nodes;
    private final Usage usage;
    private final Environment environment;
    private final Executor executor;
    private final Timers.Timer points;
    /** Held by who asks the cluster. */
    private final Object asking = new Object();
    /** Held while the nodes are asked for their counters. */
    private final Lock counting = new ReentrantLock();

    // All guarded by this.

    private @Nullable Snapshot latest;
    private long tookNanos;
    /** The shorter of the last two durations, so that one slow sample, such as the first, does not freeze the pages. */
    private long usuallyTakesNanos;

    private boolean isRenewing;
    /** Somebody has changed something since the latest picture was begun. */
    private boolean isOutdated;

    /**
     * Begins to measure.
     *
     * @param server calls as a server of the cluster
     * @param executor for calls that nobody waits for
     */
    Samples(Viewer server, Channels nodes, Environment environment, Executor executor) {
        this.nodes = nodes;
        usage = new Usage(environment.time());
        this.server = server;
        this.environment = environment;
        this.executor = executor;
        points = environment.timers().every(LOOK, () -> renewAfter(POINT));
    }

    /** Some seconds old. Where the cluster takes long to answer, what is known comes at once, up to a minute old. */
    Snapshot latest() {
        Snapshot snapshot = snapshot();
        // Counters are cheap, so the charts stay current even where snapshots are rare.
        if (usage.age().compareTo(FRESH) >= 0) {
            count(snapshot.cluster());
        }
        return snapshot;
    }

    /** Samples the counters, unless another thread is doing so. */
    private void count(ClusterStatusResponse cluster) {
        if (counting.tryLock()) {
            try {
                usage.add(reports(cluster));
            } finally {
                counting.unlock();
            }
        }
    }

    private Snapshot snapshot() {
        Snapshot known;
        synchronized (this) {
            known = latest;
            if (known != null && !isOutdated && (isFresh(known) || isSlow())) {
                renewAfter(Duration.ZERO);
                return known;
            }
        }
        synchronized (asking) {
            Optional<Snapshot> made = madeMeanwhile();
            if (made.isPresent()) {
                return made.get();
            }
            return known != null && isSlow() ? keep(() -> listsWithNumbersOf(known)) : keep(this::measured);
        }
    }

    private synchronized Optional<Snapshot> madeMeanwhile() {
        return Optional.ofNullable(latest).filter(known -> !isOutdated && isFresh(known));
    }

    private synchronized boolean isFresh(Snapshot known) {
        return ageNanos(known) < Math.max(FRESH.toNanos(), REST * usuallyTakesNanos);
    }

    private synchronized boolean isSlow() {
        return tookNanos > NOTICED.toNanos();
    }

    private long ageNanos(Snapshot known) {
        return environment.time().monotonicNanos() - known.begunNanos();
    }

    /** Whether there will be newer ones in a moment. */
    synchronized boolean isRenewing() {
        return isRenewing;
    }

    /** Somebody has changed something, and wants to see it. */
    synchronized void outdate() {
        isOutdated = true;
    }

    /** Has the cluster asked while nobody waits, when the latest picture is that old and no longer fresh. */
    private synchronized void renewAfter(Duration age) {
        Snapshot known = latest;
        boolean isDue = known == null || (!isFresh(known) && ageNanos(known) >= age.toNanos());
        if (!isDue || isRenewing) {
            return;
        }
        isRenewing = true;
        try {
            executor.execute(this::renew);
        } catch (RejectedExecutionException e) {
            isRenewing = false;
        }
    }

    private void renew() {
        try {
            synchronized (asking) {
                var unused = keep(this::measured);
            }
        } catch (RuntimeException e) {
            LOG.debug("Cannot read the cluster's status", e);
        } finally {
            synchronized (this) {
                isRenewing = false;
            }
        }
    }

    private Snapshot keep(Supplier<Snapshot> asked) {
        synchronized (this) {
            isOutdated = false;
        }
        try {
            Snapshot made = asked.get();
            synchronized (this) {
                latest = made;
            }
            return made;
        } catch (RuntimeException e) {
            // Who looks next asks again, and hears why.
            outdate();
            throw e;
        }
    }

    /** Returns the sizes and traffic as of the latest snapshot. */
    Usage usage() {
        return usage;
    }

    @Override
    public void close() {
        points.cancel();
    }

    /** All of it. The coordinator of groups looks at each shard of each for this, one after the other. */
    private Snapshot measured() {
        long begunNanos = environment.time().monotonicNanos();
        List<StreamSummary> streams = streams();
        List<GroupSummary> groups = groups();
        ClusterStatusResponse cluster = cluster();
        count(cluster);
        Snapshot made = new Snapshot(
                begunNanos,
                cluster,
                streams,
                each(
                        AdminServiceGrpc.getDescribeStreamLoadMethod(),
                        streams.stream().map(StreamSummary::getStreamName).toList(),
                        name -> DescribeStreamLoadRequest.newBuilder()
                                .setStreamName(name)
                                .setLimit(HOTTEST)
                                .build(),
                        Function.identity()),
                groups,
                each(
                        GroupServiceGrpc.getGroupLagMethod(),
                        groups.stream().map(GroupSummary::getGroupName).toList(),
                        name -> GroupLagRequest.newBuilder().setGroupName(name).build(),
                        Snapshot.Lag::of),
                deliveries(),
                functions(),
                bootstrapServers());
        synchronized (this) {
            long took = ageNanos(made);
            usuallyTakesNanos = Math.min(tookNanos, took);
            tookNanos = took;
        }
        return made;
    }

    /** What there is now, with loads and lags as they were. */
    private Snapshot listsWithNumbersOf(Snapshot known) {
        return new Snapshot(
                known.begunNanos(),
                cluster(),
                streams(),
                known.loads(),
                groups(),
                known.lags(),
                deliveries(),
                functions(),
                known.bootstrapServers());
    }

    private Map<String, String> bootstrapServers() {
        return server.tryAll(
                        TopicServiceGrpc.getDescribeBrokersMethod(),
                        List.of(DescribeBrokersRequest.getDefaultInstance()),
                        BootstrapServers::of)
                .get(0)
                .orElse(Map.of());
    }

    /** A node that is down or does not respond has no report. */
    private Map<String, Optional<DescribeUsageResponse>> reports(ClusterStatusResponse cluster) {
        Map<String, CompletableFuture<Optional<DescribeUsageResponse>>> calls = new HashMap<>();
        cluster.getNodesList()
                .forEach(node -> calls.put(
                        node.getNodeId(),
                        node.getAlive()
                                ? report(node.getEndpoint())
                                : CompletableFuture.completedFuture(Optional.empty())));
        Map<String, Optional<DescribeUsageResponse>> reports = new HashMap<>();
        calls.forEach((node, call) -> reports.put(node, call.join()));
        return reports;
    }

    private CompletableFuture<Optional<DescribeUsageResponse>> report(String endpoint) {
        return Reply.<DescribeUsageResponse>to(reply -> NodeServiceGrpc.newStub(nodes.to(endpoint))
                        .withDeadlineAfter(NODE_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .describeUsage(DescribeUsageRequest.getDefaultInstance(), reply))
                .handle((report, failure) -> Optional.ofNullable(report));
    }

    private ClusterStatusResponse cluster() {
        return server.call(AdminServiceGrpc.getClusterStatusMethod(), ClusterStatusRequest.getDefaultInstance());
    }

    private <Q extends Message, A, R> Map<String, R> each(
            MethodDescriptor<Q, A> method, List<String> names, Function<String, Q> request, Function<A, R> result) {
        List<String> asked = names.subList(0, Math.min(names.size(), MEASURED));
        List<Optional<R>> answers =
                server.tryAll(method, asked.stream().map(request).toList(), result);
        Map<String, R> results = new LinkedHashMap<>();
        for (int i = 0; i < asked.size(); i++) {
            String name = asked.get(i);
            answers.get(i).ifPresent(answer -> results.put(name, answer));
        }
        return results;
    }

    private List<StreamSummary> streams() {
        return pages(
                (Optional<StreamSummary> last, Integer size) -> server.call(
                        AdminServiceGrpc.getListStreamsMethod(),
                        ListStreamsRequest.newBuilder()
                                .setLimit(size)
                                .setExclusiveStartStreamName(
                                        last.map(StreamSummary::getStreamName).orElse(""))
                                .build()),
                ListStreamsResponse::getStreamsList,
                ListStreamsResponse::getHasMoreStreams);
    }

    private List<GroupSummary> groups() {
        return pages(
                (Optional<GroupSummary> last, Integer size) -> server.call(
                        GroupServiceGrpc.getListGroupsMethod(),
                        ListGroupsRequest.newBuilder()
                                .setLimit(size)
                                .setExclusiveStartGroupName(
                                        last.map(GroupSummary::getGroupName).orElse(""))
                                .build()),
                ListGroupsResponse::getGroupsList,
                ListGroupsResponse::getHasMoreGroups);
    }

    private List<Delivery> deliveries() {
        return pages(
                (Optional<Delivery> last, Integer size) -> server.call(
                        DeliveryServiceGrpc.getListDeliveriesMethod(),
                        ListDeliveriesRequest.newBuilder()
                                .setLimit(size)
                                .setExclusiveStartName(
                                        last.map(Delivery::getName).orElse(""))
                                .build()),
                ListDeliveriesResponse::getDeliveriesList,
                ListDeliveriesResponse::getHasMore);
    }

    private List<FunctionInfo> functions() {
        return pages(
                (Optional<FunctionInfo> last, Integer size) -> server.call(
                        FunctionServiceGrpc.getListFunctionsMethod(),
                        ListFunctionsRequest.newBuilder()
                                .setAfterName(last.map(FunctionInfo::getName).orElse(""))
                                .build()),
                ListFunctionsResponse::getFunctionsList,
                ListFunctionsResponse::getMore);
    }

    private static <P, T> List<T> pages(
            BiFunction<Optional<T>, Integer, P> page, Function<P, List<T>> elements, Function<P, Boolean> hasMore) {
        List<T> all = new ArrayList<>();
        P next;
        do {
            next = page.apply(all.isEmpty() ? Optional.empty() : Optional.of(all.get(all.size() - 1)), PAGE);
            all.addAll(elements.apply(next));
        } while (hasMore.apply(next));
        return all;
    }
}
