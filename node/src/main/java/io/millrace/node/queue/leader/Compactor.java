package io.millrace.node.queue.leader;

import io.millrace.common.env.TimeSource;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.record.BlockHeader;
import io.millrace.node.queuestate.QueueView;
import io.millrace.node.queuestate.QueueView.KeptRecord;
import io.millrace.node.replica.state.Replacement;
import io.millrace.node.replica.state.StoredBlock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Frees the blocks of deleted messages that lie behind a standalone queue's oldest message, by replacing them with gaps.
 *
 * <p>A log file is deleted only when the shard has been rewritten from its start, so the blocks that are still needed are
 * copied as they are, which needs no key. A survey first finds how far that frees more than it copies.
 *
 * <p>A deleted message never returns, and the shard's end is read before the rows. A stale view can therefore only keep too
 * much, even on a leader that has been deposed. Thread-safe.
 */
final class Compactor {

    private static final Logger LOG = LoggerFactory.getLogger(Compactor.class);

    private static final Duration MIN_INTERVAL = Duration.ofSeconds(30);

    /** The pause after a survey grows with what it has read, so that surveys read 5 MB per second on average at most. */
    private static final long PAUSE_NANOS_PER_BYTE = 200;

    /** One task reads, and one log entry copies, about this much. */
    private static final int STEP_BYTES = 1 << 20;

    /** Reading a block costs at least as much as reading this many bytes. */
    private static final int MIN_BLOCK_COST = 1024;

    private static final int PAGE = 1000;

    private final QueueHost host;
    private final OwnShard shard;
    private final TimeSource time;
    private final Executor pool;

    // Guarded by this.
    private boolean running;
    private long nextNanos;
    private long surveyedHoles;

    private volatile boolean closed;

    Compactor(QueueHost host, TimeSource time, Executor pool) {
        this.host = host;
        this.time = time;
        this.pool = pool;
        shard = host.ownShard();
        nextNanos = time.monotonicNanos();
    }

    /** Starts a compaction if one is due and messages have been deleted since the last. */
    synchronized void run() {
        if (running || time.monotonicNanos() - nextNanos < 0) {
            return;
        }
        Optional<Survey> due = shard.bounds()
                .flatMap(bounds -> host.ask(view -> view.oldestKept()
                        .map(oldest -> new Survey(
                                bounds, oldest.sequence(), oldest.row().getOffset(), view.messages()))))
                .filter(survey -> survey.holes > 0 && survey.holes != surveyedHoles);
        if (due.isPresent()) {
            Survey survey = due.get();
            running = true;
            var unused = repeat(() -> CompletableFuture.completedFuture(survey.step()))
                    .thenCompose(surveyed -> repeat(new Pass(survey)::step))
                    .whenComplete((done, failure) -> ended(survey, failure == null ? "" : reason(failure)));
        }
    }

    void close() {
        closed = true;
    }

    private static String reason(Throwable failure) {
        return String.valueOf(GrpcErrors.unwrap(failure));
    }

    private synchronized void ended(Survey survey, String failure) {
        running = false;
        nextNanos = time.monotonicNanos() + MIN_INTERVAL.toNanos() + survey.cost * PAUSE_NANOS_PER_BYTE;
        if (failure.isEmpty()) {
            surveyedHoles = survey.holes;
        } else if (!closed) {
            LOG.info(
                    "Queue {}: the space of deleted messages will be freed later: {}",
                    host.definition().name(),
                    failure);
        }
    }

    /** Runs steps as separate tasks until one returns false, so that other queues get the threads in between. */
    private CompletableFuture<Void> repeat(Supplier<CompletableFuture<Boolean>> step) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        repeat(step, done);
        return done;
    }

    private void repeat(Supplier<CompletableFuture<Boolean>> step, CompletableFuture<Void> done) {
        var unused = CompletableFuture.completedFuture(step)
                .thenComposeAsync(Supplier::get, pool)
                .whenComplete((more, failure) -> {
                    if (failure != null) {
                        done.completeExceptionally(failure);
                    } else if (more && !closed) {
                        repeat(step, done);
                    } else {
                        done.complete(null);
                    }
                });
    }

    /** The records that the queue needs, in the order of their offsets. */
    private final class Kept {

        private final Deque<KeptRecord> page = new ArrayDeque<>();
        private long nextSequence;

        /** The number of messages that {@link #next} has passed, without those that have moved away. */
        private long passed;

        Kept(long firstSequence) {
            nextSequence = firstSequence;
        }

        /** Returns the first needed offset from one on, or {@link Long#MAX_VALUE} if there is none. */
        long next(long offset) {
            while (true) {
                if (page.isEmpty()) {
                    page.addAll(host.ask((QueueView view) -> view.kept(nextSequence, PAGE)));
                    if (page.isEmpty()) {
                        return Long.MAX_VALUE;
                    }
                    nextSequence = page.getLast().sequence() + 1;
                }
                if (page.getFirst().offset() >= offset) {
                    return page.getFirst().offset();
                }
                passed += page.removeFirst().moved() ? 0 : 1;
            }
        }
    }

    /** Finds the last offset up to which at least half of the bytes can be freed. */
    private final class Survey {

        private final OwnShard.Bounds bounds;
        private final long firstSequence;
        private final long start;
        private final Kept kept;

        /** The offsets behind the oldest needed record that have no message. */
        private final long holes;

        private long at;
        private long keptBytes;
        private long freedBytes;
        private long cost;
        private long worthwhileUntil;

        Survey(OwnShard.Bounds bounds, long firstSequence, long start, long messages) {
            this.bounds = bounds;
            this.firstSequence = firstSequence;
            this.start = start;
            kept = new Kept(firstSequence);
            holes = bounds.end() - start - messages;
            at = start;
        }

        /** It stops after the last hole, so it does not read a backlog that nobody has received. */
        boolean step() {
            for (long limit = cost + STEP_BYTES; cost < limit; ) {
                long needed = Math.min(kept.next(at), bounds.end());
                if (at >= bounds.end() || at - start - kept.passed >= holes) {
                    return false;
                }
                StoredBlock block = read(at);
                at = block.endOffset();
                if (needed < at) {
                    keptBytes += block.bytes().length;
                    continue;
                }
                freedBytes += block.header().bodyLength();
                if (freedBytes >= 2 * keptBytes + shard.minFreedBytes()) {
                    // The rest of this run of deleted messages need not be measured.
                    at = needed == bounds.end()
                            ? needed
                            : Math.max(at, read(needed).baseOffset());
                }
                if (freedBytes >= Math.max(keptBytes, shard.minFreedBytes())) {
                    worthwhileUntil = at;
                }
            }
            return true;
        }

        private StoredBlock read(long offset) {
            StoredBlock block = shard.block(offset);
            cost += Math.max(MIN_BLOCK_COST, block.bytes().length);
            return block;
        }
    }

    /** Rewrites the shard from its start, one log entry at a time. */
    private final class Pass {

        private final long end;
        private final Kept kept;
        private long generation;
        private long at;
        private long arrivalMillis;

        Pass(Survey survey) {
            end = survey.worthwhileUntil;
            generation = survey.bounds.generation();
            kept = new Kept(survey.firstSequence);
        }

        CompletableFuture<Boolean> step() {
            long first = shard.bounds().map(OwnShard.Bounds::first).orElse(end);
            if (Math.max(at, first) >= end) {
                return CompletableFuture.completedFuture(false);
            }
            if (at <= first) {
                at = first;
                arrivalMillis = shard.block(at).header().arrivalMillis();
            }
            List<StoredBlock> blocks = new ArrayList<>();
            for (long bytes = 0; at < end && bytes < STEP_BYTES; ) {
                long needed = kept.next(at);
                if (needed >= end) {
                    addGap(blocks, end);
                } else {
                    StoredBlock block = shard.block(needed);
                    addGap(blocks, block.baseOffset());
                    blocks.add(block);
                    bytes += block.bytes().length;
                    at = block.endOffset();
                    arrivalMillis = block.header().arrivalMillis();
                }
            }
            long uid = host.definition().ownShard().uid();
            return shard.replace(new Replacement(uid, generation++, blocks)).thenApply(replaced -> {
                if (!replaced) {
                    throw new IllegalStateException("the shard was modified concurrently");
                }
                return true;
            });
        }

        /** A gap takes the arrival time of the block before it, which keeps the times in order. */
        private void addGap(List<StoredBlock> blocks, long to) {
            while (at < to) {
                int span = (int) Math.min(to - at, Integer.MAX_VALUE);
                blocks.add(StoredBlock.verified(at, BlockHeader.gap(span, arrivalMillis)));
                at += span;
            }
        }
    }
}
