package io.millrace.delivery.shard;

import io.millrace.client.ConsumerRecord;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.Timers.Timer;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.SafeText;
import io.millrace.delivery.destination.Mark;
import io.millrace.delivery.format.PayloadFormat;
import io.millrace.delivery.format.RecordContents;
import io.millrace.delivery.shard.Range.Entry;
import io.millrace.delivery.shard.RequestWriter.TryAgainException;
import io.millrace.workers.Stall;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the records of one shard to a destination exactly once. It buffers records in a range, which ends after a time,
 * at a size, or when memory is needed. {@link RangeCommitter} then stores the end of the range in the lease (<em>prepares</em>
 * it), writes the objects, and moves the shard's checkpoint past the range. A worker that finds a prepared range first writes exactly
 * that range again, under the same names, so it does not matter where the previous worker was interrupted. If the
 * objects depend on more than the records, {@link RangeStager} makes sure that all workers write the same ones.
 *
 * <p>The next range grows while one is being written. If the store is unavailable, the write is retried indefinitely, and
 * records are accepted as long as there is memory. If a file cannot be compressed or converted, its range is read again;
 * after three such failures its records go to the error output, unless a holder may already have written the file.
 *
 * <p>One lock guards all mutable state. It is never held during a call to the store or the consumer group.
 */
final class ShardDelivery implements ShardOutput, DeliveryMemory.Holder {

    private static final Logger LOG = LoggerFactory.getLogger(ShardDelivery.class);
    private static final String UNFINISHED =
            "the file with this record could not be finished in " + RangePlan.MAX_FINISH_FAILURES
                    + " attempts; the server log has the cause. Correct it, then run `millrace delivery retry-errors`";

    private final String shard;
    private final DeliveryParts parts;
    private final RandomSource random;
    private final RangeCommitter committer;
    private final PayloadFormat payloads;

    /** The format of the prepared range that must be written again. */
    private final PayloadFormat repeatedPayloads;

    private final Object lock = new Object();
    // Guarded by lock.
    /** The prepared range that must be written before any other, while its records are being read. */
    private @Nullable Prepared repeated;

    private @Nullable Range growing;
    private @Nullable Range writing;
    private @Nullable Mark taken;
    /** Ends the growing range. */
    private @Nullable Timer freshness;

    /** Starts the next attempt for the range that is being written. */
    private @Nullable Timer retry;

    /** Whether the growing range ends as soon as the previous one is written. */
    private boolean due;

    private boolean trying;
    private int failures;
    private boolean over;
    private boolean hurried;
    private boolean leaving;
    private final StallWatch watch;

    /** The arrival time of the record for which there was no room. */
    private OptionalLong refusedArrival = OptionalLong.empty();

    /** Why the shard must be read again from its checkpoint. */
    private @Nullable String broken;

    /**
     * Starts delivering a shard.
     *
     * @param shard the stream and shard id, for messages
     * @param stored the range that the previous holder began to write
     */
    ShardDelivery(String shard, DeliveryParts parts, Lease lease, Optional<Prepared> stored, FileFinisher finisher) {
        Optional<Prepared> prepared =
                stored.map(range -> new Prepared(range.end(), parts.target().completed(range.plan())));
        this.shard = shard;
        this.parts = parts;
        this.random = parts.environment().random("delivery");
        this.committer = new RangeCommitter(shard, parts, lease, finisher);
        this.watch = new StallWatch(shard, parts.environment().time());
        this.payloads = parts.target().payloads();
        this.repeatedPayloads =
                prepared.map(Prepared::plan).map(parts.target()::payloads).orElse(payloads);
        this.repeated = prepared.orElse(null);
        parts.memory().enter(this);
    }

    // ---- buffering

    @Override
    public boolean take(ConsumerRecord record) {
        Mark mark = Mark.of(record);
        Optional<Prepared> first;
        synchronized (lock) {
            if (over) {
                return false;
            }
            if (taken != null && mark.compareTo(taken) <= 0) {
                return true;
            }
            if (repeated != null && mark.compareTo(repeated.end()) > 0) {
                endRepeated(); // The end of the range has expired.
            }
            first = Optional.ofNullable(repeated);
        }
        Target target = parts.target();
        RecordContents contents = first.filter(it -> it.plan().givesUp()).isPresent()
                ? RecordContents.deadLetter(record, target.deadLetters(), UNFINISHED)
                : new RecordConverter(
                                parts,
                                first.map(Prepared::plan).map(RangePlan::steps).orElse(target.steps()),
                                first.isPresent() ? repeatedPayloads : payloads)
                        .contents(record);
        Entry entry = new Entry(record, contents);
        synchronized (lock) {
            boolean added = first.isPresent() ? addRepeated(first.get(), entry) : add(entry);
            if (added) {
                taken = mark;
                watch.taken();
            } else {
                watch.refused();
            }
            refusedArrival = added ? OptionalLong.empty() : OptionalLong.of(record.arrivalMillis());
            return added;
        }
    }

    private boolean add(Entry entry) {
        Target target = parts.target();
        if (growing != null
                && growing.isFullFor(
                        entry,
                        parts.overlap(),
                        target.route().size(),
                        target.output().maxPayloads())) {
            cut();
        }
        if (growing != null
                && growing.isFullFor(
                        entry,
                        parts.overlap(),
                        target.output().maxBytes(),
                        target.output().maxPayloads())) {
            return false; // The previous range is still being written.
        }
        Range range =
                growing == null ? new Range(target.plan(entry.record(), random.nextLong()), entry.record()) : growing;
        if (!parts.memory().grow(range.growth(entry))) {
            return false;
        }
        range.add(entry);
        if (growing == null) {
            growing = range;
            freshness = parts.environment().timers().after(target.route().freshness(), this::cutEarly);
        }
        return true;
    }

    private boolean addRepeated(Prepared range, Entry entry) {
        if (growing == null) {
            // The plan may be the lost cluster's, which can have written other contents under its names.
            boolean isRestored = parts.overlap().contains(entry.record().arrivalMillis());
            growing = new Range(isRestored ? range.plan().renamed(random.nextLong()) : range.plan(), entry.record());
        }
        parts.memory().growAnyway(growing.growth(entry));
        growing.add(entry);
        if (Mark.of(entry.record()).equals(range.end())) {
            endRepeated();
        }
        return true;
    }

    /** Ends the repeated range. If all its records have expired, nothing is written, and the next range takes its place. */
    private void endRepeated() {
        if (repeated == null) {
            return;
        }
        if (growing == null) {
            committer.vanished(repeated.plan());
        }
        repeated = null;
        cut();
    }

    @Override
    public long growing() {
        synchronized (lock) {
            return growing == null || repeated != null || due ? 0 : growing.allocated();
        }
    }

    @Override
    public void cutEarly() {
        synchronized (lock) {
            if (repeated == null) {
                cut();
            }
        }
    }

    /** Ends the growing range, now or as soon as the previous one is written. The caller holds the lock. */
    private void cut() {
        if (growing == null || over) {
            return;
        }
        if (writing != null) {
            due = true;
            return;
        }
        due = false;
        stop(freshness);
        Range range = growing;
        growing = null;
        writing = range;
        parts.memory().cut(range.allocated());
        watch.writing(committer.steps());
        tryToWrite(range);
    }

    private static void stop(@Nullable Timer timer) {
        if (timer != null) {
            timer.cancel();
        }
    }

    // ---- writing, on the writers' threads

    private void tryToWrite(Range range) {
        trying = true;
        if (range.awaitsLoad()) {
            parts.loads().retry(() -> write(range));
        } else {
            parts.writers().execute(() -> write(range));
        }
    }

    private void write(Range range) {
        try {
            if (committer.commit(range)) {
                done(range);
            } else {
                parts.loads().add(range, () -> committer.isStillHeld(range), isStopping(), () -> write(range));
            }
        } catch (MillraceException e) {
            if (e.code() == ErrorCode.LEASE_LOST) {
                abandon();
                ended(range);
            } else {
                failed(range, e);
            }
        } catch (RuntimeException | VirtualMachineError | LinkageError e) {
            failed(range, e);
        }
    }

    private boolean isStopping() {
        synchronized (lock) {
            return hurried || leaving;
        }
    }

    private void done(Range range) {
        long failed = range.deadLetterCount();
        parts.series().range(range.count() - failed - range.droppedCount(), failed, range.droppedCount());
        synchronized (lock) {
            if (failures > 0) {
                LOG.info("Delivery {} has resumed on {}", parts.target().name(), shard);
            }
            failures = 0;
            watch.written();
            writing = null;
            ended(range);
            if (due) {
                cut();
            }
        }
    }

    private void ended(Range range) {
        synchronized (lock) {
            trying = false;
            parts.memory().resize(range.allocated(), 0);
            lock.notifyAll();
        }
    }

    private void failed(Range range, Throwable e) {
        parts.series().retried();
        if (range.isDamaged()) {
            committer.countFinishFailure(range);
        }
        synchronized (lock) {
            if (over) {
                ended(range);
                return;
            }
            trying = false;
            failures++;
            watch.failed(e);
            if (range.isDamaged()) {
                LOG.error(
                        "Delivery {} cannot finish an object of {}, and reads its records again",
                        SafeText.of(parts.target().name()),
                        shard,
                        e);
                broken = shard + ": an object cannot be finished: " + Reasons.of(e);
                abandon();
                return;
            }
            Duration pause = e instanceof TryAgainException again ? again.pause() : Backoff.after(failures, random);
            if (failures == 1) {
                LOG.warn(
                        "Delivery {} is stalled on {} and keeps retrying: {}",
                        SafeText.of(parts.target().name()),
                        shard,
                        Reasons.of(e));
            }
            retry = parts.environment().timers().after(pause, () -> {
                synchronized (lock) {
                    if (!over) {
                        tryToWrite(range);
                    }
                }
            });
            lock.notifyAll();
        }
    }

    // ---- stopping

    @Override
    public boolean finish() throws InterruptedException {
        synchronized (lock) {
            endRepeated();
            cut();
            while (!over && writing != null && !(hurried && failures > 0)) {
                lock.wait();
            }
            boolean finished = !over && writing == null;
            abandon();
            return finished;
        }
    }

    @Override
    public void hurry() {
        synchronized (lock) {
            hurried = true;
            lock.notifyAll();
        }
    }

    @Override
    public void leave(Duration timeout) throws InterruptedException {
        long end = parts.environment().time().monotonicNanos() + timeout.toNanos();
        synchronized (lock) {
            leaving = true;
            cutEarly();
            long left = timeout.toMillis();
            while (!over && writing != null && failures == 0 && left > 0) {
                lock.wait(left);
                left = (end - parts.environment().time().monotonicNanos()) / 1_000_000;
            }
            abandon();
        }
    }

    @Override
    public void abandon() {
        synchronized (lock) {
            if (over) {
                return;
            }
            over = true;
            stop(freshness);
            stop(retry);
            parts.memory().leave(this);
            if (growing != null) {
                parts.memory().cut(growing.allocated());
                parts.memory().resize(growing.allocated(), 0);
                growing = null;
            }
            if (writing != null && !trying) {
                ended(writing);
            }
            lock.notifyAll();
        }
    }

    @Override
    public OptionalLong oldestArrival() {
        synchronized (lock) {
            Range oldest = writing != null ? writing : growing;
            if (over) {
                return OptionalLong.empty();
            }
            return oldest == null ? refusedArrival : OptionalLong.of(oldest.firstArrival());
        }
    }

    @Override
    public boolean isFull() {
        synchronized (lock) {
            return !over && refusedArrival.isPresent();
        }
    }

    @Override
    public Optional<Stall> stall() {
        synchronized (lock) {
            return over ? Optional.empty() : watch.stall(committer.steps());
        }
    }

    @Override
    public Optional<String> broken() {
        synchronized (lock) {
            return Optional.ofNullable(broken);
        }
    }
}
