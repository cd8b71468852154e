package io.millrace.node.store;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import java.io.IOException;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/**
 * Holds the open database of a store, and ensures that it is not closed or replaced while it is in use. Each access method defines whether the
 * caller waits for a replacement, and how failures are reported. Thread-safe.
 */
final class DatabaseGuard implements AutoCloseable {

    private final StoreDirectories directories;
    private final RocksShared shared;

    /** Users of {@link #database} hold the read lock. Opening, replacing and closing it take the write lock. */
    private final ReentrantReadWriteLock lock = new ReentrantReadWriteLock();

    private volatile @Nullable RocksDatabase database;

    DatabaseGuard(StoreDirectories directories, RocksShared shared) {
        this.directories = directories;
        this.shared = shared;
    }

    /**
     * Closes the database, changes its directories, and opens it again, all while other users are excluded.
     *
     * @param change runs while the database is closed
     * @param onOpen runs before any other thread can use the new database
     * @return the result of the change
     */
    <T> T reopen(DirectoryChange<T> change, Runnable onOpen) throws IOException {
        lock.writeLock().lock();
        try {
            closeDatabase();
            T result = change.apply();
            database = RocksDatabase.open(directories.live(), shared);
            onOpen.run();
            return result;
        } finally {
            lock.writeLock().unlock();
        }
    }

    /** Returns the database without locking it. Only the thread that also replaces it may call this. */
    RocksDatabase current() {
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
    <T> T call(String doing, Access<T> access) {
        lock.readLock().lock();
        try {
            return access.on(current());
        } catch (RocksDBException e) {
            throw remember(StorageFailedException.of(directories.base(), doing, e));
        } catch (IOException e) {
            throw StorageFailedException.of(directories.base(), doing, e);
        } finally {
            lock.readLock().unlock();
        }
    }

    /** Like {@link #call}, without a result. */
    void run(String doing, Work work) {
        call(doing, db -> {
            work.run(db);
            return db;
        });
    }

    /** Does background work unless the database is closed. RocksDB's errors, including corruption, are not translated. */
    void background(Work work) throws RocksDBException {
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
    <T> T tryRead(Function<RocksDatabase, T> access, Supplier<T> fallback) {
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
    <T> T read(Function<RocksDatabase, T> access) {
        return tryRead(access, () -> {
            throw new MillraceException(ErrorCode.UNAVAILABLE, "the replica's store is closed or being rebuilt");
        });
    }

    /** Returns whether a thread waits to close or replace the database. */
    boolean isAwaited() {
        return lock.hasQueuedThreads();
    }

    /** Records corruption on disk, so that the next start detects it, and returns the failure. */
    StorageFailedException remember(StorageFailedException failure) {
        if (failure.kind() == StorageFailedException.Kind.DAMAGED) {
            try {
                directories.markDamaged();
            } catch (IOException e) {
                failure.addSuppressed(e);
            }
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
    interface Work {
        void run(RocksDatabase database) throws RocksDBException;
    }

    /** Work on the database and its log files. */
    @FunctionalInterface
    interface Access<T> {
        T on(RocksDatabase database) throws RocksDBException, IOException;
    }

    /** A change of the directories of a closed database. */
    @FunctionalInterface
    interface DirectoryChange<T> {
        T apply() throws IOException;
    }
}
