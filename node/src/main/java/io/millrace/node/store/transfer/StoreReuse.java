package io.millrace.node.store.transfer;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.file.SpaceBudget;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.FileReuse;
import io.millrace.node.store.files.StorageFailedException;
import io.millrace.node.store.index.DatabaseGuard;
import io.millrace.node.store.index.LogKeeper;
import io.millrace.node.store.index.RocksDatabase;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.ToLongFunction;
import org.rocksdb.RocksDBException;

/** Reuses a store's log files and packs. A failure here ends only the transfer. */
record StoreReuse(DatabaseGuard database, LogKeeper log, ToLongFunction<byte[]> floors) implements FileReuse {

    @Override
    public FileReuse.Plan prepare(List<Checkpoint.File> offered, Path staging) throws IOException {
        try {
            return PackReuse.without(
                    database.withFiles("linking its log files", db -> LogFileReuse.prepare(db, offered, staging)),
                    staging);
        } catch (StorageFailedException e) {
            throw new IOException(e.getCause());
        }
    }

    @Override
    public boolean holdsRecords(String name) {
        return CheckpointFiles.hasBlocks(name);
    }

    /** Corrupt blocks are repaired later, but a corrupt table would end this replica too. */
    @Override
    public void verify(Path staging) throws IOException {
        try (RocksDatabase staged = RocksDatabase.openIndex(staging, database.shared(), database.disk())) {
            staged.rocks().verifyChecksum();
        } catch (RocksDBException e) {
            reject(StorageFailedException.of(staging, "verifying it", e));
        } catch (StorageFailedException e) {
            reject(e);
        }
    }

    private static void reject(StorageFailedException failure) throws IOException {
        if (failure.kind() != StorageFailedException.Kind.DAMAGED) {
            throw new IOException(failure.getCause());
        }
        throw new MillraceException(ErrorCode.CORRUPT, "the sender's index is corrupt: " + failure.getCause(), failure);
    }

    @Override
    public void complete(List<Checkpoint.File> offered, Path staging, FileReuse.Sender sender)
            throws IOException, SpaceBudget.NoSpaceException {
        PackReuse.complete(database, log, offered, staging, sender, floors);
    }
}
