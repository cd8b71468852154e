package io.millrace.client.internal.group;

import io.millrace.client.ConsumerGroup.HeldShard;
import io.millrace.client.ReadRecord;
import io.millrace.client.internal.group.ShardCounters.Result;
import io.millrace.client.internal.lease.FencingToken;
import io.millrace.client.internal.lease.Lease;
import io.millrace.client.internal.lease.Position;
import io.millrace.client.internal.lease.WorkerEvent;
import io.millrace.client.internal.read.ShardFeed;
import io.millrace.common.error.MillraceException;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.proto.api.v1.FailedStep;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Processes one shard for a worker. It prefetches and deaggregates records, delivers them to the application in lanes
 * by partition key, and stops either gracefully or immediately. This class is thread-safe.
 *
 * <p>One lock guards all mutable state. The work is done by tasks on the thread pool. {@link #active} counts these
 * tasks, and the last one to finish checks whether the shard is finished. The application is never called with the lock
 * held. Neither are feeds, because they call this class while holding their own locks.
 *
 * <p>To restart after a failure, a shard releases its lease. The next lease brings the stored checkpoint and prepared
 * range, and fences whatever the old processor still does.
 */
final class ShardConsumer implements ShardFeed.Listener {

    private static final Logger LOG = LoggerFactory.getLogger(ShardConsumer.class);
    private static final Duration FEED_PAUSE = Duration.ofSeconds(1);
    private static final Duration DISTRIBUTION_PAUSE = Duration.ofMillis(50);
    private static final Duration GATE_PAUSE = Duration.ofMillis(50);

    /** About a minute of calls of {@link #checkServer}. */
    private static final int CHECKS_BEFORE_WARNING = 12;

    /** The processing state of the shard. */
    private enum State {
        /** Records are being delivered to the application. */
        RUNNING,
        /** Work in progress is being finished, after which the application may store a checkpoint. */
        DRAINING,
        /** The application has failed, and receives no more records under this lease. */
        STOPPED,
        /** Other workers may be processing the shard, so no more records are delivered. */
        ABORTED
    }

    private final Lease lease;
    private final ShardParts parts;
    private final ProcessorCalls processor;
    private final ShardCounters counters;
    private final FailureRule rule;
    private final CompletableFuture<Void> rested = new CompletableFuture<>();
    private final Object lock = new Object();
    // Guarded by the lock.
    private final ShardIntake intake;
    private final ShardLanes lanes;
    private final ShardHealth health;
    private State state = State.RUNNING;
    private int active;
    private int checksWithoutMemory;
    private boolean distributing;
    private boolean finishing;

    ShardConsumer(Lease lease, ShardParts parts) {
        this.lease = lease;
        this.parts = parts;
        this.counters = new ShardCounters(
                parts.metrics(), parts.group(), lease, parts.gate().now());
        this.processor = new ProcessorCalls(lease, parts, counters);
        this.rule = new FailureRule(parts.failures());
        this.intake = new ShardIntake(parts.budget(), lease.checkpoint());
        this.lanes = new ShardLanes(lease, parts);
        this.health = new ShardHealth(parts, intake, lanes, counters);
    }

    Lease lease() {
        return lease;
    }

    FencingToken token() {
        return lease.token();
    }

    ShardCounters counters() {
        return counters;
    }

    long heldBytes() {
        synchronized (lock) {
            return intake.heldBytes();
        }
    }

    /** Returns a future that completes when the application is no longer running for this shard. */
    CompletableFuture<Void> rested() {
        return rested;
    }

    /** Returns the position up to which the shard has been processed without gaps. */
    Optional<Position> processed() {
        synchronized (lock) {
            return lanes.processed();
        }
    }

    /** Returns what keeps the shard from making progress, if anything. */
    Optional<ShardFailure> problem() {
        synchronized (lock) {
            return health.failure().filter(ShardFailure::isReported);
        }
    }

    /** Returns the exception of a shard that has stopped or is being retried, unless it is merely unreadable. */
    Optional<Throwable> failure() {
        return problem().filter(it -> !it.isRead()).map(ShardFailure::cause);
    }

    /** See {@link ShardHealth#millisBehind}. */
    long millisBehind() {
        synchronized (lock) {
            return health.millisBehind();
        }
    }

    /** Returns the state of the shard as it is reported to the application. */
    HeldShard held() {
        return new HeldShard(lease.stream(), lease.shardId(), failure(), counters.processed(), millisBehind());
    }

    void checkServer() {
        feed().ifPresent(ShardFeed::checkServer);
        boolean warn;
        synchronized (lock) {
            checksWithoutMemory = intake.isWaitingForMemory() ? checksWithoutMemory + 1 : 0;
            warn = checksWithoutMemory == CHECKS_BEFORE_WARNING;
        }
        if (warn) {
            LOG.warn(
                    "Shard {}/{} is waiting for memory to decompress its records, because other shards have not"
                            + " processed theirs. Look for a blocked consumer in this process, or raise the heap size.",
                    lease.stream(),
                    lease.shardId());
        }
    }

    // ---- Commands from the worker

    /** Continues the failure of the shard's previous lease, until this one gets past it. */
    void inherit(ShardFailure earlier) {
        synchronized (lock) {
            health.inherit(earlier);
        }
    }

    /**
     * Starts processing the shard once the application has finished with its earlier lease. The wait counts as a task, so
     * this lease cannot finish before the earlier one, and a later lease need only wait for this one.
     */
    void start(CompletableFuture<Void> earlier) {
        parts.budget().enter();
        synchronized (lock) {
            active++;
        }
        var unused = earlier.thenRun(() -> parts.pool().execute(this::startProcessor));
    }

    private void startProcessor() {
        boolean aborted;
        synchronized (lock) {
            aborted = state == State.ABORTED;
        }
        if (aborted) {
            leave();
            return;
        }
        @Nullable Throwable thrown = processor.started();
        if (thrown == null) {
            // Queue this behind the start calls of shards assigned at the same time, because connecting takes
            // longer than those calls.
            parts.pool().execute(() -> {
                openFeed();
                leave();
            });
        } else {
            stop(FailedStep.STEP_START, List.of(), thrown);
            leave();
        }
    }

    /** Finishes the records that the application has started, and then notifies the worker. */
    void drain() {
        counters.drains(parts.gate().now());
        synchronized (lock) {
            if (state == State.RUNNING) {
                state = State.DRAINING;
                intake.cutOff();
                lanes.dropUnneeded();
            } else if (state == State.STOPPED) {
                state = State.DRAINING;
            }
            scheduleLanes();
            finishIfIdle();
        }
        closeFeed();
    }

    /** Notes that the group has taken the shard back. */
    void released() {
        counters.released(parts.gate().now());
    }

    /** Stops immediately. The application keeps the records that it has, but receives no more. */
    void abort() {
        synchronized (lock) {
            if (state != State.ABORTED) {
                state = State.ABORTED;
                intake.cutOff();
                lanes.clear();
                intake.releaseMemory();
                finishIfIdle();
            }
        }
        closeFeed();
    }

    /** Stops a shard that cannot be processed, until it restarts or the group takes it back. */
    private void stop(FailedStep step, List<LaneRecord> items, Throwable cause) {
        boolean restarts = rule.isRetried(cause);
        ShardFailure noted;
        Optional<Position> processed;
        synchronized (lock) {
            if (state != State.RUNNING && state != State.DRAINING) {
                return;
            }
            lanes.clear();
            intake.releaseMemory();
            noted = health.stopped(step, items, cause, restarts);
            if (state == State.DRAINING) {
                return; // the next holder retries the record
            }
            intake.cutOff();
            state = State.STOPPED;
            processed = lanes.processed();
        }
        closeFeed();
        parts.events().accept(new WorkerEvent.Stopped(token(), parts.storable(processed)));
        if (restarts) {
            parts.timers().after(rule.pauseBeforeRestart(noted.times()), this::restart);
        }
        report(noted, cause);
    }

    private void restart() {
        synchronized (lock) {
            if (state == State.STOPPED) {
                state = State.DRAINING;
                finishIfIdle();
            }
        }
    }

    /** Logs a failure. The application is told when it begins, and when it becomes final. */
    private void report(ShardFailure noted, Throwable cause) {
        String problem = noted.describe(lease);
        if (noted.isRetried() && noted.times() > 1) {
            LOG.warn("{} The latest failure is {}", problem, String.valueOf(cause));
            return;
        }
        LOG.error(noted.isRetried() ? "{}" : "{} To keep retrying instead, use FailurePolicy.retry().", problem, cause);
        try {
            parts.stopped().accept(held());
        } catch (RuntimeException | Error e) {
            LOG.warn("The callback for the failing shard {}/{} has failed too", lease.stream(), lease.shardId(), e);
        }
    }

    // ---- Reading

    private Optional<ShardFeed> feed() {
        synchronized (lock) {
            return intake.feed();
        }
    }

    private void closeFeed() {
        feed().ifPresent(ShardFeed::close);
    }

    /** Starts reading, or resumes after the last record that was distributed to the lanes. */
    private void openFeed() {
        Optional<Position> from;
        synchronized (lock) {
            if (!mayRead()) {
                return;
            }
            if (distributing) { // the new feed would bring that piece again
                parts.timers().after(DISTRIBUTION_PAUSE, this::openFeed);
                return;
            }
            from = intake.restart();
        }
        ShardFeed opened;
        try {
            opened = parts.feeds().open(lease, from, this);
        } catch (MillraceException notNow) { // the client or the worker is closing
            failed(notNow);
            return;
        }
        synchronized (lock) {
            if (!mayRead()) { // the shard stopped or ended while the feed was being opened
                return;
            }
            intake.feed(opened);
        }
        opened.start();
    }

    /** Returns false once the shard is released, lost or read to its end. The caller must hold the lock. */
    private boolean mayRead() {
        return state == State.RUNNING && !intake.hasEnded();
    }

    @Override
    public void received(ShardFeed.Piece piece) {
        if (piece.isEncrypted()) {
            parts.deadLetters().noteEncrypted(lease.stream());
        }
        synchronized (lock) {
            if (state == State.RUNNING) {
                intake.add(piece);
                distributeSoon();
            }
        }
    }

    @Override
    public boolean hasRoom() {
        synchronized (lock) {
            return intake.hasRoom();
        }
    }

    @Override
    public void ended() {
        synchronized (lock) {
            intake.end();
            finishIfIdle();
        }
    }

    @Override
    public void retrying(MillraceException cause) {
        synchronized (lock) {
            if (state == State.RUNNING) {
                health.unreadable(cause);
            }
        }
    }

    @Override
    public void failed(MillraceException cause) {
        synchronized (lock) {
            if (state != State.RUNNING) {
                return;
            }
        }
        retrying(cause);
        LOG.warn("Cannot read {}/{}, trying again: {}", lease.stream(), lease.shardId(), cause.getMessage());
        parts.timers().after(FEED_PAUSE, this::openFeed);
    }

    // ---- Deaggregating received pieces and distributing them to the lanes, one piece at a time

    /** Schedules distribution of the next piece if the lanes need more. The caller must hold the lock. */
    private void distributeSoon() {
        if (!distributing && lanes.wantMore() && intake.mayDecode(this::memoryGranted)) {
            distributing = true;
            active++;
            parts.pool().execute(this::distributeNext);
        }
    }

    /** Is called with the lock of the shard that has freed the memory, so it must not take this one's. */
    private void memoryGranted() {
        parts.pool().execute(() -> {
            synchronized (lock) {
                distributeSoon();
            }
        });
    }

    private void distributeNext() {
        ShardFeed.@Nullable Piece piece;
        synchronized (lock) {
            piece = intake.next();
        }
        Optional<ShardFeed> resumed = Optional.empty();
        try {
            if (piece != null) {
                resumed = distribute(piece, piece.records());
            }
        } catch (RuntimeException | Error e) { // a block is malformed or too large, or its codec cannot be loaded
            synchronized (lock) {
                intake.cut(); // if this was the last piece, nothing else shows that records are missing
            }
            stop(FailedStep.STEP_DECODE, List.of(), e);
        }
        synchronized (lock) {
            distributing = false;
            distributeSoon();
        }
        resumed.ifPresent(ShardFeed::resume);
        leave();
    }

    private Optional<ShardFeed> distribute(ShardFeed.Piece piece, List<ReadRecord> records) {
        counters.trimmed(feed().map(ShardFeed::trimmed).orElse(0L));
        Optional<HashKeyRange> range = parts.feeds().range(lease);
        synchronized (lock) {
            if (state != State.RUNNING) {
                intake.cut();
                return Optional.empty();
            }
            long foreign = lanes.foreign();
            long bytes = lanes.distribute(records, range);
            counters.foreign(lanes.foreign() - foreign);
            if (!records.isEmpty()) {
                intake.distributed(
                        Position.after(records.get(records.size() - 1).sequenceNumber()));
            }
            scheduleLanes();
            return intake.decoded(piece, bytes);
        }
    }

    // ---- Delivering records to the application, sequentially within each lane

    /** Schedules every lane that has work. The caller must hold the lock. */
    private void scheduleLanes() {
        lanes.forEach(this::schedule);
    }

    private void schedule(KeyLane lane) {
        if (!lane.running && !lane.pausing && lanes.mayStart(lane)) {
            lane.running = true;
            active++;
            parts.pool().execute(() -> work(lane));
        }
    }

    private void work(KeyLane lane) {
        List<LaneRecord> items;
        synchronized (lock) {
            items = take(lane);
        }
        if (!items.isEmpty()) {
            try {
                @Nullable Throwable thrown = processor.process(items);
                if (thrown == null) {
                    done(lane, items, Result.PROCESSED);
                } else {
                    failed(lane, items, thrown);
                }
            } catch (RuntimeException | Error e) { // from parking, logging or the application's metrics
                stop(FailedStep.STEP_PROCESS, items, e);
            }
        }
        synchronized (lock) {
            lane.running = false;
            schedule(lane);
        }
        leave();
    }

    private List<LaneRecord> take(KeyLane lane) {
        if (state != State.RUNNING && state != State.DRAINING) {
            lane.clear();
            return List.of();
        }
        if (!parts.gate().isOpen()) {
            pause(lane, GATE_PAUSE); // an abort is imminent, unless a heartbeat response is being handled
            return List.of();
        }
        return lanes.take(lane);
    }

    private void done(KeyLane lane, List<LaneRecord> items, Result result) {
        counters.done(result, items.size());
        if (result != Result.PROCESSED) {
            processor.givenUp(items.get(0));
        }
        Optional<ShardFeed> resumed;
        synchronized (lock) {
            long free = lanes.finish(lane, items);
            scheduleLanes();
            resumed = intake.free(free);
            distributeSoon();
        }
        resumed.ifPresent(ShardFeed::resume);
        parts.progressed().run();
    }

    /** Applies the failure policy to records that the application failed to process. */
    private void failed(KeyLane lane, List<LaneRecord> items, Throwable thrown) {
        counters.failed();
        int failures;
        synchronized (lock) {
            failures = ++lane.failures;
        }
        switch (rule.after(failures, items.size(), thrown)) {
            case STOP -> stall(lane, items, thrown);
            case SKIP -> {
                LOG.warn("Skipping record {} after {} attempts", items.get(0).record(), failures, thrown);
                done(lane, items, Result.SKIPPED);
            }
            case PARK -> park(lane, items, failures, thrown);
            case RETRY -> retry(lane);
            case SPLIT -> {
                synchronized (lock) {
                    lane.split();
                }
            }
        }
    }

    /** A restart would give a {@code RecordProcessor} nothing new, and would repeat the records of its other keys. */
    private void stall(KeyLane lane, List<LaneRecord> items, Throwable thrown) {
        if (processor.isPerLease() || !rule.isRetried(thrown)) {
            stop(FailedStep.STEP_PROCESS, items, thrown);
            return;
        }
        Optional<ShardFailure> noted;
        synchronized (lock) {
            noted = state == State.RUNNING ? Optional.of(health.retried(lane, items, thrown)) : Optional.empty();
        }
        retry(lane);
        noted.ifPresent(it -> report(it, thrown));
    }

    private void retry(KeyLane lane) {
        synchronized (lock) {
            if (state == State.RUNNING) {
                pause(lane, rule.pauseAfter(lane.failures));
            } else {
                lane.clear(); // the next holder retries the failed record
            }
        }
    }

    private void pause(KeyLane lane, Duration pause) {
        lane.pausing = true;
        parts.timers().after(pause, () -> {
            synchronized (lock) {
                lane.pausing = false;
                schedule(lane);
                finishIfIdle();
            }
        });
    }

    private void park(KeyLane lane, List<LaneRecord> items, int failures, Throwable thrown) {
        LaneRecord item = items.get(0);
        try {
            parts.deadLetters().park(item.record(), failures, thrown);
        } catch (RuntimeException e) {
            e.addSuppressed(thrown);
            stall(lane, items, e); // a record is never skipped silently
            return;
        }
        LOG.warn("Parked record {} after {} attempts", item.record(), failures, thrown);
        done(lane, items, Result.PARKED);
    }

    // ---- Finishing

    /** Notes that a task has finished. */
    private void leave() {
        synchronized (lock) {
            active--;
            finishIfIdle();
        }
    }

    /** Finishes the shard if no work remains. The caller must hold the lock. */
    private void finishIfIdle() {
        if (active > 0 || finishing) {
            return;
        }
        boolean atEnd = intake.isWhole() && lanes.isDone();
        boolean finished = switch (state) {
            case RUNNING -> atEnd;
            case DRAINING -> lanes.isEmpty();
            case ABORTED -> true;
            case STOPPED -> false;
        };
        if (finished) {
            finishing = true;
            active++;
            parts.pool().execute(atEnd && state != State.ABORTED ? this::finishEnd : this::finishRest);
        }
    }

    private void finishEnd() {
        @Nullable Throwable thrown = processor.shardEnded();
        if (thrown == null) {
            synchronized (lock) {
                health.completed();
            }
            rest(new WorkerEvent.Ended(token()));
            return;
        }
        synchronized (lock) {
            finishing = false;
            intake.cut(); // the shard is not complete, regardless of what was processed
        }
        stop(FailedStep.STEP_END, List.of(), thrown);
        leave();
    }

    private void finishRest() {
        boolean aborted;
        synchronized (lock) {
            aborted = state == State.ABORTED;
        }
        if (aborted) {
            processor.leaseLost();
        } else {
            processor.handOver();
        }
        rest(new WorkerEvent.Drained(token(), parts.storable(processed())));
    }

    private void rest(WorkerEvent event) {
        synchronized (lock) {
            intake.releaseMemory();
        }
        parts.budget().leave();
        parts.events().accept(event);
        rested.complete(null);
    }
}
