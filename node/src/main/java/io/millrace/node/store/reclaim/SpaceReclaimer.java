package io.millrace.node.store.reclaim;

import com.google.common.collect.Lists;
import io.millrace.common.env.Timers;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.SafeText;
import io.millrace.common.file.SpaceBudget;
import io.millrace.node.store.files.DamagedStoreException;
import io.millrace.node.store.files.UnreadableStoreException;
import io.millrace.node.store.index.DatabaseGuard;
import io.millrace.node.store.index.RocksDatabase;
import io.millrace.node.store.index.RocksShared;
import io.millrace.node.store.reclaim.plan.Planner;
import io.millrace.node.store.reclaim.plan.Pressure;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives the space of trimmed and dropped records back to the disk. The log only moves a shard's first offset; what lies below it
 * is garbage that no reader sees. In each <em>round</em>, the thread {@code millrace-reclaim} deletes the keys of that garbage ({@link
 * IndexTrimmer}), empties, packs and deletes files ({@link ReclaimWorker}), and moves the live blocks of blob files together ({@link
 * BlobRewriter}). It works in bounded steps, between which other stores get the thread, and reserves the space that each step needs.
 *
 * <p>Nothing of this is in the log, so replicas may do it at different times; a crash only makes it happen again.
 */
public final class SpaceReclaimer implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(SpaceReclaimer.class);

    /** The shards that are trimmed with one write. The log is not applied meanwhile, which takes some tens of milliseconds. */
    private static final int TRIM_BATCH = 500;

    private final DatabaseGuard database;
    private final Reclaiming reclaiming;
    private final StoredShards shards;
    private final LongSupplier applied;
    private final PackCounts counts = new PackCounts();
    /**
     * The shards that were trimmed since the last run. Their offsets are looked up at the moment of deletion, because a shard may
     * have been dropped and opened again with lower ones.
     */
    private final Set<Long> trimmed = ConcurrentHashMap.newKeySet();

    private final Set<Long> dropped = ConcurrentHashMap.newKeySet();
    /** Only the reclaiming thread uses this. */
    private @Nullable Steps steps;

    private volatile Optional<String> stall = Optional.empty();
    private volatile long deadLogBytes;

    /** The shards in which blocks were replaced since the last run. */
    private final Set<Long> replaced = ConcurrentHashMap.newKeySet();

    private final AtomicBoolean scheduled = new AtomicBoolean();
    private final AtomicBoolean newFiles = new AtomicBoolean();
    private volatile Timers.@Nullable Timer timer;
    private volatile boolean closed;

    /**
     * Reclaims nothing yet.
     *
     * @param applied index of the last entry that was applied
     */
    public SpaceReclaimer(DatabaseGuard database, Reclaiming reclaiming, StoredShards shards, LongSupplier applied) {
        this.database = database;
        this.reclaiming = reclaiming;
        this.shards = shards;
        this.applied = applied;
    }

    /** A shard's first kept offset has moved up. Called by the thread that applies; never blocks. */
    public void trimmed(long shardUid) {
        trimmed.add(shardUid);
        schedule();
    }

    /** A shard was dropped, its blocks have been deleted. Called by the thread that applies; never blocks. */
    public void dropped(long shardUid) {
        dropped.add(shardUid);
        schedule();
    }

    /** Blocks of a shard were replaced. The apply thread calls this, and it never blocks. */
    public void replaced(long shardUid) {
        replaced.add(shardUid);
        filesAdded();
    }

    /** The store has files that were not examined yet. Their records may have been deleted before they arrived. */
    public void filesAdded() {
        newFiles.set(true);
        schedule();
    }

    /** Like {@link #filesAdded}, for a file that writers have just filled. */
    public void fileClosed() {
        reclaiming.writes().fileClosed(database.shared().environment().time().monotonicNanos());
        filesAdded();
    }

    /** Begins a round without waiting for the interval. */
    public void beginNow() {
        reclaiming.submit(() -> inBackground(db -> stepsOf(db).begin()));
    }

    /** See {@link StorePurge}. The future fails if the store is closed or replaced meanwhile. */
    public CompletableFuture<PurgedStore> purge(
            long streamUid, Predicate<ByteBuffer> unwanted, Consumer<String> activity) {
        // A shard that is gone may have belonged to the stream.
        LongPredicate concerned = uid -> shards.streamUid(uid) == streamUid || shards.streamUid(uid) == 0;
        return new StorePurge(database, reclaiming, db -> stepsOf(db).worker, unwanted, concerned, activity)
                .start(db -> stepsOf(db).deleteTrimmed());
    }

    /** Says why the last round had to leave work behind, if it had to, as the predicate of a sentence. */
    public Optional<String> stall() {
        return stall;
    }

    /** Returns about how many bytes in log files belong to deleted records. */
    public long deadLogBytes() {
        return deadLogBytes;
    }

    public PackCounts counts() {
        return counts;
    }

    @Override
    public void close() {
        closed = true;
        Timers.Timer last = timer;
        if (last != null) {
            last.cancel();
        }
    }

    private void schedule() {
        if (!closed && scheduled.compareAndSet(false, true)) {
            RocksShared shared = database.shared();
            timer = shared.environment()
                    .timers()
                    .after(shared.config().reclaimInterval(), () -> reclaiming.submit(this::begin));
        }
    }

    /** Takes the changes since the last run. If the steps of that run still follow each other, they do the new work too. */
    private void begin() {
        scheduled.set(false);
        inBackground(db -> stepsOf(db).begin());
    }

    private void inBackground(DatabaseGuard.Work work) {
        try {
            if (!closed) {
                database.background(work);
            }
        } catch (CancellationException closing) {
            schedule();
        } catch (RocksDBException | DamagedStoreException | UnreadableStoreException | MillraceException e) {
            // Space is all that is lost; if the store is broken, the next write says so.
            report(Optional.of("has failed: " + e.getMessage()));
        } catch (RuntimeException e) {
            if (stall.isEmpty()) {
                LOG.error(
                        "Store {}: its background work has failed unexpectedly",
                        database.directories().base(),
                        e);
            }
            report(Optional.of("has failed: " + e));
        }
    }

    private void report(Optional<String> obstacle) {
        if (obstacle.isPresent()) {
            if (stall.isEmpty()) {
                LOG.warn(
                        "Store {}: packing records or freeing the space of deleted ones {}; it is retried",
                        database.directories().base(),
                        SafeText.of(obstacle.get()));
            }
            schedule();
        }
        stall = obstacle;
    }

    private Steps stepsOf(RocksDatabase db) {
        if (steps == null || steps.db != db) {
            deleteReplacedStore();
            steps = new Steps(db);
        }
        return steps;
    }

    /** No installation can begin meanwhile, because this thread holds the database. */
    private void deleteReplacedStore() {
        try {
            database.directories().deleteOld();
        } catch (IOException e) {
            throw new UnreadableStoreException("cannot delete the files that a copy has replaced: " + e, e);
        }
    }

    /** The work on one open database. What it remembers does not hold for an installed checkpoint. */
    private final class Steps {

        private final RocksDatabase db;
        private final IndexTrimmer index;
        private final ReclaimContext context;
        private final ReclaimWorker worker;
        private @Nullable BlobRewriter blobs;
        private boolean queued;

        Steps(RocksDatabase db) {
            this.db = db;
            RocksShared shared = database.shared();
            SpaceBudget space = reclaiming.space();
            index = new IndexTrimmer(
                    db, space, shared.environment().time(), shared.config().memtableBytes() / 8);
            context = new ReclaimContext(
                    database, db, shards, applied, reclaiming.writes(), reclaiming.rules(), space, index, counts);
            worker = new ReclaimWorker(context);
        }

        void begin() throws RocksDBException {
            deleteTrimmed();
            if (newFiles.getAndSet(false)) {
                worker.deadFiles().examineUnsettled();
            }
            worker.beginRound();
            if (!queued) {
                next();
            }
        }

        void deleteTrimmed() throws RocksDBException {
            for (long shardUid : Set.copyOf(replaced)) {
                replaced.remove(shardUid);
                index.changed(shardUid);
                worker.deadFiles().trimmed(shardUid);
                worker.runs().trimmed(shardUid, true);
            }
            for (long shardUid : Set.copyOf(dropped)) {
                dropped.remove(shardUid);
                trimmed.add(shardUid);
                worker.runs().trimmed(shardUid, true);
                index.dropped(shardUid);
            }
            List<RuntimeException> unreadable = new ArrayList<>();
            for (List<Long> batch : Lists.partition(List.copyOf(trimmed), TRIM_BATCH)) {
                trim(batch, unreadable);
            }
            if (!unreadable.isEmpty()) {
                throw unreadable.get(0);
            }
        }

        /** A shard whose rows cannot be read is left out until its next trim, so that it does not hold up the others. */
        private void trim(List<Long> shardUids, List<RuntimeException> unreadable) throws RocksDBException {
            shardUids.forEach(trimmed::remove);
            newFiles.set(true);
            List<IndexTrimmer.Trim> trims = new ArrayList<>();
            try {
                for (long shardUid : shardUids) {
                    worker.deadFiles().trimmed(shardUid);
                    tolerating(unreadable, same -> worker.runs().trimmed(shardUid, false));
                }
                context.edit(edit -> {
                    for (long shardUid : shardUids) {
                        tolerating(
                                unreadable,
                                same -> index.find(shardUid, shards.garbageBelow(shardUid))
                                        .ifPresent(trims::add));
                    }
                    index.delete(trims);
                });
            } catch (RocksDBException | RuntimeException e) {
                trimmed.addAll(shardUids);
                throw e;
            }
        }

        private void tolerating(List<RuntimeException> failures, DatabaseGuard.Work work) {
            try {
                work.run(db);
            } catch (DamagedStoreException | UnreadableStoreException | MillraceException e) {
                failures.add(e);
            } catch (RocksDBException e) {
                failures.add(new UnreadableStoreException(String.valueOf(e.getMessage()), e));
            }
        }

        void next() throws RocksDBException {
            queued = false;
            boolean more = worker.step();
            Optional<String> obstacle = worker.obstacle();
            deadLogBytes = worker.deadFiles().deadBytes();
            try {
                index.compact();
                more |= collectGarbage();
            } catch (SpaceBudget.NoSpaceException e) {
                obstacle = Optional.ofNullable(e.getMessage());
            }
            if (more) {
                queued = true;
                reclaiming.submit(() -> inBackground(open -> stepsOf(open).next()));
                return;
            }
            report(obstacle);
            // Packing also becomes due without a change: with time, with free space, and when the metadata arrives.
            schedule();
        }

        /** Returns whether it has made progress. */
        private boolean collectGarbage() throws RocksDBException, SpaceBudget.NoSpaceException {
            long garbage = BlobRewriter.garbageBytes(db);
            long all = BlobRewriter.blobBytes(db);
            boolean blocksPacking = worker.wholeBlocks().needsSpace();
            Pressure pressure = context.pressure();
            if (blobs != null
                    && (blobs.remainingFiles() == 0
                            || !Planner.continuesBlobs(garbage, all, blocksPacking, pressure))) {
                blobs = null;
            }
            if (blobs == null
                    && Planner.beginsBlobs(
                            garbage, all, database.shared().config().memtableBytes(), blocksPacking, pressure)) {
                LOG.info(
                        "Store {}: moving live blocks out of blob files; {} of {} bytes are garbage",
                        database.directories().base(),
                        garbage,
                        all);
                blobs = new BlobRewriter(db, database.directories().live(), context.space());
            }
            return blobs != null && blobs.step();
        }
    }
}
