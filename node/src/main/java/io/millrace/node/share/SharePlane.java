package io.millrace.node.share;

import io.millrace.common.concurrent.Coalesced;
import io.millrace.common.env.Timers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.Channels;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.job.JobFailures;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.node.cluster.MetadataFreshness;
import io.millrace.node.cluster.ShareCoordinator;
import io.millrace.node.job.JobKind;
import io.millrace.node.job.JobRunner;
import io.millrace.node.partition.Lookups;
import io.millrace.node.partition.PartitionApi;
import io.millrace.node.reader.ShardReader;
import io.millrace.node.serving.ServingContext;
import io.millrace.node.serving.WaitingCalls;
import io.millrace.proto.api.v1.ShareRecordsRequest;
import io.millrace.proto.api.v1.ShareRecordsResponse;
import io.millrace.proto.internal.v1.MeasureShardsRequest;
import io.millrace.proto.internal.v1.MeasureShardsResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Assembles what serves share groups on a node (ADR 0132). Thread-safe. */
public final class SharePlane implements AutoCloseable {
    /** A lock or delay ends at most this much too late. */
    private static final Duration TICK = Duration.ofMillis(200);

    private static final Duration SWEEP_INTERVAL = Duration.ofSeconds(30);
    private static final Duration STALL_INTERVAL = Duration.ofSeconds(1);
    private static final int MAX_SESSION_LENGTH = 512;

    private final ShareDefinitions definitions;
    private final ShareCall.Node node;
    private final ShareMeasures measures;
    private final ShareSweeper sweeper;
    private final Timers.Timer ticks;
    private volatile ReadDenials denials = ReadDenials.ALL;

    /**
     * Creates the parts.
     *
     * @param callbacks runs short tasks, and must not reject them
     * @param waiting limits the waiting calls; further ones are answered at once
     */
    public SharePlane(
            ServingContext context,
            MetadataFreshness freshness,
            ShareCoordinator coordinator,
            ShardReader reader,
            PartitionApi.Threads threads,
            Executor callbacks,
            WaitingCalls waiting) {
        LedShares shares = new LedShares(context.env().time(), reader, callbacks, threads.searches());
        definitions = new ShareDefinitions(coordinator, context.env().time());
        node = new ShareCall.Node(
                context,
                new Lookups(context, freshness, threads.wakeUps()),
                definitions,
                shares,
                reader,
                threads.wakeUps(),
                waiting);
        measures = new ShareMeasures(context.view(), shares, reader.positions());
        sweeper = new ShareSweeper(context.view(), freshness, definitions, shares);
        ticks = context.env().timers().every(TICK, new Coalesced(callbacks, shares::tick)::request);
    }

    /** Sets whose Denies keep records out of dead letters. Call it before the node leads a partition. */
    public void useDenials(ReadDenials denials) {
        this.denials = denials;
    }

    /** Starts the background jobs on a thread that they may block. */
    public void start(JobRunner jobs, Executor thread, Channels channels) {
        DeadLetters letters = new DeadLetters(
                node.context(),
                definitions,
                node.shares(),
                node.reader(),
                new DeadLetterTopics(node.context().view(), channels),
                (caller, stream) -> denials.isDenied(caller, stream),
                jobs.failures(JobKind.SHARES));
        jobs.repeat(JobKind.SHARES, thread, DeadLetters.IDLE_PAUSE, letters::step);
        jobs.every(JobKind.SHARES, thread, SWEEP_INTERVAL, sweeper::run);
        JobFailures<LedShare> stalls = jobs.failures(JobKind.SHARES);
        jobs.every(JobKind.SHARES, thread, STALL_INTERVAL, () -> node.shares().reportStalls(stalls));
    }

    /** Serves a call. Completing the future ends its wait. */
    public CompletableFuture<ShareRecordsResponse> serve(ShareRecordsRequest request) {
        if (!node.context().view().image().cluster().isLoaded()) {
            throw ClusterInfo.notLoaded();
        }
        if (request.getSession().isEmpty()
                || request.getSession().length() > MAX_SESSION_LENGTH
                || request.getCallNumber() <= 0) {
            throw new MillraceException(
                    ErrorCode.VALIDATION,
                    "The call needs a session of 1 to " + MAX_SESSION_LENGTH + " characters, and a positive number.");
        }
        CompletableFuture<ShareRecordsResponse> response = new CompletableFuture<>();
        CompletableFuture<ShareDefinition> group = definitions.get(request.getGroupName(), request.getRefresh());
        var unused = group.thenAcceptAsync(
                        found -> new ShareCall(node, request, found).run(response),
                        group.isDone() ? Runnable::run : node.wakeUps())
                .exceptionally(failure -> {
                    response.completeExceptionally(GrpcErrors.unwrap(failure));
                    return null;
                });
        return response;
    }

    /** Measures the lag of a share group. It reads from disk. */
    public CompletableFuture<MeasureShardsResponse> measure(MeasureShardsRequest request) {
        return measures.measure(request);
    }

    @Override
    public void close() {
        ticks.cancel();
        node.shares().all().forEach(LedShare::retire);
    }
}
