package io.millrace.node.store.files;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.rocksdb.RocksDBException;

/**
 * Keeps the log files and packs of one open database on disk for as long as anybody may need them. Three parties may: the index as it is
 * now, the index that a crash would bring back, and a reader that has looked up a row and not yet read its file. {@link #retire} rules
 * them out in that order: it asks the index, flushes RocksDB, and waits for the readers. It then deletes the file, syncs the directory,
 * and deletes the rows that describe the file itself. Thread-safe.
 *
 * <p>Nothing else deletes these files while the store is open. Jobs choose files by summaries, and a wrong summary is wrong on all
 * replicas at once, so no peer could repair the loss. With one sequence of deletion on one injected disk, a test can cut the power at
 * every step. Keeping deleted files for a while instead would conflict with erasure and with full disks. The price is a few seeks for
 * each shard whenever log files are deleted.
 */
public final class FileGuard {

    private final StoreDisk disk;
    private final ReentrantReadWriteLock inUse = new ReentrantReadWriteLock();
    private final ReentrantReadWriteLock pinned = new ReentrantReadWriteLock();

    /** What the index knows about one kind of files, which lie in one directory. */
    public interface Index<F> {

        Path path(F file);

        /** Returns the files that have a live block. The answer comes from the rows of the blocks, not from the sums by which jobs choose files. */
        Set<F> inUse(List<F> files) throws RocksDBException;

        /** Makes all earlier changes of the index durable. */
        void flush() throws RocksDBException;

        /** Hears of each file as soon as it is deleted, before any checkpoint can ask for it. */
        default void deleted(F file) throws IOException {}

        /** Deletes the rows of files that no crash can bring back. */
        void forget(List<F> files) throws RocksDBException;
    }

    public FileGuard(StoreDisk disk) {
        this.disk = disk;
    }

    /** Returns the lock that a reader holds from before it looks up a row until it has read the block. */
    public Lock use() {
        return inUse.readLock();
    }

    /** Like {@link #use}, for long work. A deletion that waits for this lock does not hold up readers. */
    public Lock pin() {
        return pinned.readLock();
    }

    /**
     * Durably deletes files that the caller has found to be empty. One that still has a live block stays, and is reported as a violated
     * invariant.
     *
     * @return the files that stay
     */
    public <F> Set<F> retire(List<F> files, Index<F> index) throws IOException, RocksDBException {
        if (inUse.getReadHoldCount() > 0 || pinned.getReadHoldCount() > 0) {
            throw new IllegalStateException(
                    "A thread that reads files cannot retire any, because it would wait for itself.");
        }
        Set<F> used = files.isEmpty() ? Set.of() : index.inUse(files);
        used.forEach(file -> disk.faults()
                .violated(index.path(file).getFileName() + " was about to be deleted with live records, and was kept"));
        List<F> unused = files.stream().filter(file -> !used.contains(file)).toList();
        if (!unused.isEmpty()) {
            index.flush();
            delete(unused, index);
            disk.sync(StoreDisk.directoryOf(index.path(unused.get(0))));
            index.forget(unused);
        }
        return used;
    }

    private <F> void delete(List<F> files, Index<F> index) throws IOException {
        pinned.writeLock().lock();
        try {
            awaitReaders();
            for (F file : files) {
                disk.discard(index.path(file));
                disk.faults().deleted(index.path(file));
                index.deleted(file);
            }
        } finally {
            pinned.writeLock().unlock();
        }
    }

    /** Later readers find no row that leads to the files. */
    private void awaitReaders() {
        inUse.writeLock().lock();
        inUse.writeLock().unlock();
    }
}
