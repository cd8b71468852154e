package io.millrace.node.store;

import io.millrace.node.store.BlockCursor.RawBlock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes log files in which no block is alive any more. Shards with different retention share these files. So when at
 * least half of a file is dead, its living blocks move into the database as whole blocks, and the file is deleted. One
 * thread.
 */
final class EntryReclaimer {

    private static final Logger LOG = LoggerFactory.getLogger(EntryReclaimer.class);

    /** Moved in one run, so that the disk is not busy for long; the next run goes on. */
    private static final long MAX_MOVED_BYTES = 256L << 20;

    /** Looked at in one run: of each it reads how much of which shard it has. */
    private static final int MAX_FILES = 1000;

    private static final long TIMEOUT_MILLIS = 200;

    private final GroupStore store;
    private final LongUnaryOperator firstOffsets;
    private final LongSupplier applied;
    private final Lock applying;
    private long seen = -1;
    private int unseen;

    /** As {@link SpaceReclaimer}. */
    EntryReclaimer(GroupStore store, LongUnaryOperator firstOffsets, LongSupplier applied, Lock applying) {
        this.store = store;
        this.firstOffsets = firstOffsets;
        this.applied = applied;
        this.applying = applying;
    }

    /** Something was trimmed or dropped: every file has to be looked at. */
    void begin(RocksDatabase db) {
        unseen = db.entries().all().size();
    }

    /** Looks at the next files; true when others are left for another run. */
    boolean run(RocksDatabase db) throws RocksDBException {
        if (!lockApplying()) {
            return true;
        }
        // Until the lock is free, firstOffsets may not know the shards of a checkpoint that was just installed: they
        // would count as gone.
        applying.unlock();
        long moved = 0;
        List<EntryFiles.Kept> dead = new ArrayList<>();
        List<EntryFiles.Kept> all = db.entries().all();
        List<EntryFiles.Kept> whole = applied(all);
        List<EntryFiles.Kept> next = next(whole);
        unseen -= next.size();
        for (EntryFiles.Kept file : next) {
            FileContents contents = FileContents.of(db, file);
            long living = contents.livingBytes(firstOffsets);
            boolean allLive = contents.parts().stream().allMatch(part -> part.lives(firstOffsets));
            if (living > 0 && (allLive || 2 * living > file.bytes() || moved + living > MAX_MOVED_BYTES)) {
                continue;
            }
            if (living == 0 || move(db, file, contents)) {
                moved += living;
                dead.add(file);
            }
        }
        if (!dead.isEmpty()) {
            delete(db, dead, moved);
        }
        return unseen > 0 || whole.size() < all.size();
    }

    /** After a crash the log is applied again from what was on disk. Before that, nobody knows all blocks of the newest files. */
    private List<EntryFiles.Kept> applied(List<EntryFiles.Kept> files) {
        long index = applied.getAsLong();
        return files.stream().filter(file -> file.last() <= index).toList();
    }

    /** In turn, from behind the last one that was looked at. */
    private List<EntryFiles.Kept> next(List<EntryFiles.Kept> all) {
        List<EntryFiles.Kept> next = new ArrayList<>();
        all.stream().filter(file -> file.first() > seen).limit(MAX_FILES).forEach(next::add);
        all.stream()
                .filter(file -> file.first() <= seen)
                .limit(MAX_FILES - next.size())
                .forEach(next::add);
        if (!next.isEmpty()) {
            seen = next.get(next.size() - 1).first();
        }
        return next;
    }

    /** What was moved, and what was forgotten, has to be on disk first: after a crash nobody may look for it in these files. */
    private void delete(RocksDatabase db, List<EntryFiles.Kept> dead, long moved) throws RocksDBException {
        db.flush();
        long bytes = 0;
        for (EntryFiles.Kept file : dead) {
            try {
                db.entries().delete(file);
                db.rocks().delete(db.state(), db.write(), Keys.logFile(file.first()));
                bytes += file.bytes();
            } catch (IOException e) {
                LOG.warn("Store {}: {} cannot be deleted", store.directory(), file.path(), e);
            }
        }
        LOG.info(
                "Store {}: deleted {} files of the log, {} bytes, after moving {} bytes that are still kept",
                store.directory(),
                dead.size(),
                bytes,
                moved);
    }

    /** Puts the living blocks of a file into the database; false when one of them cannot be moved now. */
    private boolean move(RocksDatabase db, EntryFiles.Kept file, FileContents contents) throws RocksDBException {
        for (FileContents.Part part : contents.parts()) {
            if (part.lives(firstOffsets) && !move(db, file, part)) {
                return false;
            }
        }
        return true;
    }

    private boolean move(RocksDatabase db, EntryFiles.Kept file, FileContents.Part part) throws RocksDBException {
        long before = part.endOffset() - 1;
        while (before >= 0) {
            RawBlock block;
            try (PlacedBlocks placed = new PlacedBlocks(db.entries(), null);
                    BlockCursor cursor = new BlockCursor(db, part.shardUid(), db.verified(), placed)) {
                Optional<RawBlock> found = cursor.seekBefore(before);
                if (found.isEmpty()) {
                    return true;
                }
                block = found.get();
            } catch (DamagedStoreException | UnreadableStoreException e) {
                LOG.warn("Store {}: a block of {} stays there: {}", store.directory(), file.path(), e.getMessage());
                return false;
            }
            Place place = block.place();
            if (place != null && place.index() < file.first()) {
                return true;
            }
            if (place != null && !put(db, part.shardUid(), block)) {
                return false;
            }
            before = block.baseOffset() - 1;
        }
        return true;
    }

    /** Not while the log is applied: the shard may go, or the block be replaced by that of the majority. */
    private boolean put(RocksDatabase db, long shardUid, RawBlock block) throws RocksDBException {
        if (!lockApplying()) {
            return false;
        }
        try {
            byte[] key = Keys.block(shardUid, block.baseOffset());
            byte[] now = db.rocks().get(db.records(), db.verified(), key);
            if (now != null && Place.is(now)) {
                db.rocks().put(db.records(), db.write(), key, block.bytes());
            }
            return true;
        } finally {
            applying.unlock();
        }
    }

    /** Who replaces the store holds this lock and waits for us. */
    private boolean lockApplying() {
        try {
            return applying.tryLock(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
