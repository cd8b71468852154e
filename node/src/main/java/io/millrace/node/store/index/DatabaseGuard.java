package io.millrace.node.store.index;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.node.store.files.StorageFailedException;
import io.millrace.node.store.files.StoreDirectories;
import io.millrace.node.store.files.StoreDisk;
import io.millrace.node.store.pack.PackTotals;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/**
 * Holds the open database of a store, and ensures that it is not closed or replaced while it is in use. Each access method defines whether the
 * caller waits for a replacement, and how failures are reported. Thread-safe.
 */
public final class DatabaseGuard implements AutoCloseable {

    private final StoreDirectories directories;
    private final RocksShared shared;
    private final StoreDisk disk;
    private final ApplyLock applying = new ApplyLock();

    /** Users of {@link #database} hold the read lock. Opening, replacing and closing it take the write lock. */
    private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock();

    private volatile @Nullable RocksDatabase database;

    public DatabaseGuard(Path directory, RocksShared shared) {
        this.shared = shared;
        disk = shared.diskOf(directory);
        directories = new StoreDirectories(directory, disk);
    }

    public StoreDirectories directories() {
        return directories;
    }

    public RocksShared shared() {
        return shared;
    }

    public StoreDisk disk() {
        return disk;
    }

    public ApplyLock applying() {
        return applying;
    }

    /**
     * Closes the database, changes its directories, and opens it again, all while other users are excluded.
     *
     * @param change runs while the database is closed
     * @param onOpen runs before any other thread can use the new database
     * @return the result of the change
     */
    public <T> T reopen(DirectoryChange<T> change, Runnable onOpen) throws IOException {
        lock.writeLock().lock();
        try {
            closeDatabase();
            T result = change.apply();
            database = RocksDatabase.open(directories.live(), shared, disk);
            onOpen.run();
            return result;
        } catch (StorageFailedException e) {
            // Corruption that keeps a database from opening is found again without a mark.
            throw e.kind() == StorageFailedException.Kind.UNREADABLE ? remember(e) : e;
        } finally {
            lock.writeLock().unlock();
        }
    }

    /** Returns the database without locking it. Only the thread that also replaces it may call this. */
    public RocksDatabase current() {
        RocksDatabase db = database;
        if (db == null) {
            throw new IllegalStateException("store " + directories.base() + " is not open");
        }
        return db;
    }

    /**
     * Does the replica's own work, waiting for a replacement to finish.
     *
     * @throws StorageFailedException on any error; the process must halt
     */
    public <T> T call(String doing, Access<T> access) {
        lock.readLock().lock();
        try {
            return access.on(current());
        } catch (RocksDBException e) {
            StorageFailedException.unreadableFile(e)
                    .ifPresent(file -> disk.faults().readFailed(file, e));
            throw remember(StorageFailedException.of(directories.base(), doing, e));
        } catch (IOException e) {
            throw StorageFailedException.of(directories.base(), doing, e);
        } finally {
            lock.readLock().unlock();
        }
    }

    /** Like {@link #call}, without a result. */
    public void run(String doing, Work work) {
        call(doing, db -> {
            work.run(db);
            return db;
        });
    }

    /** Like {@link #call}, for work during which no log file or pack is deleted. */
    public <T> T withFiles(String doing, Access<T> work) {
        return call(doing, db -> {
            Lock files = db.guard().pin();
            files.lock();
            try {
                return work.on(db);
            } finally {
                files.unlock();
            }
        });
    }

    /** Returns whether this database is the open one. */
    public boolean isOpen(RocksDatabase db) {
        return tryRead(open -> open == db, () -> false);
    }

    /** Does background work unless the database is closed. RocksDB's errors, including corruption, are not translated. */
    public void background(Work work) throws RocksDBException {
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

    /** Reads without waiting, and returns the fallback while the database is closed or being replaced. */
    public <T> T tryRead(Function<RocksDatabase, T> access, Supplier<T> fallback) {
        if (!lock.readLock().tryLock()) {
            return fallback.get();
        }
        try {
            RocksDatabase db = database;
            return db == null ? fallback.get() : access.apply(db);
        } finally {
            lock.readLock().unlock();
        }
    }

    /** Reads without waiting, and fails with UNAVAILABLE while the database is closed or being replaced. */
    public <T> T read(Function<RocksDatabase, T> access) {
        return tryRead(access, () -> {
            throw new MillraceException(ErrorCode.UNAVAILABLE, "the replica's store is closed or being rebuilt");
        });
    }

    /** Like {@link #read}, through a cursor that is valid only during the call. */
    public <T> T withCursor(Function<RocksDatabase, BlockCursor> open, Function<BlockCursor, T> reading) {
        return read(db -> {
            try (BlockCursor cursor = open.apply(db)) {
                return reading.apply(cursor);
            }
        });
    }

    /** Returns the sums of the packs, which are 0 while they cannot be read. */
    public PackTotals packTotals() {
        return tryRead(
                db -> {
                    try {
                        return db.packs().totals();
                    } catch (RocksDBException e) {
                        return PackTotals.NONE;
                    }
                },
                () -> PackTotals.NONE);
    }

    /** Returns whether a thread waits to close or replace the database. */
    public boolean isAwaited() {
        return lock.hasQueuedThreads();
    }

    /** Records corruption or a read error on disk, so that the next start looks into it, and returns the failure. */
    public StorageFailedException remember(StorageFailedException failure) {
        try {
            if (failure.kind() == StorageFailedException.Kind.DAMAGED) {
                directories.markDamaged();
            } else if (failure.kind() == StorageFailedException.Kind.UNREADABLE) {
                directories.markUnreadable();
            }
        } catch (IOException e) {
            failure.addSuppressed(e);
        }
        return failure;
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

    /** Work on the database without a result. */
    @FunctionalInterface
    public interface Work {
        void run(RocksDatabase database) throws RocksDBException;
    }

    /** Work on the database and its log files. */
    @FunctionalInterface
    public interface Access<T> {
        T on(RocksDatabase database) throws RocksDBException, IOException;
    }

    /** A change of the directories of a closed database. */
    @FunctionalInterface
    public interface DirectoryChange<T> {
        T apply() throws IOException;
    }
}
