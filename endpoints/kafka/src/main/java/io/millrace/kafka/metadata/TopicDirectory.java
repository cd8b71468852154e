package io.millrace.kafka.metadata;

import io.millrace.common.concurrent.SharedCall;
import io.millrace.common.env.Timers;
import io.millrace.common.error.Blame;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.kafka.api.Listings;
import io.millrace.kafka.api.RequestContext;
import io.millrace.proto.api.v1.Brokers;
import io.millrace.proto.api.v1.DescribeTopicsRequest;
import io.millrace.proto.api.v1.DescribeTopicsResponse;
import io.millrace.proto.api.v1.TopicServiceGrpc;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds brokers and topics in this server's image. The leading controller is asked first for its version and the state of the replica
 * groups, so that a client sees every acknowledged change; waiting requests share that call. If no controller responds, the image alone
 * answers, because partitions need none (ADR 0086). A server that is cut off from the replicas' leaders too closes the connection, so that
 * the client asks another. Thread-safe.
 */
public final class TopicDirectory {

    private static final Logger LOG = LoggerFactory.getLogger(TopicDirectory.class);

    /** How long a request waits for the controllers if the local image can answer it. */
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** The same for a request that names a topic which the local image lacks. */
    private static final Duration MISSING_TIMEOUT = Duration.ofSeconds(5);

    /** After this long without a failure, an outage may have ended unnoticed. */
    private static final Duration OUTAGE_MEMORY = Duration.ofSeconds(5);

    private static final Duration RETRY_DELAY = Duration.ofMillis(100);

    /** A response with more partitions takes its turn among the listings. */
    private static final int FEW_PARTITIONS = 200;

    private static final DescribeTopicsRequest GROUPS =
            DescribeTopicsRequest.newBuilder().setWithReplicaGroups(true).build();

    private final Listings listings;
    private final SharedCall<ClusterState> latest = new SharedCall<>();
    private final AtomicBoolean probing = new AtomicBoolean();

    /** Whether the latest call found no leading controller. Requests then wait for no other. */
    private volatile boolean outage;

    /** When a call last failed. */
    private volatile long failedNanos;

    /** @param confirmed false if the description is from the local image, so that a missing topic may exist */
    record Found(DescribeTopicsResponse response, boolean confirmed) {}

    /** @param inImage whether the local image has reached the controller's version; false if a controller of 0.2.0 has not named it */
    private record ClusterState(DescribeTopicsResponse response, CompletableFuture<Boolean> inImage) {}

    public TopicDirectory(Listings listings) {
        this.listings = listings;
    }

    /** Returns the brokers. */
    public CompletableFuture<Brokers> brokers(RequestContext context) {
        return describe(context, TopicQuery.BROKERS)
                .thenApply(found -> found.response().getBrokers());
    }

    /** Returns the brokers, of which the controller is the one that most likely reaches the leading controller. */
    public CompletableFuture<Brokers> coordinators(RequestContext context) {
        return describe(context, TopicQuery.BROKERS)
                .thenApply(found -> found.confirmed()
                        ? found.response().getBrokers()
                        : new LocalTopics(context.backend()).withAnotherAsController());
    }

    /** Describes topics. The handler must check the caller's permission for each topic that it passes on. */
    CompletableFuture<Found> describe(RequestContext context, TopicQuery query) {
        boolean known = new LocalTopics(context.backend()).hasAll(query.request());
        long now = nanos(context);
        if (known
                && outage
                && now - failedNanos < OUTAGE_MEMORY.toNanos()
                && context.backend().node().reachesALeader()) {
            probe(context);
            return build(context, query, Optional.empty());
        }
        return attempt(context, query, now + (known ? TIMEOUT : MISSING_TIMEOUT).toNanos())
                .thenCompose(confirmed -> build(context, query, confirmed));
    }

    /** @param confirmed the controller's response, which has either the replica groups or the topics */
    private CompletableFuture<Found> build(
            RequestContext context, TopicQuery query, Optional<DescribeTopicsResponse> confirmed) {
        Supplier<Found> found = () -> new Found(
                confirmed
                        .filter(response -> !response.hasReplicaGroups())
                        .map(query::select)
                        .orElseGet(() -> new LocalTopics(context.backend()).describe(query, confirmed)),
                confirmed.isPresent());
        return new LocalTopics(context.backend()).exceeds(query, FEW_PARTITIONS)
                ? listings.inTurn(context, found)
                : CompletableFuture.supplyAsync(found, context.client().executor());
    }

    /** The result is empty if no controller responds in time. */
    private CompletableFuture<Optional<DescribeTopicsResponse>> attempt(
            RequestContext context, TopicQuery query, long deadline) {
        return ask(context, query, deadline)
                .thenApply(response -> {
                    outage = false;
                    return Optional.of(response);
                })
                .exceptionallyCompose(failure -> {
                    MillraceException error = GrpcErrors.fromStatus(failure);
                    boolean overdue = nanos(context) - deadline >= 0;
                    if (error.code().blame() == Blame.CALLER
                            || context.isCanceled()
                            || (overdue && !context.backend().node().reachesALeader())) {
                        // Clients would take an error response for an empty cluster.
                        context.client().close("the metadata is not available: " + error.getMessage());
                        return CompletableFuture.failedFuture(error);
                    }
                    if (!overdue) {
                        return context.delay(RETRY_DELAY).thenCompose(ignored -> attempt(context, query, deadline));
                    }
                    noteFailure(context);
                    return CompletableFuture.completedFuture(Optional.empty());
                });
    }

    private CompletableFuture<DescribeTopicsResponse> ask(RequestContext context, TopicQuery query, long deadline) {
        CompletableFuture<ClusterState> state =
                latest.ask(() -> clusterState(context)).copy();
        // The shared call may have to wait for an earlier one.
        Timers.Timer timer = context.backend()
                .environment()
                .timers()
                .after(
                        timeLeft(context, deadline),
                        () -> state.completeExceptionally(
                                new MillraceException(ErrorCode.TIMEOUT, "The leading controller has not responded.")));
        return state.whenComplete((known, failure) -> timer.cancel())
                .thenCompose(known -> query.equals(TopicQuery.BROKERS)
                        ? CompletableFuture.completedFuture(known.response())
                        : known.inImage().thenCompose(inImage -> {
                            context.requireOpen();
                            return inImage
                                    ? CompletableFuture.completedFuture(known.response())
                                    : call(context, query.request(), timeLeft(context, deadline));
                        }));
    }

    private static CompletableFuture<ClusterState> clusterState(RequestContext context) {
        return call(context, GROUPS, TIMEOUT)
                .thenApply(response -> new ClusterState(
                        response,
                        response.hasReplicaGroups()
                                ? context.backend()
                                        .node()
                                        .awaitImage(response.getReplicaGroups().getMetadataVersion())
                                : CompletableFuture.completedFuture(false)));
    }

    private static CompletableFuture<DescribeTopicsResponse> call(
            RequestContext context, DescribeTopicsRequest request, Duration timeout) {
        return context.asServer().call(TopicServiceGrpc.getDescribeTopicsMethod(), request, timeout);
    }

    private static Duration timeLeft(RequestContext context, long deadline) {
        return Duration.ofNanos(Math.max(deadline - nanos(context), RETRY_DELAY.toNanos()));
    }

    /** Finds out in the background whether the outage has ended. */
    private void probe(RequestContext context) {
        if (probing.compareAndSet(false, true)) {
            var unused = context.backend().node().refreshImage().thenAccept(confirmed -> {
                if (confirmed) {
                    outage = false;
                } else {
                    noteFailure(context);
                }
                probing.set(false);
            });
        }
    }

    private void noteFailure(RequestContext context) {
        failedNanos = nanos(context);
        if (!outage) {
            LOG.warn(
                    "No leading controller has responded in time, so Kafka clients get this server's own copy of the metadata.");
        }
        outage = true;
    }

    private static long nanos(RequestContext context) {
        return context.backend().environment().time().monotonicNanos();
    }
}
