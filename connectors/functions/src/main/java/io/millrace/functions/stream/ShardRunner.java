package io.millrace.functions.stream;

import io.millrace.client.ConsumerRecord;
import io.millrace.client.RecordDetails;
import io.millrace.client.ShardProcessor;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.SafeText;
import io.millrace.common.function.Functions;
import io.millrace.common.record.KplAggregate;
import io.millrace.functions.call.KinesisEvents;
import io.millrace.functions.call.RecordFilters;
import io.millrace.functions.call.WorkerContext;
import io.millrace.functions.plan.BatchPlan;
import io.millrace.functions.plan.BatchRules;
import io.millrace.functions.plan.EventRecord;
import io.millrace.functions.plan.Position;
import io.millrace.functions.plan.Step;
import io.millrace.functions.plan.StepResult;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.storage.v1.RecordCounts;
import io.millrace.proto.storage.v1.ShardProgress;
import io.millrace.workers.Stall;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out the {@link BatchPlan} of one shard: it gives the plan records, runs its steps, and stores its snapshots
 * with the lease. Thread-safe. This object's lock guards the plan, and is never held during a call.
 */
final class ShardRunner implements ShardProcessor {

    private static final Logger LOG = LoggerFactory.getLogger(ShardRunner.class);

    /** Successful calls do not wait for the metadata log, so a crash repeats the calls of this long. */
    private static final long SNAPSHOT_INTERVAL_MILLIS = 500;

    /** A hand-over begins only between two batches, so a batch must not wait for long. */
    private static final Duration ROOM_TIMEOUT = Duration.ofMillis(200);

    /** How many portions of a batch are taken before a hand-over gets its chance. */
    private static final int MAX_PORTIONS = 10;

    /** A record after which the shard can be checkpointed once everything up to it is finished. */
    private record Milestone(Position position, ConsumerRecord record) {}

    private final WorkerContext context;
    private final String shardId;
    private final ShardThreads threads;
    private final KinesisEvents events;
    private final FailureWriter failures;
    private final BatchPlan plan;
    private final Deque<Milestone> milestones = new ArrayDeque<>();
    private @Nullable Milestone last;
    private @Nullable Checkpointer checkpointer;
    private RecordCounts reported;
    private boolean storing;
    private long storedAtMillis;
    private Optional<Stall> storeFailure = Optional.empty();
    private boolean leaving;
    private boolean released;
    private volatile long shareBytes;

    ShardRunner(
            WorkerContext context,
            String shardId,
            ShardProgress stored,
            RecordFilters filters,
            FailureOutputs outputs,
            ShardThreads threads) {
        this.context = context;
        this.shardId = shardId;
        this.threads = threads;
        FunctionSpec spec = context.spec();
        events = new KinesisEvents(context.source(), shardId, filters, spec.getDeaggregate());
        failures = new FailureWriter(context, outputs, shardId, events);
        plan = new BatchPlan(
                new BatchRules(
                        spec.getBatchSize(),
                        spec.getBatchWindowSeconds() * 1000L,
                        spec.getParallelization(),
                        spec.hasMaxRetries() ? spec.getMaxRetries() : -1,
                        spec.getMaxAgeSeconds() * 1000L,
                        spec.getBisect(),
                        spec.getTumblingWindowSeconds() * 1000L,
                        true,
                        true),
                context.copies().opened(stored),
                context.nowMillis());
        reported = stored.getCounts();
    }

    @Override
    public void process(List<ConsumerRecord> records, Checkpointer lease) throws InterruptedException, NoRoomException {
        if (!await(() -> !plan.isFull() && !leaving, ROOM_TIMEOUT)) {
            throw new NoRoomException();
        }
        // The group has reserved memory for a batch that exceeds the plan's share, and keeps it only while the batch is
        // unfinished. Such a batch is therefore taken in portions, and is not finished while the plan is full.
        List<ConsumerRecord> rest = notTaken(records);
        for (int portions = 1; !rest.isEmpty(); portions++) {
            int count = 0;
            long bytes = 0;
            do {
                bytes += size(rest.get(count++));
            } while (count < rest.size() && bytes < shareBytes);
            take(rest.subList(0, count), lease);
            rest = rest.subList(count, rest.size());
            boolean waits = !rest.isEmpty() || bytes > shareBytes;
            if (waits && (portions == MAX_PORTIONS || !await(() -> !plan.isFull() && !leaving, ROOM_TIMEOUT))) {
                throw new NoRoomException();
            }
        }
    }

    private synchronized List<ConsumerRecord> notTaken(List<ConsumerRecord> records) {
        Milestone newest = last;
        return newest == null
                ? records
                : records.stream()
                        .dropWhile(record -> !newest.position().isBefore(position(record)))
                        .toList();
    }

    private static long size(ConsumerRecord record) {
        RecordDetails details = record.details();
        return record.data().length + (details == null ? 0L : details.size());
    }

    private void take(List<ConsumerRecord> records, Checkpointer lease) {
        List<@Nullable EventRecord> encoded = new ArrayList<>(records.size());
        records.forEach(record -> encoded.add(events.encode(record)));
        int[] offsets = records.stream().mapToInt(this::offsets).toArray();
        synchronized (this) {
            long now = context.nowMillis();
            for (int i = 0; i < records.size(); i++) {
                ConsumerRecord record = records.get(i);
                plan.take(position(record), offsets[i], key(record), record.arrivalMillis(), encoded.get(i), now);
            }
            ConsumerRecord end = records.get(records.size() - 1);
            last = new Milestone(position(end), withoutContents(end));
            // A stalled shard whose later records are filtered reads on without limit.
            if (milestones.size() >= 10_000) {
                milestones.removeLast();
            }
            milestones.add(last);
            checkpointer = lease;
            advance();
        }
    }

    private int offsets(ConsumerRecord record) {
        return context.spec().getDeaggregate()
                ? BatchPlan.UNPACKED
                : KplAggregate.of(ByteBuffer.wrap(record.data()))
                        .map(KplAggregate::count)
                        .orElse(1);
    }

    private static @Nullable String key(ConsumerRecord record) {
        return record.partitionKey().isEmpty() && record.key() == null ? null : record.partitionKey();
    }

    private static ConsumerRecord withoutContents(ConsumerRecord record) {
        return new ConsumerRecord(
                record.stream(),
                record.shardId(),
                record.sequenceNumber(),
                record.subSequenceNumber(),
                "",
                Optional.empty(),
                new byte[0],
                record.arrivalMillis());
    }

    private static Position position(ConsumerRecord record) {
        return new Position(record.sequenceNumber().offset(), record.subSequenceNumber());
    }

    /** Starts what has become due. It is called about ten times a second, and does not block. */
    synchronized void tick(long maxBytes) {
        shareBytes = maxBytes;
        plan.limit(maxBytes);
        advance();
    }

    synchronized void overdue(long beforeMillis) {
        plan.overdue(beforeMillis);
    }

    synchronized void caughtUp(boolean atEnd) {
        plan.caughtUp(atEnd);
    }

    /** The caller holds the lock. */
    private void advance() {
        if (released) {
            return;
        }
        long now = context.nowMillis();
        if (!leaving) {
            long expiry = context.environment().time().clusterTime().expiryMillis();
            plan.start(now, expiry).forEach(step -> threads.calls().execute(() -> run(step)));
        }
        boolean isUrgent = storeFailure.isEmpty() && (leaving || plan.awaitsSnapshot());
        if (!storing && plan.hasChanged() && (isUrgent || Math.abs(now - storedAtMillis) >= SNAPSHOT_INTERVAL_MILLIS)) {
            storing = true;
            threads.snapshots().execute(this::store);
        }
        notifyAll();
    }

    private void run(Step step) {
        if (isReleased()) {
            return;
        }
        StepResult result;
        try {
            result = step.kind() == Step.Kind.CALL ? context.call(events.invocation(step)) : failures.write(step);
        } catch (RuntimeException | Error e) {
            // Without a result, the lane would stay busy forever.
            LOG.warn("Function {} cannot make a call for {}", SafeText.of(context.name()), shardId, e);
            result = StepResult.deferred(
                    "the server cannot make the call: " + e.getClass().getSimpleName());
        }
        synchronized (this) {
            plan.completed(step, result, context.nowMillis());
            advance();
        }
    }

    private void store() {
        try {
            stored(storeSnapshot());
        } catch (RuntimeException | Error e) {
            notStored(e);
        }
    }

    /** Stores a snapshot, and then moves the checkpoint, which therefore never passes what a snapshot says. */
    private BatchPlan.Snapshot storeSnapshot() {
        BatchPlan.Snapshot snapshot;
        Milestone newest;
        Checkpointer lease;
        Optional<Milestone> finished;
        synchronized (this) {
            snapshot = plan.snapshot();
            newest = last;
            lease = snapshot.progress().getWindow().getState().size() > Functions.MAX_WINDOW_STATE
                    ? null
                    : checkpointer;
            // A snapshot travels with a record after the checkpoint, so an open window keeps the last one back.
            int kept = snapshot.progress().hasWindow() ? 1 : 0;
            finished = milestones.stream()
                    .limit(Math.max(0, milestones.size() - kept))
                    .takeWhile(milestone -> milestone.position().isBefore(snapshot.finished()))
                    .reduce((earlier, later) -> later);
        }
        if (lease != null && newest != null) {
            lease.prepare(
                    newest.record(),
                    context.copies().sealed(snapshot.progress()).toByteArray());
            if (finished.isPresent()) {
                lease.checkpoint(finished.get().record());
                checkpointed(finished.get().position());
            }
        }
        return snapshot;
    }

    /** Milestones stay until the checkpoint has reached them, so that one that has failed is repeated. */
    private synchronized void checkpointed(Position checkpoint) {
        milestones.removeIf(milestone -> !checkpoint.isBefore(milestone.position()));
    }

    private synchronized void stored(BatchPlan.Snapshot snapshot) {
        plan.stored(snapshot);
        context.metrics().counted(context.name(), reported, snapshot.progress().getCounts());
        reported = snapshot.progress().getCounts();
        storeFailure = Optional.empty();
        endStoring();
    }

    private synchronized void notStored(Throwable cause) {
        if (cause instanceof MillraceException refused && refused.code() == ErrorCode.LEASE_LOST) {
            leaseLost();
        }
        long since = storeFailure.map(Stall::sinceMillis).orElseGet(context::nowMillis);
        storeFailure = Optional.of(
                new Stall(Stall.Cause.CHECKPOINT, since, "the progress cannot be stored: " + cause.getMessage()));
        endStoring();
    }

    private void endStoring() {
        storing = false;
        storedAtMillis = context.nowMillis();
        advance();
    }

    @Override
    public synchronized void shardEnded(Checkpointer lease) throws InterruptedException {
        plan.end();
        advance();
        while (!plan.isEmpty() && !leaving && !released) {
            threads.waiter().await(this, Long.MAX_VALUE);
        }
        if (!finish() || !plan.isEmpty()) {
            throw new MillraceException(
                    ErrorCode.UNAVAILABLE,
                    "the shard's last records are unfinished; its next owner continues with them");
        }
    }

    @Override
    public void handOver(Checkpointer lease) throws InterruptedException {
        var unused = finish();
    }

    /** Waits for the steps in progress, stores the result and releases the shard. Returns whether everything is stored. */
    private synchronized boolean finish() throws InterruptedException {
        try {
            leave();
            var unused = await(() -> !plan.isBusy(), context.graceTime());
            return await(() -> !plan.hasChanged() && !storing, Duration.ofSeconds(5));
        } finally {
            leaseLost();
        }
    }

    /** Starts no further steps. */
    synchronized void leave() {
        leaving = true;
        advance();
    }

    @Override
    public synchronized void leaseLost() {
        released = true;
        notifyAll();
    }

    synchronized boolean isReleased() {
        return released;
    }

    private synchronized boolean await(BooleanSupplier condition, Duration timeout) throws InterruptedException {
        TimeSource time = context.environment().time();
        long deadline = time.monotonicNanos() + timeout.toNanos();
        while (!condition.getAsBoolean()) {
            long left = deadline - time.monotonicNanos();
            if (left <= 0 || released) {
                return false;
            }
            threads.waiter().await(this, left);
        }
        return true;
    }

    synchronized Optional<Stall> stall() {
        return storeFailure.or(() -> plan.stall(context.nowMillis()));
    }

    synchronized boolean isFull() {
        return plan.isFull();
    }

    synchronized OptionalLong oldestArrival() {
        return plan.oldestArrival();
    }

    /** The plan is full. The group offers the same records again. */
    static final class NoRoomException extends Exception {
        private static final long serialVersionUID = 1;

        NoRoomException() {
            super("the handler has not accepted the earlier records yet", null, false, false);
        }
    }
}
