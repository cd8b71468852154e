package io.millrace.node.store;

import com.google.common.collect.Range;
import io.millrace.common.error.MillraceException;
import io.millrace.common.file.SpaceBudget;
import io.millrace.node.store.BlockCursor.RawBlock;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes log files that no longer contain live blocks. Shards with different retention periods share these files, so once at least
 * half of a file is dead, its live blocks are moved into the database as whole blocks and the file is deleted. Not thread-safe.
 */
final class EntryReclaimer {

    private static final Logger LOG = LoggerFactory.getLogger(EntryReclaimer.class);

    /** A step ends when it has moved this much. It needs that much space, because its files are deleted at its end. */
    private static final long MAX_MOVED_BYTES = 64L << 20;

    /** Limits the files examined in one step. For each of them, the step reads how much of each shard it contains. */
    private static final int MAX_FILES = 1000;

    /** A step also ends when it has read this much of the files whose rows are not reliable. */
    private static final long MAX_SCANNED_BYTES = 256L << 20;

    /** A run that finds nothing to delete pauses after this many shards of files, which takes a fraction of a second. */
    private static final int MAX_FRUITLESS_PARTS = 1_000_000;

    private static final long TIMEOUT_MILLIS = 200;

    /** What a file, and each of its entries, may need for other things than blocks. */
    private static final long FILE_OVERHEAD = 1 << 20;

    private static final long ENTRY_OVERHEAD = 1 << 10;

    private final GroupStore store;
    private final LongUnaryOperator firstOffsets;
    private final LongSupplier applied;
    private final Lock applying;
    private final SpaceBudget space;

    /** The first indexes of the files to examine, which take turns after {@link #seen}. */
    private final NavigableSet<Long> pending = new TreeSet<>();

    /** The files that could not be examined or emptied, which wait for the next run. */
    private final Set<Long> postponed = new HashSet<>();

    private long seen = -1;
    private long fruitlessParts;
    private long scannedBytes;
    private Optional<String> obstacle = Optional.empty();

    /** @param firstOffsets see {@link StoredShards#firstInLog} */
    EntryReclaimer(
            GroupStore store, SpaceBudget space, LongUnaryOperator firstOffsets, LongSupplier applied, Lock applying) {
        this.store = store;
        this.space = space;
        this.firstOffsets = firstOffsets;
        this.applied = applied;
        this.applying = applying;
    }

    /** Starts a pass over all files, after a shard was trimmed or dropped. */
    void begin(RocksDatabase db) {
        db.entries().all().forEach(file -> pending.add(file.first()));
    }

    /** Gives the postponed files another turn. */
    void retry() {
        pending.addAll(postponed);
        postponed.clear();
        fruitlessParts = 0;
        obstacle = Optional.empty();
    }

    boolean hasWork() {
        return !pending.isEmpty() || !postponed.isEmpty();
    }

    /** Says why a file was postponed, as the predicate of a sentence. */
    Optional<String> obstacle() {
        return obstacle;
    }

    /** Examines the next files. Returns true if the next step should follow at once. */
    boolean step(RocksDatabase db) throws RocksDBException {
        if (pending.isEmpty() || !knowsShards()) {
            return false;
        }
        long moved = 0;
        scannedBytes = 0;
        List<EntryFiles.Kept> dead = new ArrayList<>();
        long limit = Math.min(MAX_MOVED_BYTES, space.available(SpaceBudget.Priority.SPARE) / 2);
        try (SpaceBudget.Reservation reserved = space.reservation()) {
            for (int files = 0;
                    files < MAX_FILES && moved <= limit && scannedBytes < MAX_SCANNED_BYTES && !pending.isEmpty();
                    files++) {
                seen = Objects.requireNonNullElse(pending.higher(seen), pending.first());
                pending.remove(seen);
                EntryFiles.Kept file = db.entries().from(seen).orElse(null);
                if (file != null) {
                    OptionalLong emptied = emptyIfMostlyDead(db, file, reserved);
                    emptied.ifPresent(bytes -> dead.add(file));
                    moved += emptied.orElse(0);
                }
            }
            if (pending.isEmpty()) {
                seen = -1;
            }
            if (!dead.isEmpty() && delete(db, dead, moved)) {
                fruitlessParts = 0;
            }
            return !pending.isEmpty() && fruitlessParts < MAX_FRUITLESS_PARTS;
        }
    }

    /** Returns the bytes that it has moved if the file can be deleted now. */
    private OptionalLong emptyIfMostlyDead(RocksDatabase db, EntryFiles.Kept file, SpaceBudget.Reservation reserved)
            throws RocksDBException {
        try {
            // After a crash, the blocks of the newest files are not known until the log has been replayed.
            if (file.last() <= applied.getAsLong()) {
                FileContents contents = FileContents.estimate(db, file);
                fruitlessParts += contents.parts().size();
                if (!isMostlyDead(file, contents)) {
                    return OptionalLong.empty();
                }
                if (!contents.reliable()) {
                    scannedBytes += file.bytes();
                    contents = FileContents.of(db, file);
                    if (!isMostlyDead(file, contents)) {
                        return OptionalLong.empty();
                    }
                }
                long living = contents.livingBytes(firstOffsets);
                if (move(db, file, contents, reserved)) {
                    return OptionalLong.of(living);
                }
            }
        } catch (SpaceBudget.NoSpaceException e) {
            obstacle = Optional.ofNullable(e.getMessage());
        } catch (DamagedStoreException | UnreadableStoreException | MillraceException e) {
            obstacle = Optional.of("cannot empty " + file.path() + " (" + e.getMessage() + ")");
        }
        postponed.add(file.first());
        return OptionalLong.empty();
    }

    private boolean isMostlyDead(EntryFiles.Kept file, FileContents contents) {
        long living = contents.livingBytes(firstOffsets);
        boolean allLive =
                !hasCopies(file, living) && contents.parts().stream().allMatch(part -> part.lives(firstOffsets));
        return living == 0 || (!allLive && 2 * living <= file.bytes());
    }

    /** The blocks that a move has copied are stored in the database, so their entries are dead although no part says so. */
    private static boolean hasCopies(EntryFiles.Kept file, long living) {
        return file.bytes() - 2 * living > FILE_OVERHEAD + ENTRY_OVERHEAD * (file.last() - file.first() + 1);
    }

    /** Moves the live blocks out of a file and deletes it, however many they are. Returns false if that is not possible now. */
    boolean remove(RocksDatabase db, EntryFiles.Kept file) throws RocksDBException, SpaceBudget.NoSpaceException {
        if (!Files.exists(file.path())) {
            return true;
        }
        if (file.last() > applied.getAsLong() || !knowsShards()) {
            return false;
        }
        FileContents contents = FileContents.of(db, file);
        try (SpaceBudget.Reservation reserved = space.reservation()) {
            return move(db, file, contents, reserved) && delete(db, List.of(file), contents.livingBytes(firstOffsets));
        }
    }

    /** Until the lock is free, the shards of a newly installed checkpoint may be unknown, and would count as deleted. */
    private boolean knowsShards() {
        if (!lockApplying()) {
            return false;
        }
        applying.unlock();
        return true;
    }

    /** Moves and deletions must be durable first, so that nothing refers to these files after a crash. Returns whether all are gone. */
    private boolean delete(RocksDatabase db, List<EntryFiles.Kept> dead, long moved) throws RocksDBException {
        db.flush();
        long bytes = 0;
        for (EntryFiles.Kept file : dead) {
            try {
                db.entries().delete(file);
                FileContents.forget(db, file);
                bytes += file.bytes();
            } catch (IOException e) {
                LOG.warn("Store {}: {} cannot be deleted", store.directory(), file.path(), e);
            }
        }
        LOG.info(
                "Store {}: deleted {} log files ({} bytes) after moving {} bytes that are still retained",
                store.directory(),
                dead.size(),
                bytes,
                moved);
        return dead.stream().noneMatch(file -> Files.exists(file.path()));
    }

    /** Moves the live blocks of a file into the database, and returns false if one of them cannot be moved now. */
    private boolean move(
            RocksDatabase db, EntryFiles.Kept file, FileContents contents, SpaceBudget.Reservation reserved)
            throws RocksDBException, SpaceBudget.NoSpaceException {
        reserved.add(Math.min(file.bytes(), contents.livingBytes(firstOffsets)), RewriteSpace.priorityOf(file.path()));
        for (FileContents.Part part : contents.parts()) {
            if (part.lives(firstOffsets) && !move(db, file, part)) {
                return false;
            }
        }
        return true;
    }

    private boolean move(RocksDatabase db, EntryFiles.Kept file, FileContents.Part part) throws RocksDBException {
        try (PlacedBlocks placed = new PlacedBlocks(db.entries(), null)) {
            for (RawBlock block : FileContents.places(db, file, part, firstOffsets.applyAsLong(part.shardUid()))) {
                byte[] whole = placed.read(Objects.requireNonNull(block.place()));
                if (!put(db, part.shardUid(), new RawBlock(block.baseOffset(), whole, whole.length, block.place()))) {
                    return false;
                }
            }
        }
        return true;
    }

    /** Excludes the apply thread, which may delete the shard or replace the block with the majority's version. */
    private boolean put(RocksDatabase db, long shardUid, RawBlock block) throws RocksDBException {
        if (!lockApplying()) {
            return false;
        }
        try {
            byte[] key = Keys.block(shardUid, block.baseOffset());
            byte[] now = db.rocks().get(db.records(), db.verified(), key);
            if (now != null
                    && Arrays.equals(now, Objects.requireNonNull(block.place()).encode())) {
                db.rocks().put(db.records(), db.write(), key, block.bytes());
                db.wholeBlocks()
                        .add(shardUid, Range.closedOpen(block.baseOffset(), block.baseOffset() + 1), block.length());
            }
            return true;
        } finally {
            applying.unlock();
        }
    }

    /** A thread that replaces the store holds this lock while it waits for this one. */
    private boolean lockApplying() {
        try {
            return applying.tryLock(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
