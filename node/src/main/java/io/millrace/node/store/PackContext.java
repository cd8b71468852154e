package io.millrace.node.store;

import io.millrace.common.env.TimeSource;
import io.millrace.common.file.SpaceBudget;
import java.io.IOException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import org.rocksdb.RocksDBException;

/**
 * What the parts of the packer share for one open database.
 *
 * @param applying held by whoever applies the log, repairs blocks or replaces the store
 */
record PackContext(
        GroupStore store, RocksDatabase db, StoredShards shards, SpaceBudget space, IndexTrimmer index, Lock applying) {

    PackRules rules() {
        return store.shared().packRules();
    }

    TimeSource time() {
        return store.shared().environment().time();
    }

    boolean hasWaited(long sinceNanos) {
        return time().monotonicNanos() - sinceNanos >= rules().delay().toNanos();
    }

    long beginPack() throws IOException {
        return db.packFiles().begin(store.shared().packIds());
    }

    /** Makes all rows durable, and deletes the packs that were begun and have none. No pack may be in the making. */
    void settle() throws IOException, RocksDBException {
        db.flush();
        db.packFiles().settle(db.packs());
    }

    /** Ends long work with a {@link CancellationException} if another thread waits to close or replace the store. */
    void checkOpen() {
        if (store.isAwaited()) {
            throw new CancellationException();
        }
    }

    /** Reads and changes rows while no other thread does, and while the shards are those of the database. */
    void edit(PackEdit.Changes changes) throws RocksDBException {
        try {
            do {
                checkOpen();
            } while (!applying.tryLock(20, TimeUnit.MILLISECONDS));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CancellationException();
        }
        try {
            PackEdit.write(db, changes);
        } finally {
            applying.unlock();
        }
    }
}
