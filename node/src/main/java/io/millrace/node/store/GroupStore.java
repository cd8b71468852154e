package io.millrace.node.store;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.LogFile;
import io.millrace.common.log.LogReader;
import io.millrace.node.queuestate.Rows;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.shard.TimeIndex;
import io.millrace.node.store.files.DamagedStoreException;
import io.millrace.node.store.files.StorageFailedException;
import io.millrace.node.store.files.StoreDirectories;
import io.millrace.node.store.files.StoreDisk;
import io.millrace.node.store.files.StoreFaults;
import io.millrace.node.store.files.UnreadableStoreException;
import io.millrace.node.store.index.ApplyLock;
import io.millrace.node.store.index.BlockCursor;
import io.millrace.node.store.index.DatabaseGuard;
import io.millrace.node.store.index.LogKeeper;
import io.millrace.node.store.index.QueueRows;
import io.millrace.node.store.index.Retirements;
import io.millrace.node.store.index.RocksDatabase;
import io.millrace.node.store.index.RocksShared;
import io.millrace.node.store.index.RowVisitor;
import io.millrace.node.store.index.StateRows;
import io.millrace.node.store.index.StoreBatch;
import io.millrace.node.store.index.TransactionRows;
import io.millrace.node.store.log.EntryFiles;
import io.millrace.node.store.log.PositionFiles;
import io.millrace.node.store.pack.Pack;
import io.millrace.node.store.pack.PackFiles;
import io.millrace.node.store.pack.PackTotals;
import io.millrace.node.store.reclaim.Reclaiming;
import io.millrace.node.store.reclaim.SpaceReclaimer;
import io.millrace.node.store.reclaim.StoredShards;
import io.millrace.node.store.transfer.CheckpointFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.rocksdb.RocksDBException;

/**
 * The store of one replica group: its blocks and state rows, in a RocksDB database that can be replaced as a whole. {@link DatabaseGuard} controls
 * access to the database, and {@link LogKeeper} retains the log entries that hold the blocks.
 *
 * <p>Reads and background work may run on any thread. Only the thread that applies the log may call {@link #batch}, {@link #write} and {@link
 * #replace}. While the store is closed or being replaced, readers get a {@link MillraceException} with the code UNAVAILABLE.
 */
public final class GroupStore implements AutoCloseable {

    private final StoreDirectories directories;

    private final DatabaseGuard database;
    private final LogKeeper log = new LogKeeper();
    private final CheckpointFiles checkpoints;
    private final Set<Long> suspectPacks = ConcurrentHashMap.newKeySet();

    /**
     * Creates a closed store; see {@link #open}.
     *
     * @param directory holds all files of the store, and is created if it is missing
     */
    public GroupStore(Path directory, RocksShared shared) {
        database = new DatabaseGuard(directory, shared);
        directories = database.directories();
        checkpoints = new CheckpointFiles(database, log);
    }

    public Path directory() {
        return directories.base();
    }

    public StoreDisk disk() {
        return database.disk();
    }

    public StoreFaults faults() {
        return disk().faults();
    }

    public ApplyLock applying() {
        return database.applying();
    }

    public CheckpointFiles checkpoints() {
        return checkpoints;
    }

    /**
     * Returns the background work of this store, which begins when it is told of a change.
     *
     * @param applied supplies the index of the last entry that was applied
     */
    public SpaceReclaimer reclaimer(Reclaiming reclaiming, StoredShards shards, LongSupplier applied) {
        return new SpaceReclaimer(database, reclaiming, shards, applied);
    }

    /** Sets the log from which blocks are read until they are in one of the store's files. */
    public void attachLog(LogReader reader) {
        log.attach(reader);
    }

    /** Returns whether a file of a checkpoint is a pack. Files of that name have the same contents on all replicas and at all times. */
    public static boolean isPack(String name) {
        return PackFiles.isPack(name);
    }

    /** Returns whether a directory holds packs, log files or their positions, of which there are too many to list often. */
    public static boolean isRecordDirectory(Path directory) {
        return directory.endsWith(PackFiles.DIRECTORY)
                || directory.endsWith(EntryFiles.DIRECTORY)
                || directory.endsWith(PositionFiles.DIRECTORY);
    }

    /** Returns the directory with the files that a stopped store would open. */
    public static Path filesOfStopped(Path directory) {
        return StoreDirectories.newest(directory);
    }

    /** Lets the copy of a store open although corruption was found in it, because no other replica is left. */
    public void forgetDamage() throws IOException {
        directories.unmarkDamaged();
    }

    /**
     * Finishes any operation that a crash interrupted, and opens the store. A new store is empty.
     *
     * @throws StorageFailedException of kind DAMAGED also if corruption was found during the previous run. RocksDB checks most files only
     *     when it uses them, so it would open successfully and then hit the same corruption.
     */
    public void open() {
        try {
            database.reopen(this::recover, this::opened);
        } catch (IOException e) {
            throw StorageFailedException.of(directory(), "opening it", e);
        }
    }

    private Path recover() throws IOException {
        directories.recover();
        if (directories.isMarkedDamaged()) {
            throw StorageFailedException.stillDamaged(directory());
        }
        Optional<Path> unreadable = directories.stillUnreadable();
        if (unreadable.isPresent()) {
            throw StorageFailedException.stillUnreadable(directory(), unreadable.get());
        }
        return directories.live();
    }

    /**
     * Moves a corrupt database aside and opens an empty one. A database that was moved aside earlier is deleted.
     *
     * @return the new location of the corrupt database
     */
    public Path putAside() {
        try {
            return database.reopen(directories::putAside, this::opened);
        } catch (IOException e) {
            throw StorageFailedException.of(directory(), "moving its corrupt files aside", e);
        }
    }

    private void opened() {
        database.run("reading the last log position", log::load);
        // RocksDB does not sync the name of a directory that it creates.
        database.call("syncing its directory", db -> {
            disk().sync(directory());
            db.entries().syncNames();
            return db;
        });
        database.call("deleting what a crash has left", db -> {
            Retirements.unfinishedPacks(db);
            return Retirements.logFiles(db, db.entries().superseded());
        });
    }

    /** Returns the row that {@link StoreBatch#putApplied} wrote last. */
    public Optional<byte[]> appliedRow() {
        return database.call("reading the applied position", StateRows::applied);
    }

    /** Visits all shard rows and then all producer rows, in key order. */
    public void load(RowVisitor visitor) {
        database.run("loading its state", db -> StateRows.visit(db, visitor));
    }

    /** Visits the numbers of the transactions that have ended recently, with the log indexes that ended them, in order. */
    public void loadEndedTransactions(BiConsumer<Long, List<Long>> visitor) {
        database.run("loading its transactions", db -> TransactionRows.visitEnded(db, visitor));
    }

    /** Visits a shard's closed time spans that end after an offset, in order, while the visitor returns true. */
    public void visitTimeSpans(long shardUid, long afterOffset, Predicate<TimeIndex.Span> visitor) {
        database.read(db -> {
            try {
                StateRows.visitTimeSpans(db, shardUid, afterOffset, visitor);
                return db;
            } catch (RocksDBException e) {
                throw new MillraceException(
                        ErrorCode.CORRUPT, "the time index of shard " + shardUid + " cannot be read", e);
            }
        });
    }

    /** Returns the first hidden ranges of a shard that overlap a range, in order. */
    public List<OffsetRange> hiddenRanges(long shardUid, OffsetRange range, int maxRanges) {
        return database.read(db -> {
            try {
                return StateRows.hiddenRanges(db, shardUid, range, maxRanges);
            } catch (RocksDBException e) {
                throw new MillraceException(
                        ErrorCode.CORRUPT, "The hidden ranges of shard " + shardUid + " cannot be read.", e);
            }
        });
    }

    /** Returns the row of a shard, unless it was dropped. */
    public Optional<byte[]> shardRow(long shardUid) {
        return database.read(db -> {
            try {
                return StateRows.shard(db, shardUid);
            } catch (RocksDBException e) {
                throw new MillraceException(ErrorCode.CORRUPT, "The row of shard " + shardUid + " cannot be read.", e);
            }
        });
    }

    /** Returns the rows of the group's queues. */
    public Rows queueRows() {
        return new QueueRows(database);
    }

    /** Returns a new batch, which must be written before the next {@link #replace}. */
    public StoreBatch batch(int expectedBytes) {
        return new StoreBatch(database.current(), directory(), expectedBytes);
    }

    /**
     * Writes a batch atomically.
     *
     * @throws StorageFailedException if the write fails; the process must halt
     */
    public void write(StoreBatch batch) {
        log.beforeWrite(batch, faults());
        database.run("writing", db -> batch.write());
        log.afterWrite(batch);
    }

    /** Durably keeps a closed log file, which Raft may delete afterwards, if it may hold blocks. */
    public void keep(LogFile file) {
        if (log.mayHoldBlocks(file)) {
            database.call("retaining a log file", db -> {
                log.keep(db, file);
                return file;
            });
        }
    }

    /** Prepares for the log to be truncated up to an index, by copying the entries that are in none of the store's files yet. */
    public void logIsCut(long upTo) {
        database.call("retaining log entries", db -> {
            log.keepUpTo(db, upTo);
            return upTo;
        });
    }

    /**
     * Prepares for a new log that continues after an index. A checkpoint may have later entries of the old log, which would be read in
     * place of the new ones.
     */
    public void forgetEntriesAfter(long index) {
        database.call("removing log entries", db -> {
            if (!Retirements.logFiles(db, db.entries().cutAfter(index)).isEmpty()) {
                throw new IOException("the index refers to log entries after its position " + index);
            }
            return index;
        });
    }

    /** Returns the size of the log files that the store keeps, or 0 while it is closed or being replaced. */
    public long logFileBytes() {
        return database.tryRead(db -> db.entries().bytes(), () -> 0L);
    }

    /** Returns the sums of the packs, which are 0 while they cannot be read. */
    public PackTotals packTotals() {
        return database.packTotals();
    }

    /**
     * Verifies the framing of the next log file, and has it rewritten if that is corrupt.
     *
     * @param after the result of the previous call, or -1
     * @return the file's first index, or empty if there are no more files
     */
    public Optional<Long> verifyNextLogFile(long after) {
        return database.withFiles(
                "verifying a log file",
                db -> db.entries().next(after + 1).map(file -> {
                    if (!db.entries().misframedEntries(file).isEmpty()) {
                        faults().corruptFraming(file.path());
                    }
                    return file.first();
                }));
    }

    /** Scans all log files, and returns the indexes of the entries whose blocks a checkpoint could not read because of corrupt framing. */
    public Set<Long> misframedEntries() {
        return database.withFiles(
                "verifying its log files",
                db -> db.entries().all().stream()
                        .flatMap(file -> db.entries().misframedEntries(file).stream())
                        .collect(Collectors.toSet()));
    }

    public List<Long> packIds() {
        return database.call(
                "listing its packs",
                db -> db.packs().all().stream().map(Pack::id).toList());
    }

    /** Returns the size of the closed log files that are not final, and of the blocks in the database. */
    public long unpackedBytes() {
        return database.tryRead(db -> db.entries().unsettledBytes(), () -> 0L)
                + property("rocksdb.live-blob-file-size")
                - property("rocksdb.live-blob-file-garbage-size");
    }

    /** Returns the size of the deleted records in packs and in the database. */
    public long deadBytes() {
        PackTotals packs = packTotals();
        return Math.max(0, packs.bytes() - packs.liveBytes()) + property("rocksdb.live-blob-file-garbage-size");
    }

    /** Makes all earlier writes durable. This is slow, and may be called on any thread. */
    public void flush() {
        database.run("flushing", db -> db.flush());
    }

    /** Starts to make all earlier writes durable, and no later ones. This returns quickly unless writes are stalled. */
    public void beginFlush() {
        database.run("beginning a flush", RocksDatabase::beginFlush);
    }

    /** Waits for the flush that {@link #beginFlush} started. This is slow, and may be called on any thread. */
    public void endFlush() {
        database.run("flushing", RocksDatabase::endFlush);
    }

    /** Reads a shard's blocks with RocksDB's checksum verification. The cursor is valid only during the call. */
    public <T> T read(long shardUid, Function<BlockCursor, T> reading) {
        return database.withCursor(db -> log.cursor(db, shardUid, true), reading);
    }

    /** Like {@link #read}, but the cursor returns only the headers of blocks that are stored in the log or in packs. */
    public <T> T headers(long shardUid, Function<BlockCursor, T> reading) {
        return database.withCursor(db -> BlockCursor.verified(db, shardUid, true, null), reading);
    }

    /** Like {@link #read}, for a single pass over all blocks. It does not fill the key cache. */
    public <T> T scan(long shardUid, Function<BlockCursor, T> reading) {
        return database.withCursor(db -> log.cursor(db, shardUid, false), reading);
    }

    /** Like {@link #headers}, but without RocksDB's verification of blobs. Use it only to locate corruption. */
    public <T> T inspect(long shardUid, Function<BlockCursor, T> reading) {
        return database.withCursor(db -> BlockCursor.lenient(db, shardUid), reading);
    }

    /** Overwrites a corrupt block. The caller holds the {@link ApplyLock}. */
    public void putBlock(long shardUid, long baseOffset, byte[] block) {
        markRepaired(shardUid, baseOffset);
        database.run("repairing a block", db -> {
            try (StoreBatch batch = batch(block.length)) {
                batch.putBlock(shardUid, baseOffset, block);
                batch.write();
            }
        });
    }

    /** Records corruption that cannot be repaired block by block, so that the next {@link #open} fails, and returns the exception to throw. */
    public StorageFailedException beyondRepair(DamagedStoreException found) {
        return database.remember(StorageFailedException.keysDamaged(directory(), found));
    }

    /** Durably notes that a block is about to be repaired. The repair is in the database, so its log file stays corrupt. */
    public void markRepaired(long shardUid, long offset) {
        try {
            inspect(shardUid, cursor -> cursor.runAt(offset)).ifPresent(run -> suspectPacks.add(run.pack()));
        } catch (DamagedStoreException | UnreadableStoreException reportedByTheRepair) {
            // The index itself is corrupt.
        }
        database.call("repairing a block", db -> directories.markRepaired());
    }

    /** Returns the IDs of the packs in which blocks were repaired. Whoever verifies the rest of them removes them. */
    public Set<Long> suspectPacks() {
        return suspectPacks;
    }

    /** Returns whether a block was repaired since the store was last replaced. */
    public boolean wasRepaired() {
        return directories.isMarkedRepaired();
    }

    /**
     * Replaces the store with a checkpoint. Readers see the old state, UNAVAILABLE, or the new state. The next round of the {@link
     * #reclaimer} deletes the old files.
     *
     * @param staged the result of {@link CheckpointFiles#stage}
     */
    public void replace(Checkpoint checkpoint, Path staged) {
        try {
            checkpoints.commit(checkpoint, staged);
            database.reopen(this::swap, this::opened);
        } catch (IOException e) {
            throw StorageFailedException.of(directory(), "installing a checkpoint", e);
        }
    }

    private Path swap() throws IOException {
        directories.swap();
        return directories.live();
    }

    /** Returns a numeric property of RocksDB, or 0 while the store is closed or being replaced. */
    public long property(String name) {
        return database.tryRead(db -> property(db, name), () -> 0L);
    }

    private static long property(RocksDatabase db, String name) {
        try {
            return db.rocks().getAggregatedLongProperty(name);
        } catch (RocksDBException e) {
            return 0;
        }
    }

    @Override
    public void close() {
        database.close();
    }
}
