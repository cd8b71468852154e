package io.millrace.node.store.reclaim;

import io.millrace.common.env.TimeSource;
import io.millrace.common.file.SpaceBudget;
import io.millrace.node.store.index.DatabaseGuard;
import io.millrace.node.store.index.PackEdit;
import io.millrace.node.store.index.RocksDatabase;
import io.millrace.node.store.log.EntryFiles;
import io.millrace.node.store.reclaim.plan.PackRules;
import io.millrace.node.store.reclaim.plan.Pressure;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.LongSupplier;
import org.rocksdb.RocksDBException;

/**
 * What the surveys and jobs share for one open database.
 *
 * @param applied supplies the index of the last entry that was applied
 * @param writes the activity of all replica groups on this server
 */
record ReclaimContext(
        DatabaseGuard database,
        RocksDatabase db,
        StoredShards shards,
        LongSupplier applied,
        WriteActivity writes,
        PackRules rules,
        SpaceBudget space,
        IndexTrimmer index,
        PackCounts counts) {

    TimeSource time() {
        return database.shared().environment().time();
    }

    boolean hasWaited(long sinceNanos) {
        return time().monotonicNanos() - sinceNanos >= rules.delay().toNanos();
    }

    Pressure pressure() {
        return new Pressure(space.headroom());
    }

    /** After a crash, the blocks of the newest files are not known until the log has been replayed. */
    boolean isApplied(EntryFiles.Kept file) {
        return file.last() <= applied.getAsLong();
    }

    /** Fails unless a job could reserve this much now. */
    void checkSpace(long bytes, SpaceBudget.Priority priority) throws SpaceBudget.NoSpaceException {
        try (SpaceBudget.Reservation probe = space.reservation()) {
            probe.add(bytes, priority);
        }
    }

    /** Says why the live blocks of a file cannot be moved now, if they cannot, as the predicate of a sentence. */
    Optional<String> obstacleToMoving(long liveBytes, Path file) {
        SpaceBudget.Priority priority = RewriteSpace.priorityOf(file);
        try {
            checkSpace(liveBytes, priority);
            return Optional.empty();
        } catch (SpaceBudget.NoSpaceException e) {
            return priority == SpaceBudget.Priority.SPARE
                    ? Optional.of("waits until the log or a checkpoint gives up " + file.getFileName())
                    : Optional.ofNullable(e.getMessage());
        }
    }

    /** A job that is worth doing only for tidiness takes at most half of the spare space. */
    boolean hasSpareSpace(long bytes) {
        return space.available(SpaceBudget.Priority.SPARE) >= 2 * bytes;
    }

    long beginPack() throws IOException {
        return db.packFiles().begin(database.shared().packIds());
    }

    /** Ends long work with a {@link CancellationException} if another thread waits to close or replace the store. */
    void checkOpen() {
        if (database.isAwaited()) {
            throw new CancellationException();
        }
    }

    /** Reads and changes rows while no other thread does, and while the shards are those of the database. */
    void edit(PackEdit.Changes changes) throws RocksDBException {
        database.applying().callUnless(database::isAwaited, () -> {
            PackEdit.write(db, changes);
            return db;
        });
    }

    /** Until this returns, the shards of a newly installed checkpoint may be unknown, and would count as deleted. */
    void awaitShards() throws RocksDBException {
        edit(edit -> {});
    }
}
