package io.millrace.node.store;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.file.FileTree;
import io.millrace.common.id.ProducerId;
import io.millrace.common.log.LogFile;
import io.millrace.common.log.LogReader;
import io.millrace.raft.EntryFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.rocksdb.Checkpoint;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The store of one replica group: blocks and rows in one RocksDB that can be replaced as a whole. Reads and background work
 * run on any thread; {@link #batch}, {@link #write}, {@link #replace} belong to whoever applies the log, one at a time.
 * While the store is closed or being replaced, readers get a {@link MillraceException} UNAVAILABLE.
 */
public final class GroupStore implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(GroupStore.class);

    private final StoreDirectories directories;
    private final RocksShared shared;
    /** Readers of {@link #database} hold the read lock for the time they use it; who replaces it, the write lock. */
    private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock();

    private volatile @Nullable RocksDatabase database;
    private volatile @Nullable LogReader log;
    /** Highest log index that a place names, -1 without one. */
    private volatile long placed = -1;

    private final PlacedBytes placedBytes = new PlacedBytes();

    /**
     * Names a store; {@link #open} opens it.
     *
     * @param directory everything it keeps is in there; made when missing
     */
    public GroupStore(Path directory, RocksShared shared) {
        directories = new StoreDirectories(directory);
        this.shared = shared;
    }

    public Path directory() {
        return directories.base();
    }

    RocksShared shared() {
        return shared;
    }

    /** Says where blocks can be read that lie in the log and in none of the store's files yet. */
    public void attachLog(LogReader reader) {
        log = reader;
    }

    /** True for files of a checkpoint that are never written again, so that two stores may share them. */
    public static boolean isNeverChanged(String name) {
        return name.endsWith(".sst") || name.endsWith(".blob") || name.startsWith(EntryFiles.DIRECTORY + "/");
    }

    /**
     * Opens the store, empty when it is new, after ending what a crash may have interrupted.
     *
     * @throws StorageFailedException DAMAGED also when damage was found in it the last time: RocksDB looks at most of its files only
     *     when it uses them, and would open it and find the damage again
     */
    public void open() {
        lock.writeLock().lock();
        try {
            directories.recover();
            if (directories.isMarkedDamaged()) {
                throw StorageFailedException.stillDamaged(directory());
            }
            opened(RocksDatabase.open(directories.live(), shared));
        } catch (IOException e) {
            throw StorageFailedException.of(directory(), "opening it", e);
        } finally {
            lock.writeLock().unlock();
        }
    }

    /**
     * Puts a damaged database aside and opens an empty one in its place. The one that was put aside before is deleted.
     *
     * @return where the damaged one lies now
     */
    public Path putAside() {
        lock.writeLock().lock();
        try {
            closeDatabase();
            Path aside = directories.putAside();
            opened(RocksDatabase.open(directories.live(), shared));
            return aside;
        } catch (IOException e) {
            throw StorageFailedException.of(directory(), "putting its damaged files aside", e);
        } finally {
            lock.writeLock().unlock();
        }
    }

    private void opened(RocksDatabase opened) {
        database = opened;
        placed = own("reading the last place in the log", GroupStore::placedRow);
        placedBytes.beginAfter(placed);
    }

    private static long placedRow(RocksDatabase db) throws RocksDBException {
        byte[] row = db.rocks().get(db.state(), db.verified(), Keys.placed());
        return row == null ? -1 : ByteBuffer.wrap(row).getLong();
    }

    /** Row that {@link StoreBatch#putApplied} wrote last. */
    public Optional<byte[]> appliedRow() {
        return own("reading the applied position", GroupStore::appliedRow);
    }

    /** Hands over all shard rows, then all producer rows, in key order. */
    public void load(RowVisitor visitor) {
        run("loading its state", db -> visitRows(db, visitor));
    }

    /** A new batch, to be written before the next {@link #replace}. */
    public StoreBatch batch(int expectedBytes) {
        return new StoreBatch(current(), expectedBytes);
    }

    /**
     * Writes a batch, all or nothing.
     *
     * @throws StorageFailedException when it cannot; the process must end
     */
    public void write(StoreBatch batch) {
        // First, so that a checkpoint that sees the batch also copies its log entry.
        placed = Math.max(placed, batch.placedIndex());
        run("writing", db -> db.rocks().write(db.write(), batch.batch()));
        placedBytes.add(batch.placedIndex(), batch.placedBytes());
    }

    /** A file of the log is complete and may be deleted: it becomes the store's if blocks may lie in it. Durable when it returns. */
    public void keep(LogFile file) {
        if (placed >= file.first()) {
            own("keeping a file of the log", db -> {
                db.entries().keep(file);
                noteContents(db, file);
                return file;
            });
        }
    }

    /** Now, while it costs least. Where that fails, whoever gives space back tries again. */
    private void noteContents(RocksDatabase db, LogFile file) throws RocksDBException {
        try {
            Optional<EntryFiles.Kept> kept = db.entries().from(file.first());
            if (kept.isPresent()) {
                FileContents.note(
                        db,
                        kept.get(),
                        placedBytes.take(kept.get().first(), kept.get().last()));
            }
        } catch (DamagedStoreException | UnreadableStoreException | MillraceException e) {
            LOG.warn("What is in {} is not known yet", file.path(), e);
        }
    }

    /** The log loses all up to an index: what lies in no file of the store yet goes into a new one. */
    public void logIsCut(long upTo) {
        own("keeping entries of the log", db -> {
            long from = unkept(db);
            long to = Math.min(placed, upTo);
            if (from <= to) {
                db.entries().write(from, to, path -> EntryFile.write(path, from, to, index -> command(db, index)));
            }
            return to;
        });
    }

    /** First entry that may hold blocks and is in no file of the store. */
    private long unkept(RocksDatabase db) {
        LogReader reader = log;
        long kept = db.entries().last();
        return reader == null || kept >= placed ? Long.MAX_VALUE : Math.max(kept + 1, reader.firstIndex());
    }

    private @Nullable ByteBuffer command(RocksDatabase db, long index) {
        LogReader reader = log;
        ByteBuffer command = reader == null ? null : reader.command(index);
        return command != null ? command : db.entries().command(index).orElse(null);
    }

    /** Bytes of the log's files that are the store's; 0 while it is closed or being replaced. */
    public long logFileBytes() {
        if (!lock.readLock().tryLock()) {
            return 0;
        }
        try {
            RocksDatabase db = database;
            return db == null ? 0 : db.entries().bytes();
        } finally {
            lock.readLock().unlock();
        }
    }

    /** Makes everything that was written before the call durable. Slow; any thread. */
    public void flush() {
        run("flushing", db -> db.flush());
    }

    /** Begins to make everything durable that was written before the call, and nothing after it. Quick. */
    public void beginFlush() {
        run("beginning a flush", RocksDatabase::beginFlush);
    }

    /** Waits for what {@link #beginFlush} began. Slow; any thread. */
    public void endFlush() {
        run("flushing", RocksDatabase::endFlush);
    }

    /** Lets a reader walk a shard's blocks, checked by RocksDB; the cursor is valid only inside. */
    public <T> T read(long shardUid, Function<BlockCursor, T> reading) {
        return shared(db -> {
            try (BlockCursor cursor =
                    new BlockCursor(db, shardUid, db.verified(), new PlacedBlocks(db.entries(), log))) {
                return reading.apply(cursor);
            }
        });
    }

    /** As {@link #read}, for who wants to know headers: of blocks in the log the cursor gives nothing else. */
    public <T> T headers(long shardUid, Function<BlockCursor, T> reading) {
        return shared(db -> {
            try (BlockCursor cursor = new BlockCursor(db, shardUid, db.verified(), null)) {
                return reading.apply(cursor);
            }
        });
    }

    /** As {@link #read}, for whoever reads everything once: leaves the cache of keys as it is. */
    public <T> T scan(long shardUid, Function<BlockCursor, T> reading) {
        return shared(db -> {
            try (BlockCursor cursor =
                    new BlockCursor(db, shardUid, db.scanning(), new PlacedBlocks(db.entries(), log))) {
                return reading.apply(cursor);
            }
        });
    }

    /** As {@link #read} without RocksDB's checks of blobs: only to find out what is damaged. Of blocks in the log it gives the headers alone. */
    public <T> T inspect(long shardUid, Function<BlockCursor, T> reading) {
        return shared(db -> {
            try (BlockCursor cursor = BlockCursor.lenient(db, shardUid)) {
                return reading.apply(cursor);
            }
        });
    }

    /** Puts a block over a damaged one. */
    public void putBlock(long shardUid, long baseOffset, byte[] block) {
        run(
                "repairing a block",
                db -> db.rocks().put(db.records(), db.write(), Keys.block(shardUid, baseOffset), block));
    }

    /** What cannot be mended block by block: gives what to throw, and the next {@link #open} finds the store damaged. */
    public StorageFailedException beyondRepair(DamagedStoreException found) {
        return remembered(StorageFailedException.keysDamaged(directory(), found));
    }

    /** Makes a durable image of the store by hard links; the caller deletes the directory. Any thread. */
    public Path checkpoint() {
        return own("making a checkpoint", db -> {
            try (Checkpoint checkpoint = Checkpoint.create(db.rocks())) {
                Path path = directories.newCheckpoint();
                Lock files = db.entries().use();
                files.lock();
                try {
                    checkpoint.createCheckpoint(path.toString());
                    addEntries(db, path);
                } finally {
                    files.unlock();
                }
                return path;
            }
        });
    }

    /** What the image's places name: all files of the store, and one with what Raft has not closed yet. */
    private void addEntries(RocksDatabase db, Path image) throws IOException {
        long last = placed;
        long unkept = unkept(db);
        if (unkept <= last) {
            Path directory = Files.createDirectories(image.resolve(EntryFiles.DIRECTORY));
            EntryFile.write(
                    directory.resolve(EntryFiles.name(unkept, last)), unkept, last, index -> command(db, index));
        }
        db.entries().linkTo(image);
    }

    /** Row of the applied position in a checkpoint's directory. */
    public Optional<byte[]> appliedRowOf(Path checkpoint) {
        try (RocksDatabase image = RocksDatabase.openReadOnly(checkpoint, shared)) {
            return appliedRow(image);
        } catch (RocksDBException e) {
            throw StorageFailedException.of(checkpoint, "reading the applied position", e);
        }
    }

    /** An empty directory on the store's file system for a checkpoint to be installed. */
    public Path newStaging() throws IOException {
        return directories.newStaging();
    }

    /** Replaces the store by what lies in the staging directory. Readers see the former, UNAVAILABLE, or the new state. */
    public void replace() {
        try {
            directories.commitStaging();
            lock.writeLock().lock();
            try {
                closeDatabase();
                directories.swap();
                opened(RocksDatabase.open(directories.live(), shared));
            } finally {
                lock.writeLock().unlock();
            }
            directories.deleteOld();
        } catch (IOException e) {
            throw StorageFailedException.of(directory(), "installing a checkpoint", e);
        }
    }

    /** Deletes a directory that {@link #checkpoint} made. */
    public void deleteCheckpoint(Path checkpoint) throws IOException {
        FileTree.delete(checkpoint);
    }

    /** Runs background work on the database unless it is closed; damage and other errors come out as RocksDB says them. */
    void background(Work<RocksDatabase> work) throws RocksDBException {
        lock.readLock().lock();
        try {
            RocksDatabase db = database;
            if (db != null) {
                work.run(db);
            }
        } finally {
            lock.readLock().unlock();
        }
    }

    /** Reads a number that RocksDB reports, 0 while the store is closed or being replaced. */
    public long property(String name) {
        if (!lock.readLock().tryLock()) {
            return 0;
        }
        try {
            RocksDatabase db = database;
            return db == null ? 0 : db.rocks().getAggregatedLongProperty(name);
        } catch (RocksDBException e) {
            return 0;
        } finally {
            lock.readLock().unlock();
        }
    }

    @Override
    public void close() {
        lock.writeLock().lock();
        try {
            closeDatabase();
        } finally {
            lock.writeLock().unlock();
        }
    }

    private void closeDatabase() {
        RocksDatabase db = database;
        database = null;
        if (db != null) {
            db.close();
        }
    }

    private RocksDatabase current() {
        RocksDatabase db = database;
        if (db == null) {
            throw new IllegalStateException("store " + directory() + " is not open");
        }
        return db;
    }

    /** For the replica's own work: waits for a replacement, and an error is the end. */
    private <T> T own(String doing, Access<T> access) {
        lock.readLock().lock();
        try {
            return access.on(current());
        } catch (RocksDBException e) {
            throw remembered(StorageFailedException.of(directory(), doing, e));
        } catch (IOException e) {
            throw StorageFailedException.of(directory(), doing, e);
        } finally {
            lock.readLock().unlock();
        }
    }

    /** The next {@link #open} has to know of damage. */
    private StorageFailedException remembered(StorageFailedException failure) {
        if (failure.kind() == StorageFailedException.Kind.DAMAGED) {
            try {
                directories.markDamaged();
            } catch (IOException e) {
                failure.addSuppressed(e);
            }
        }
        return failure;
    }

    private void run(String doing, Work<RocksDatabase> work) {
        own(doing, db -> {
            work.run(db);
            return db;
        });
    }

    /** For callers from outside: never waits for a replacement. */
    private <T> T shared(Function<RocksDatabase, T> access) {
        if (!lock.readLock().tryLock()) {
            throw unavailable();
        }
        try {
            RocksDatabase db = database;
            if (db == null) {
                throw unavailable();
            }
            return access.apply(db);
        } finally {
            lock.readLock().unlock();
        }
    }

    private static MillraceException unavailable() {
        return new MillraceException(ErrorCode.UNAVAILABLE, "the replica's store is closed or being rebuilt");
    }

    private static Optional<byte[]> appliedRow(RocksDatabase db) throws RocksDBException {
        return Optional.ofNullable(db.rocks().get(db.state(), db.verified(), Keys.applied()));
    }

    private static void visitRows(RocksDatabase db, RowVisitor visitor) throws RocksDBException {
        try (RocksIterator rows = db.rocks().newIterator(db.state(), db.verified())) {
            for (rows.seek(new byte[] {Keys.SHARD}); rows.isValid(); rows.next()) {
                ByteBuffer key = ByteBuffer.wrap(rows.key());
                if (key.get() != Keys.SHARD) {
                    break;
                }
                visitor.shard(key.getLong(), rows.value());
            }
            rows.status();
            for (rows.seek(new byte[] {Keys.PRODUCER}); rows.isValid(); rows.next()) {
                ByteBuffer key = ByteBuffer.wrap(rows.key());
                if (key.get() != Keys.PRODUCER) {
                    break;
                }
                visitor.producer(key.getLong(), new ProducerId(key.getLong(), key.getLong()), rows.value());
            }
            rows.status();
        }
    }

    /** Receives stored rows. */
    public interface RowVisitor {

        void shard(long shardUid, byte[] row);

        void producer(long shardUid, ProducerId producer, byte[] row);
    }

    /** Work that RocksDB may refuse. */
    @FunctionalInterface
    interface Work<D> {
        void run(D database) throws RocksDBException;
    }

    @FunctionalInterface
    private interface Access<T> {
        T on(RocksDatabase database) throws RocksDBException, IOException;
    }
}
