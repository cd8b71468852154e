package io.millrace.delivery.shard;

import io.millrace.client.ConsumerRecord;
import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.Timers.Timer;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.delivery.format.PayloadFormat;
import io.millrace.delivery.format.RecordContents;
import io.millrace.delivery.http.EndpointCalls;
import io.millrace.delivery.http.FunctionCalls;
import io.millrace.delivery.metrics.DeliveryMetrics;
import io.millrace.delivery.shard.Range.Entry;
import io.millrace.delivery.shard.RequestWriter.TryAgainException;
import io.millrace.delivery.sink.Sink;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the records of one shard to a store, each exactly once. It gathers records into a range, which ends by time,
 * by size, or when memory is needed. Then it stores the range's end (<em>prepares</em> it), writes the objects, and
 * moves the shard's checkpoint behind the range. A worker that finds a prepared range first writes exactly that one
 * again, under the same names. So it does not matter where the worker before it was interrupted.
 *
 * <p>The next range grows while one is written. If the store is away, it tries again without end, and takes records as
 * long as there is memory. One lock guards all that changes. Neither the store nor the group is called under it.
 */
final class ShardDelivery implements DeliveryMemory.Holder {

    private static final Logger LOG = LoggerFactory.getLogger(ShardDelivery.class);

    /**
     * What the shards of a delivery work with.
     *
     * @param target what is done with records
     * @param sinks finds the sink of a bucket
     * @param endpoints makes the requests of deliveries that have an endpoint
     * @param functions transform records
     * @param writers runs what waits for stores and endpoints
     * @param series counts
     */
    record Parts(
            Target target,
            Function<String, Sink> sinks,
            EndpointCalls endpoints,
            FunctionCalls functions,
            DeliveryMemory memory,
            Environment environment,
            Executor writers,
            DeliveryMetrics.Series series) {}

    private final String shard;
    private final Parts parts;
    private final Lease lease;
    private final RandomSource random;
    private final RangeWriter writer;
    private final PayloadFormat payloads;

    /** Of the range that is to be written again. */
    private final PayloadFormat repeatedPayloads;

    private final Object lock = new Object();
    // Guarded by lock.
    /** To be written again before anything else; its records are being gathered. */
    private @Nullable Prepared repeated;

    private @Nullable Range growing;
    private @Nullable Range writing;
    private @Nullable Mark taken;
    /** Ends the growing range. */
    private @Nullable Timer freshness;

    /** Begins the next try of the range that is being written. */
    private @Nullable Timer retry;

    /** The growing range ends as soon as the one before it is written. */
    private boolean due;

    private boolean trying;
    private int failures;
    private boolean over;
    private boolean hurried;
    private final StallWatch watch;

    /** Arrival of the record that has found no room. */
    private OptionalLong refusedArrival = OptionalLong.empty();

    /** Why the shard must be read again from its checkpoint. */
    private @Nullable String broken;

    /**
     * Begins.
     *
     * @param shard stream and id, for people
     * @param prepared what the holder before has begun to write
     */
    ShardDelivery(String shard, Parts parts, Lease lease, Optional<Prepared> prepared) {
        this.shard = shard;
        this.parts = parts;
        this.lease = lease;
        this.random = parts.environment().random("delivery");
        this.writer = new RangeWriter(parts);
        this.watch = new StallWatch(shard, parts.environment().time());
        this.payloads = parts.target().payloads();
        this.repeatedPayloads =
                prepared.map(Prepared::plan).map(RangePlan::payloads).orElse(payloads);
        this.repeated = prepared.orElse(null);
        parts.memory().enter(this);
    }

    // ---- gathering

    /**
     * Takes the next record; one that it has already is left out. False: there is no room now, or the shard was given up, and the record must be given
     * again.
     */
    boolean take(ConsumerRecord record) {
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
                endRepeated(); // the stream has forgotten the range's end
            }
            first = Optional.ofNullable(repeated);
        }
        Target target = parts.target();
        RecordContents contents = RecordContents.of(
                record,
                first.map(Prepared::plan).map(RangePlan::steps).orElse(target.steps()),
                first.isPresent() ? repeatedPayloads : payloads,
                target.arn());
        Entry entry = new Entry(record, fitting(record, contents));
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

    /** A record that needs most of the memory might never find room, so it goes to the error output as it came in. */
    private RecordContents fitting(ConsumerRecord record, RecordContents contents) {
        return contents.isDeadLetter() || contents.bytes() <= parts.memory().limit() / 2
                ? contents
                : RecordContents.deadLetter(
                        record,
                        parts.target().arn(),
                        "the record grows to " + contents.bytes()
                                + " bytes, more than half of delivery.memory; raise that setting, or put less into one record");
    }

    private boolean add(Entry entry) {
        Target target = parts.target();
        if (growing != null && growing.isFullFor(entry, target.size(), target.mostPayloads())) {
            cut();
        }
        if (growing != null && growing.isFullFor(entry, target.largest(), target.mostPayloads())) {
            return false; // the one before it is still being written
        }
        Range range = growing == null ? new Range(target.plan(entry.record()), entry.record()) : growing;
        if (!parts.memory().grow(range.growth(entry))) {
            return false;
        }
        range.add(entry);
        if (growing == null) {
            growing = range;
            freshness = parts.environment().timers().after(target.freshness(), this::cutEarly);
        }
        return true;
    }

    private boolean addRepeated(Prepared range, Entry entry) {
        if (growing == null) {
            growing = new Range(range.plan(), entry.record());
        }
        parts.memory().growAnyway(growing.growth(entry));
        growing.add(entry);
        if (Mark.of(entry.record()).equals(range.end())) {
            endRepeated();
        }
        return true;
    }

    /** All that is left of the range is gathered. Of nothing nothing is written: the next range takes its place. */
    private void endRepeated() {
        if (repeated == null) {
            return;
        }
        if (growing == null) {
            expired(repeated.plan(), repeated.plan().records());
        }
        repeated = null;
        cut();
    }

    private void expired(RangePlan plan, long count) {
        LOG.warn("{} records of {} expired before the interrupted write of {} was repeated", count, shard, plan.key());
        parts.series().expired(count);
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

    /** Ends the growing range, now or as soon as the one before it is written. Under the lock. */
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
        watch.writing(writer.steps());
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
        parts.writers().execute(() -> write(range));
    }

    private void write(Range range) {
        try {
            if (!range.isWritten()) {
                writeObjects(range);
                range.written();
            }
            lease.checkpoint(range.last());
            done(range);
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

    private void writeObjects(Range range) {
        RangePlan plan = range.plan();
        boolean again = plan.records() > 0;
        // Also before each new try: a shard that has another holder by now is not written any more.
        prepare(range);
        long before = range.allocated();
        try {
            give(range, again);
            range.compress();
        } finally {
            parts.memory().resize(before, range.allocated());
        }
        long expired = again ? plan.records() - range.count() : 0;
        if (expired > 0) {
            expired(plan, expired);
        }
        writer.store(range, expired > 0);
    }

    private void prepare(Range range) {
        RangePlan plan = range.plan();
        lease.prepare(range.last(), (plan.records() > 0 ? plan : plan.withRecords(range.count())).toBytes());
    }

    /**
     * Gives the records to the endpoint, if there is one. The holder before may have given them up and written them to the bucket: then they are
     * where they belong, and the endpoint must not get them, too.
     */
    private void give(Range range, boolean again) {
        boolean isForEndpoint = range.plan().requestId() != null && !range.isAnswered();
        if (isForEndpoint && again && writer.sink(range).exists(range.plan().key())) {
            range.answeredBefore();
            return;
        }
        writer.give(range);
        if (isForEndpoint && range.records().length() > 0) {
            prepare(range); // the last try may have taken minutes, and the next holder may have had more luck
        }
    }

    private void done(Range range) {
        long failed = range.deadLetterCount();
        parts.series().range(range.count() - failed - range.droppedCount(), failed, range.droppedCount());
        synchronized (lock) {
            if (failures > 0) {
                LOG.info("Delivery {} goes on with {}", parts.target().name(), shard);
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
                        parts.target().name(),
                        shard,
                        e);
                broken = shard + ": an object cannot be finished: " + Stall.reason(e);
                abandon();
                return;
            }
            Duration pause = e instanceof TryAgainException again ? again.pause() : Backoff.after(failures, random);
            if (failures == 1) {
                LOG.warn(
                        "Delivery {} waits with {}, and tries again until it can go on: {}",
                        parts.target().name(),
                        shard,
                        Stall.reason(e));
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

    // ---- coming to an end

    /**
     * The shard has no more records: writes everything, however long the store is away.
     *
     * @return false when that was not possible because the shard was lost, or the server stops while the store is away
     */
    boolean finish() throws InterruptedException {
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

    /** The server stops: the end of a shard waits no longer for a store that is away. */
    void hurry() {
        synchronized (lock) {
            hurried = true;
            lock.notifyAll();
        }
    }

    /** Another worker will go on: writes what the store takes in that time, and leaves the rest to it. */
    void leave(Duration timeout) throws InterruptedException {
        long end = parts.environment().time().monotonicNanos() + timeout.toNanos();
        synchronized (lock) {
            cutEarly();
            long left = timeout.toMillis();
            while (!over && writing != null && failures == 0 && left > 0) {
                lock.wait(left);
                left = (end - parts.environment().time().monotonicNanos()) / 1_000_000;
            }
            abandon();
        }
    }

    /** Writes nothing more; what is not written is the next holder's. */
    void abandon() {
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

    /** When the oldest record that is not written came in; empty: all are written. */
    OptionalLong oldestArrival() {
        synchronized (lock) {
            Range oldest = writing != null ? writing : growing;
            if (over) {
                return OptionalLong.empty();
            }
            return oldest == null ? refusedArrival : OptionalLong.of(oldest.firstArrival());
        }
    }

    /** Whether its last record has found no room. */
    boolean isFull() {
        synchronized (lock) {
            return !over && refusedArrival.isPresent();
        }
    }

    /** What keeps it from making progress; empty: nothing does. */
    Optional<Stall> stall() {
        synchronized (lock) {
            return over ? Optional.empty() : watch.stall(writer.steps());
        }
    }

    /** Why it cannot go on, and the shard must be read again from its checkpoint; empty: it can. */
    Optional<String> broken() {
        synchronized (lock) {
            return Optional.ofNullable(broken);
        }
    }
}
