package io.millrace.delivery.shard;

import io.millrace.client.ConsumerRecord;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.Timers.Timer;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.SafeText;
import io.millrace.delivery.destination.Mark;
import io.millrace.delivery.destination.TableException;
import io.millrace.delivery.destination.TableSink;
import io.millrace.delivery.destination.TableSink.Entry;
import io.millrace.delivery.destination.TableSink.Segment;
import io.millrace.proto.api.v1.TableReport;
import io.millrace.workers.Stall;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects the rows of all shards that this server holds for one delivery, and appends them to a table together. A batch
 * ends after a time, at a size, when memory is needed, or when a shard ends or moves. The next one grows while it is
 * committed, which is retried indefinitely. Checkpoints follow the commit, so they never pass the table's own positions.
 *
 * <p>One lock guards all mutable state. It is never held during a call to the table or the consumer group.
 */
final class TableWriter implements DeliveryMemory.Holder {

    private static final Logger LOG = LoggerFactory.getLogger(TableWriter.class);
    private static final Duration FIRST_CLEANUP = Duration.ofMinutes(5);
    private static final Duration CLEANUP_INTERVAL = Duration.ofHours(1);
    /** What the JVM needs for an entry apart from its bytes. */
    private static final int ENTRY_OVERHEAD = 96;

    /** What it needs for the entry's key during the commit. */
    private static final int KEY_OVERHEAD = 160;

    private static final byte[] NO_DATA = {};

    /** The records of one commit. */
    private record Batch(Map<Shard, Segment> segments, long memory, long firstArrival) {}

    private final TableSink sink;
    private final long entryOverhead;
    private final DeliveryParts parts;
    private final Executor checkpoints;
    private final RandomSource random;
    private final Compactor compactor;
    private final Object lock = new Object();
    /** Null until the table is open. */
    private volatile @Nullable RecordConverter converter;

    // Guarded by lock.
    private final Set<Shard> shards = new LinkedHashSet<>();
    private final StallWatch watch;
    private long growingBytes;
    private long growingMemory;
    private @Nullable Batch writing;
    private @Nullable Timer freshness;
    private @Nullable Timer retry;
    private @Nullable Timer cleanup;
    /** Whether the growing batch ends as soon as the previous one is committed. */
    private boolean due;

    private boolean started;
    private boolean trying;
    private int failures;
    private boolean hurried;
    private boolean closed;
    private @Nullable String broken;

    /**
     * Creates a writer, which opens the table when it gets its first shard.
     *
     * @param parts its writers wait for the table
     * @param checkpoints waits for the consumer group, with at most one task for each shard
     * @param allowsCompaction whether the cluster's feature level lets files be merged
     */
    TableWriter(TableSink sink, DeliveryParts parts, Executor checkpoints, BooleanSupplier allowsCompaction) {
        compactor = new Compactor(sink, parts, allowsCompaction);
        this.sink = sink;
        entryOverhead = ENTRY_OVERHEAD + (sink.isKeyed() ? KEY_OVERHEAD : 0);
        this.parts = parts;
        this.checkpoints = checkpoints;
        random = parts.environment().random("delivery");
        watch = new StallWatch(sink.toString(), parts.environment().time());
    }

    /** Starts delivering a shard, whose name is for messages. */
    ShardOutput add(String name, Lease lease) {
        Shard shard = new Shard(name, lease);
        synchronized (lock) {
            if (closed) {
                shard.over = true;
                return shard;
            }
            shards.add(shard);
            if (!started) {
                started = true;
                parts.memory().enter(this);
                watch.writing(sink.steps());
                attempt(this::open);
            }
        }
        return shard;
    }

    private void open() {
        converter = new RecordConverter(
                parts, parts.target().steps(), sink.open().with(parts.target().rows()));
        synchronized (lock) {
            succeeded();
            cleanUpAfter(FIRST_CLEANUP);
        }
    }

    // ---- buffering

    @Override
    public long growing() {
        synchronized (lock) {
            return due ? 0 : growingMemory;
        }
    }

    @Override
    public void cutEarly() {
        synchronized (lock) {
            cut();
        }
    }

    /** Ends the growing batch, now or as soon as the previous one is committed. The caller holds the lock. */
    private void cut() {
        if (closed) {
            return;
        }
        due = writing != null;
        if (due) {
            return;
        }
        stop(freshness);
        freshness = null;
        Map<Shard, Segment> segments = new LinkedHashMap<>();
        long firstArrival = Long.MAX_VALUE;
        for (Shard shard : shards) {
            if (shard.last != null) {
                segments.put(
                        shard,
                        new Segment(shard.entries, shard.last, parts.overlap().arrivedBefore()));
                firstArrival = Math.min(firstArrival, shard.firstArrival);
                shard.clear();
            }
        }
        if (!segments.isEmpty()) {
            // Half as much again is for the file that is being built.
            Batch batch = new Batch(segments, growingMemory + growingBytes / 2, firstArrival);
            parts.memory().cut(growingMemory);
            parts.memory().resize(growingMemory, batch.memory());
            growingBytes = 0;
            growingMemory = 0;
            writing = batch;
            watch.writing(sink.steps());
            attempt(() -> commit(batch));
        }
    }

    private static void stop(@Nullable Timer timer) {
        if (timer != null) {
            timer.cancel();
        }
    }

    // ---- writing

    /** Runs a step on a writer's thread until it succeeds. The caller holds the lock. */
    private void attempt(Runnable step) {
        trying = true;
        parts.writers().execute(() -> {
            try {
                step.run();
            } catch (RuntimeException | VirtualMachineError | LinkageError e) {
                failed(step, e);
            }
        });
    }

    private void commit(Batch batch) {
        List<Segment> segments = new ArrayList<>();
        batch.segments()
                .forEach((shard, segment) -> segments.add(
                        segment.requiring(shard.lease.continuity().required().orElse(List.of()))));
        try {
            sink.append(segments);
        } catch (TableException.Behind e) {
            batch.segments().keySet().forEach(shard -> shard.lease.continuity().rejected());
            throw e;
        }
        synchronized (lock) {
            succeeded();
            release();
            batch.segments().forEach((shard, segment) -> shard.committed(segment.last()));
            if (due) {
                cut();
            }
        }
        compactor.wake();
    }

    private void succeeded() {
        if (failures > 0) {
            LOG.info("Delivery {} has resumed on {}", parts.target().name(), sink);
        }
        trying = false;
        failures = 0;
        watch.written();
        lock.notifyAll();
    }

    private void release() {
        if (writing != null) {
            parts.memory().resize(writing.memory(), 0);
            writing = null;
        }
    }

    private void failed(Runnable step, Throwable e) {
        parts.series().retried();
        synchronized (lock) {
            trying = false;
            if (e instanceof TableException.Changed) {
                broken = sink + ": " + e.getMessage();
                close();
            }
            if (closed) {
                release();
                return;
            }
            if (++failures == 1) {
                LOG.warn(
                        "Delivery {} is stalled on {} and keeps retrying: {}",
                        SafeText.of(parts.target().name()),
                        sink,
                        Reasons.of(e));
            }
            watch.failed(e);
            retry = parts.environment().timers().after(Backoff.after(failures, random), () -> {
                synchronized (lock) {
                    if (!closed) {
                        attempt(step);
                    }
                }
            });
            lock.notifyAll();
        }
    }

    /** The caller holds the lock. */
    private void cleanUpAfter(Duration delay) {
        if (!closed) {
            cleanup = parts.environment()
                    .timers()
                    .after(delay, () -> parts.writers().execute(this::cleanUp));
        }
    }

    private void cleanUp() {
        try {
            if (isTableWhole()) {
                compactor.wake();
                sink.deleteOrphans();
            }
        } catch (RuntimeException e) {
            LOG.warn("The unused files of {} cannot be deleted now: {}", sink, Reasons.of(e));
        } finally {
            synchronized (lock) {
                cleanUpAfter(CLEANUP_INTERVAL);
            }
        }
    }

    /**
     * Throws while the table lacks commits. A merge would let the cleanup delete their files, which the
     * user needs to restore a later state of the catalog. Returns false on a server without shards, which cannot know.
     */
    private boolean isTableWhole() {
        List<Shard> held;
        synchronized (lock) {
            held = List.copyOf(shards);
        }
        // The last comparison may precede a loss, and the commits of shards do not notice that those of a retry are
        // gone.
        held.stream().findFirst().ifPresent(shard -> shard.lease.continuity().refresh());
        for (Shard shard : held) {
            var unused = shard.lease.continuity().required();
        }
        return !held.isEmpty();
    }

    Optional<TableReport> report() {
        return sink.report();
    }

    /** Stops writing, and frees the memory. A commit that has begun may still succeed. */
    void close() {
        compactor.close();
        synchronized (lock) {
            closed = true;
            List.copyOf(shards).forEach(Shard::abandon);
            stop(freshness);
            stop(retry);
            stop(cleanup);
            parts.memory().leave(this);
            if (!trying) {
                release();
            }
        }
    }

    /** One shard's part of the growing batch, and its checkpoint. */
    private final class Shard implements ShardOutput {

        private final String name;
        private final Lease lease;

        // Guarded by lock.
        private List<Entry> entries = new ArrayList<>();
        /** The last record in the growing batch, or null if the shard has none there. */
        private @Nullable ConsumerRecord last;

        private long firstArrival;
        private long bytes;
        private @Nullable Mark taken;
        private OptionalLong refusedArrival = OptionalLong.empty();
        /** The last committed record while its checkpoint is being stored. */
        private @Nullable ConsumerRecord unsaved;

        private int checkpointFailures;
        private @Nullable Stall checkpointStall;
        private boolean over;

        Shard(String name, Lease lease) {
            this.name = name;
            this.lease = lease;
        }

        @Override
        public boolean take(ConsumerRecord record) {
            Mark mark = Mark.of(record);
            RecordConverter convert = converter;
            synchronized (lock) {
                if (!over && taken != null && mark.compareTo(taken) <= 0) {
                    return true;
                }
                if (over || convert == null) {
                    refusedArrival = OptionalLong.of(record.arrivalMillis());
                    return false;
                }
            }
            List<Entry> added = convert.entries(record);
            int size = Entry.size(added);
            long memory = size + entryOverhead * added.size();
            synchronized (lock) {
                if (over || !makeRoom(size, memory)) {
                    refusedArrival = OptionalLong.of(record.arrivalMillis());
                    watch.refused();
                    return false;
                }
                if (freshness == null) {
                    freshness = parts.environment()
                            .timers()
                            .after(parts.target().route().freshness(), TableWriter.this::cutEarly);
                }
                firstArrival = last == null ? record.arrivalMillis() : firstArrival;
                entries.addAll(added);
                last = record.withData(NO_DATA);
                taken = mark;
                bytes += size;
                growingBytes += size;
                growingMemory += memory;
                refusedArrival = OptionalLong.empty();
                watch.taken();
                return true;
            }
        }

        private boolean makeRoom(int size, long memory) {
            if (growingBytes > 0 && growingBytes + size > parts.target().route().size()) {
                cut();
            }
            return (growingBytes == 0
                            || growingBytes + size <= parts.target().output().maxBytes())
                    && parts.memory().grow(memory);
        }

        private void clear() {
            entries = new ArrayList<>();
            last = null;
            bytes = 0;
        }

        /** The caller holds the lock. */
        private void committed(ConsumerRecord record) {
            lease.continuity().committed(record);
            boolean isSaving = unsaved != null;
            unsaved = record;
            if (!isSaving) {
                checkpoints.execute(this::checkpoint);
            }
        }

        private void checkpoint() {
            ConsumerRecord record;
            synchronized (lock) {
                record = unsaved;
                if (over || record == null) {
                    return;
                }
            }
            try {
                lease.checkpoint(record);
            } catch (RuntimeException e) {
                checkpointFailed(e);
                return;
            }
            synchronized (lock) {
                checkpointFailures = 0;
                checkpointStall = null;
                if (unsaved != null && Mark.of(unsaved).equals(Mark.of(record))) {
                    unsaved = null;
                    lock.notifyAll();
                } else {
                    checkpoints.execute(this::checkpoint);
                }
            }
        }

        private void checkpointFailed(RuntimeException e) {
            synchronized (lock) {
                if (e instanceof MillraceException refusal && refusal.code() == ErrorCode.LEASE_LOST) {
                    abandon();
                    return;
                }
                long since = checkpointStall == null
                        ? parts.environment().time().wallMillis()
                        : checkpointStall.sinceMillis();
                checkpointStall = new Stall(Stall.Cause.CHECKPOINT, since, name + ": " + Reasons.of(e));
                var unused = parts.environment()
                        .timers()
                        .after(
                                Backoff.after(++checkpointFailures, random),
                                () -> checkpoints.execute(this::checkpoint));
                lock.notifyAll();
            }
        }

        private boolean isBeingWritten() {
            return writing != null && writing.segments().containsKey(this);
        }

        private boolean isBusy() {
            return !over && (last != null || unsaved != null || isBeingWritten());
        }

        private boolean isFailing() {
            return failures > 0 || checkpointFailures > 0;
        }

        @Override
        public boolean finish() throws InterruptedException {
            synchronized (lock) {
                flush();
                while (isBusy() && !(hurried && isFailing())) {
                    lock.wait();
                }
                boolean finished = !over && !isBusy();
                abandon();
                return finished;
            }
        }

        @Override
        public void cutEarly() {
            TableWriter.this.cutEarly();
        }

        private void flush() {
            if (last != null) {
                cut();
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
                flush();
                long left = timeout.toMillis();
                while (isBusy() && !isFailing() && left > 0) {
                    lock.wait(left);
                    left = (end - parts.environment().time().monotonicNanos()) / 1_000_000;
                }
                abandon();
            }
        }

        /** Rows that are being committed stay in their batch, because the table skips those that it has. */
        @Override
        public void abandon() {
            synchronized (lock) {
                long memory = bytes + entryOverhead * entries.size();
                parts.memory().cut(memory);
                parts.memory().resize(memory, 0);
                growingBytes -= bytes;
                growingMemory -= memory;
                clear();
                over = true;
                shards.remove(this);
                lock.notifyAll();
            }
        }

        @Override
        public OptionalLong oldestArrival() {
            synchronized (lock) {
                if (over) {
                    return OptionalLong.empty();
                }
                if (writing != null && isBeingWritten()) {
                    return OptionalLong.of(writing.firstArrival());
                }
                return last == null ? refusedArrival : OptionalLong.of(firstArrival);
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
                return over
                        ? Optional.empty()
                        : watch.stall(sink.steps()).or(() -> Optional.ofNullable(checkpointStall));
            }
        }

        @Override
        public Optional<String> broken() {
            synchronized (lock) {
                return Optional.ofNullable(broken);
            }
        }
    }
}
