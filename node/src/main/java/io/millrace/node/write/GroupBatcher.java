package io.millrace.node.write;

import io.millrace.common.clock.ClusterTime;
import io.millrace.common.concurrent.Pressures;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.limits.Pressure;
import io.millrace.common.log.CommandLog;
import io.millrace.common.log.Committed;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.node.metrics.TrafficMetrics;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.node.shard.AppendOutcome;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Batches the appends to one group that this node leads into log entries. An idle batcher submits immediately. While
 * entries are in flight, it collects appends for the next one, and {@link AppendQueue} determines how long small
 * appends wait. The thread {@code millrace-batcher-N} builds and proposes entries. Results arrive on the log's apply
 * thread, which frees the budget, and passes them to the reply executor unless they are few.
 */
final class GroupBatcher implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(GroupBatcher.class);

    /** Waking another thread costs as much as this many answers. More would keep the next entry from being applied. */
    private static final int MAX_INLINE_ANSWERS = 64;

    private final CommandLog<GroupResult> log;
    private final BatcherSettings settings;
    private final TimeSource time;
    private final Supplier<ClusterInfo> cluster;
    private final ShardCiphers ciphers;
    private final Executor replies;
    private final Supplier<MillraceException> notLeader;
    private final TrafficMetrics metrics;
    private final LongUnaryOperator streamOfShard;
    private final Pressures pressures;
    private final AppendQueue queue;
    private final PendingStamps stamps = new PendingStamps();
    private final TimeJumps.Watch watch = new TimeJumps.Watch();

    /**
     * Creates a batcher, whose work is done by {@link #run}.
     *
     * @param linger as in {@link AppendQueue}
     * @param notLeader supplies the error for lost leadership, which names the current leader
     * @param replies runs the appends' callbacks, with one task per entry; must not reject tasks
     */
    GroupBatcher(
            CommandLog<GroupResult> log,
            BatcherSettings settings,
            TimeSource time,
            Supplier<Duration> linger,
            Supplier<ClusterInfo> cluster,
            ShardCiphers ciphers,
            Executor replies,
            Supplier<MillraceException> notLeader,
            TrafficMetrics metrics,
            LongUnaryOperator streamOfShard,
            Pressures pressures) {
        this.streamOfShard = streamOfShard;
        this.pressures = pressures;
        this.log = log;
        this.settings = settings;
        this.time = time;
        this.cluster = cluster;
        this.ciphers = ciphers;
        this.replies = replies;
        this.notLeader = notLeader;
        this.metrics = metrics;
        this.queue = new AppendQueue(settings, time, linger);
    }

    /** Queues appends in order. Appends that exceed the budget are rejected immediately with OVERLOADED. */
    void append(List<? extends PendingAppend> appends) {
        int next = offer(appends);
        // A small append may fit where a large one did not, but it must not overtake it, so reject all remaining
        // appends.
        if (next < appends.size()) {
            MillraceException reason = queue.isClosed() ? notLeader.get() : overloaded();
            AppendOutcome failed = AppendOutcome.Refused.of(reason);
            appends.subList(next, appends.size())
                    .forEach(append -> append.callback().done(failed));
        }
    }

    /** Queues appends in order while the budget has room and the batcher is open, and returns how many it has queued. */
    int offer(List<? extends PendingAppend> appends) {
        if (appends.isEmpty()) {
            return 0;
        }
        // Only a Kafka request can have several streams, and it counts as one of its first.
        long stream = appends.getFirst() instanceof PendingAppend.OfStep step
                ? step.write().step().getQueueUid()
                : streamOfShard.applyAsLong(appends.getFirst().shardUid());
        int queued = queue.offer(appends, stream);
        // A stream that has the group to itself delays nobody, and a full budget is how it finds its speed.
        if (queued < appends.size() && !queue.isClosed() && queue.hasOthersThan(stream)) {
            pressures.note(Pressure.WRITE_BUDGET);
        }
        return queued;
    }

    /** Runs until the batcher is closed. Interrupting the thread closes it. */
    void run() {
        try {
            List<PendingAppend> appends = queue.take();
            while (!appends.isEmpty()) {
                // The entry must not claim newer metadata than its blocks are checked with.
                ClusterInfo known = cluster.get();
                submit(EntryDraft.of(appends, settings.blockBytes(), ciphers), known);
                appends = queue.take();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            close();
        }
    }

    /** Returns the bytes that are waiting or in flight. */
    long pendingBytes() {
        return queue.chargedBytes();
    }

    /**
     * Stops the batcher. Waiting appends are rejected, since they are definitely not in the log; those in flight still
     * get a response.
     */
    @Override
    public void close() {
        List<PendingAppend> rest = queue.close();
        if (!rest.isEmpty()) {
            AppendOutcome failed = AppendOutcome.Refused.of(notLeader.get());
            replies.execute(() -> rest.forEach(append -> append.callback().done(failed)));
        }
    }

    private void submit(EntryDraft entry, ClusterInfo known) {
        if (entry.hasRejections()) {
            replies.execute(entry::reject);
        }
        if (entry.isEmpty()) {
            queue.returned(entry.charged());
            return;
        }
        metrics.entry(entry.charged(), entry.appends());
        CompletableFuture<Committed<GroupResult>> applied;
        try {
            applied = propose(entry, known);
        } catch (RuntimeException e) {
            applied = CompletableFuture.failedFuture(e);
        }
        var unused = applied.whenComplete((committed, failure) -> {
            queue.returned(entry.charged());
            boolean isQuick = committed != null && entry.appends() <= MAX_INLINE_ANSWERS;
            Executor thread = isQuick ? Runnable::run : replies;
            thread.execute(() -> answer(entry, committed, failure));
        });
    }

    private CompletableFuture<Committed<GroupResult>> propose(EntryDraft entry, ClusterInfo known) {
        long stamp = stamps.begin(this::now);
        try {
            TimeJumps jumps = watch.next(stamp, time.clusterTime(), time.monotonicNanos());
            CompletableFuture<Committed<GroupResult>> applied =
                    log.propose(AppendCommandWriter.write(entry.blocks(), entry.steps(), stamp, known, jumps));
            var unused = applied.whenComplete((committed, failure) -> stamps.end(stamp));
            return applied;
        } catch (RuntimeException e) {
            stamps.end(stamp);
            throw e;
        }
    }

    /** Returns a time before which no further record of this batcher will arrive, or 0 if the time is not known. */
    long completeBeforeMillis() {
        return stamps.completeBefore(() -> {
            ClusterTime now = time.clusterTime();
            return now.isKnown() ? now.millis() : 0;
        });
    }

    /** Records stamped by a clock that may be wrong could expire too early, or never. */
    private long now() {
        ClusterTime now = time.clusterTime();
        if (!now.isKnown()) {
            throw new MillraceException(
                    ErrorCode.UNAVAILABLE,
                    "this server has just started and does not know the cluster's time yet; try again");
        }
        return now.millis();
    }

    private void answer(EntryDraft entry, @Nullable Committed<GroupResult> committed, @Nullable Throwable failure) {
        try {
            if (committed != null) {
                noteFullShards(committed.result());
                entry.complete(committed.result(), metrics);
            } else {
                entry.fail(AppendOutcome.Refused.of(translate(failure)));
            }
        } catch (RuntimeException e) {
            LOG.error("{}: the appends of a log entry could not be answered", log.group(), e);
        }
    }

    /** A shard is overloaded only when it has no room for another transaction. */
    private void noteFullShards(GroupResult result) {
        if (result instanceof GroupResult.Appended appended) {
            for (AppendOutcome outcome : appended.blocks()) {
                if (outcome instanceof AppendOutcome.Refused refused && refused.code() == ErrorCode.OVERLOADED) {
                    pressures.note(Pressure.OPEN_TRANSACTIONS);
                }
            }
        }
    }

    private MillraceException translate(@Nullable Throwable failure) {
        if (failure != null && GrpcErrors.unwrap(failure) instanceof MillraceException known) {
            return known.code().deniesLeadership() ? notLeader.get() : known;
        }
        // The log's contract specifies typed failures. After any other failure, the entry's outcome is unknown (INV-6).
        String text = "the log failed for an unknown reason";
        return failure == null
                ? new MillraceException(ErrorCode.OUTCOME_UNKNOWN, text)
                : new MillraceException(ErrorCode.OUTCOME_UNKNOWN, text, failure);
    }

    private MillraceException overloaded() {
        return new MillraceException(
                ErrorCode.OVERLOADED,
                log.group() + " has " + queue.chargedBytes() + " bytes waiting for its log; the limit is "
                        + settings.pendingBytes());
    }
}
