package io.millrace.kafka.metadata;

import io.millrace.common.error.Blame;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.kafka.api.RequestContext;
import io.millrace.proto.api.v1.Brokers;
import io.millrace.proto.api.v1.DescribeTopicsRequest;
import io.millrace.proto.api.v1.DescribeTopicsResponse;
import io.millrace.proto.api.v1.TopicServiceGrpc;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds brokers and topics. The leading controller is asked first, so that a client sees every acknowledged change. If
 * none responds, this server's own image does, because partitions need no controller (ADR 0086). A server that is cut
 * off from the replicas' leaders too closes the connection, so that the client asks another. Thread-safe.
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

    private final AtomicBoolean probing = new AtomicBoolean();

    /** Whether the latest call found no leading controller. Requests then wait for no other. */
    private volatile boolean outage;

    /** When a call last failed. */
    private volatile long failedNanos;

    /** @param confirmed false if the description is from the local image, so that a missing topic may exist */
    record Found(DescribeTopicsResponse response, boolean confirmed) {}

    /** Returns the brokers. */
    public CompletableFuture<Brokers> brokers(RequestContext context) {
        return describe(context, DescribeTopicsRequest.getDefaultInstance())
                .thenApply(found -> found.response().getBrokers());
    }

    /** Returns the brokers, of which the controller is the one that most likely reaches the leading controller. */
    public CompletableFuture<Brokers> coordinators(RequestContext context) {
        return describe(context, DescribeTopicsRequest.getDefaultInstance())
                .thenApply(found -> found.confirmed()
                        ? found.response().getBrokers()
                        : new LocalTopics(context.backend()).withAnotherAsController());
    }

    /** Describes topics. The handler must check the caller's permission for each topic that it passes on. */
    CompletableFuture<Found> describe(RequestContext context, DescribeTopicsRequest query) {
        boolean known = new LocalTopics(context.backend()).hasAll(query);
        long now = nanos(context);
        if (known
                && outage
                && now - failedNanos < OUTAGE_MEMORY.toNanos()
                && context.backend().node().reachesALeader()) {
            probe(context);
            return CompletableFuture.completedFuture(local(context, query));
        }
        return attempt(context, query, now + (known ? TIMEOUT : MISSING_TIMEOUT).toNanos());
    }

    private CompletableFuture<Found> attempt(RequestContext context, DescribeTopicsRequest query, long deadline) {
        Duration timeout = Duration.ofNanos(Math.max(deadline - nanos(context), RETRY_DELAY.toNanos()));
        return context.call(TopicServiceGrpc.getDescribeTopicsMethod(), query, timeout)
                .thenApply(response -> {
                    outage = false;
                    return new Found(response, true);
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
                    return CompletableFuture.completedFuture(local(context, query));
                });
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

    private static Found local(RequestContext context, DescribeTopicsRequest query) {
        return new Found(new LocalTopics(context.backend()).describe(query), false);
    }

    private static long nanos(RequestContext context) {
        return context.backend().environment().time().monotonicNanos();
    }
}
