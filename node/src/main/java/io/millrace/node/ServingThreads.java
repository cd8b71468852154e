package io.millrace.node;

import io.millrace.common.concurrent.FairQueue;
import io.millrace.common.concurrent.Pressures;
import io.millrace.common.env.DaemonThreads;
import io.millrace.common.env.TimeSource;
import io.millrace.common.limits.Pressure;
import io.prometheus.client.CollectorRegistry;
import io.prometheus.client.Counter;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The threads of the data plane, and the queues in front of them.
 *
 * <p>Tasks that callers cause pass through a {@link BoundedExecutor}, which throws OVERLOADED when its queue is full; {@link
 * QueueLimits} describes the result for each kind. The node's own tasks are never rejected. Their number is fixed instead: each source
 * (a timer, a replica group, a subscribed shard) queues a constant number at a time, and a new source must do the same.
 */
final class ServingThreads implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ServingThreads.class);
    private static final int MIN = 2;
    private static final int MAX_ERASURE_STEPS = 16;

    /** A log takes 2,048 commands at a time, and must keep room for the writes. */
    private static final int TRIMS_IN_FLIGHT = 256;

    private static final long GRACE_SECONDS = 2;

    private final ExecutorService replies;
    private final ExecutorService push;
    private final ExecutorService catchUp;
    private final ExecutorService queues;
    private final ExecutorService background;
    private final ExecutorService audit;
    private final ExecutorService cleaner;
    private final ExecutorService frozen;
    private final ExecutorService shares;
    private final ExecutorService search;
    private final Pressures pressures;
    private final FairQueue searches;
    private final FairQueue trims;
    private final Counter overflows;
    private final BoundedExecutor responses;
    private final BoundedExecutor retries;
    private final BoundedExecutor readersAtTip;
    private final BoundedExecutor readersBehind;
    private final BoundedExecutor measurements;
    private final BoundedExecutor repairs;
    private final BoundedExecutor auditRequests;
    private final BoundedExecutor erasures;
    private final BoundedExecutor sweeps;
    private final BoundedExecutor frozenReads;

    ServingThreads(QueueLimits limits, TimeSource time, Pressures pressures, CollectorRegistry registry) {
        this.pressures = pressures;
        int size = Math.max(MIN, Runtime.getRuntime().availableProcessors() / 2);
        replies = Executors.newFixedThreadPool(size, DaemonThreads.numbered("millrace-reply-"));
        push = Executors.newFixedThreadPool(size, DaemonThreads.numbered("millrace-push-"));
        catchUp = Executors.newFixedThreadPool(size, DaemonThreads.numbered("millrace-catchup-"));
        queues = Executors.newFixedThreadPool(size, DaemonThreads.numbered("millrace-queue-"));
        background = Executors.newSingleThreadExecutor(DaemonThreads.numbered("millrace-background-"));
        audit = Executors.newSingleThreadExecutor(DaemonThreads.named("millrace-audit"));
        cleaner = Executors.newSingleThreadExecutor(DaemonThreads.named("millrace-cleaner"));
        frozen = Executors.newFixedThreadPool(size, DaemonThreads.numbered("millrace-frozen-"));
        shares = Executors.newSingleThreadExecutor(DaemonThreads.named("millrace-shares"));
        search = Executors.newFixedThreadPool(2 * size, DaemonThreads.numbered("millrace-search-"));
        searches = new FairQueue(
                new FairQueue.Size(
                        2 * size, limits.readers(), "Too many searches of this topic are waiting; try again."),
                tolerant(search),
                time,
                () -> pressures.note(Pressure.SEARCHES));
        trims = new FairQueue(
                new FairQueue.Size(
                        TRIMS_IN_FLIGHT, limits.retries(), "Too many deletions in this topic are waiting; try again."),
                tolerant(replies),
                time,
                () -> pressures.note(Pressure.RECORD_DELETIONS));
        overflows = Counter.build(
                        "millrace_queue_overflows_total", "Tasks submitted while a task queue of this node was full.")
                .labelNames("queue")
                .register(registry);
        responses = bounded("responses", limits.responses(), replies);
        retries = bounded("retries", limits.retries(), replies);
        readersAtTip = bounded("readers-at-tip", limits.readers(), push);
        readersBehind = bounded("readers-behind", limits.readers(), catchUp);
        measurements = bounded("measurements", limits.peerRequests(), catchUp);
        repairs = bounded("repairs", limits.repairs(), background);
        auditRequests = bounded("audit-requests", limits.peerRequests(), audit);
        erasures = bounded("erasures", MAX_ERASURE_STEPS, cleaner);
        sweeps = bounded("sweeps", limits.peerRequests(), cleaner);
        frozenReads = bounded("frozen-reads", limits.readers(), frozen);
    }

    private BoundedExecutor bounded(String name, int limit, ExecutorService pool) {
        Counter.Child count = overflows.labels(name);
        return new BoundedExecutor(name, limit, tolerant(pool), () -> {
            count.inc();
            pressures.note(Pressure.TASK_QUEUES);
        });
    }

    /** Responds to writes. A committed write cannot be rejected, so the calling thread responds if the queue is full. */
    Executor responses() {
        return task -> responses.executeOrRun(() -> run(task));
    }

    /** Retries puts whose shard closed or whose leader moved. Bounded. */
    Executor retries() {
        return retries;
    }

    /** Serves readers at the tip. Bounded. */
    Executor readersAtTip() {
        return readersAtTip;
    }

    /** Serves readers from disk, on separate threads so that they do not delay readers at the tip. Bounded. */
    Executor readersBehind() {
        return readersBehind;
    }

    /** Searches partitions, one stream after the other. A search may wait for a download, so readers do not share its threads. */
    FairQueue searches() {
        return searches;
    }

    /** Proposes the deletions of records that clients ask for, one stream after the other. */
    FairQueue trims() {
        return trims;
    }

    /** Digests and measures shards for other servers. Bounded. */
    Executor measurements() {
        return measurements;
    }

    /** Reads frozen shards for their new groups, on separate threads because searches by time wait for them. Bounded. */
    Executor frozenReads() {
        return frozenReads;
    }

    /** Replaces corrupt blocks that readers found. Bounded. */
    Executor repairs() {
        return repairs;
    }

    /** Serves audit requests on the audit thread. Bounded. */
    Executor auditRequests() {
        return auditRequests;
    }

    /** Runs the node's own tasks that wake readers. */
    Executor notifications() {
        return tolerant(push);
    }

    /** Serves queues. The number of their calls is bounded instead of their tasks. */
    Executor queues() {
        return tolerant(queues);
    }

    /** Runs the node's own retention task. */
    Executor retention() {
        return tolerant(background);
    }

    /** Runs the node's own tasks that compare and verify replicas. */
    Executor audit() {
        return tolerant(audit);
    }

    /** Runs the steps of the cleaner, which wait for the disk and the log. */
    Executor cleaner() {
        return tolerant(cleaner);
    }

    /** Runs the background jobs of share groups, which wait for other servers. */
    Executor shares() {
        return tolerant(shares);
    }

    /** Runs the steps of erasures on the cleaner's thread. Bounded. */
    Executor erasures() {
        return erasures;
    }

    /** Serves the cleaners of other partitions on the cleaner's thread. Bounded. */
    Executor sweeps() {
        return sweeps;
    }

    @Override
    public void close() {
        for (ExecutorService executor : new ExecutorService[] {
            replies, push, catchUp, queues, background, audit, cleaner, frozen, shares, search
        }) {
            executor.shutdown();
        }
        try {
            if (!replies.awaitTermination(GRACE_SECONDS, TimeUnit.SECONDS)) {
                LOG.debug("Responses were still in progress at shutdown");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        push.shutdownNow();
        catchUp.shutdownNow();
        queues.shutdownNow();
        background.shutdownNow();
        audit.shutdownNow();
        cleaner.shutdownNow();
        frozen.shutdownNow();
        shares.shutdownNow();
        search.shutdownNow();
    }

    /** Drops tasks after shutdown, when their calls have already been closed, and logs tasks that fail. */
    private static Executor tolerant(ExecutorService executor) {
        return task -> {
            if (!executor.isShutdown()) {
                try {
                    executor.execute(() -> run(task));
                } catch (java.util.concurrent.RejectedExecutionException closed) {
                    LOG.debug("A task was submitted after shutdown");
                }
            }
        };
    }

    private static void run(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException e) {
            LOG.error("A task of the data plane failed", e);
        }
    }
}
