package io.millrace.node.store.index;

import io.millrace.common.error.MillraceException;
import io.millrace.common.log.LogFile;
import io.millrace.common.log.LogReader;
import io.millrace.node.store.files.DamagedStoreException;
import io.millrace.node.store.files.StoreFaults;
import io.millrace.node.store.files.UnreadableStoreException;
import io.millrace.node.store.log.EntryFiles;
import io.millrace.node.store.log.PlacedBlocks;
import io.millrace.node.store.log.PlacedBytes;
import io.millrace.raft.log.EntryFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps every log entry that holds a block readable after Raft deletes its own copy, and adds those entries to checkpoints. It tracks the highest
 * log index that a {@code Place} refers to. Callers hold the database through {@link DatabaseGuard}. Only the apply thread reports writes.
 */
public final class LogKeeper {

    private static final Logger LOG = LoggerFactory.getLogger(LogKeeper.class);

    private final PlacedBytes placedBytes = new PlacedBytes();
    private volatile @Nullable LogReader log;

    /** The highest log index that a place refers to, or -1 if there is none. */
    private volatile long placed = -1;

    /** Whether an entry was applied since the database was opened. Nothing is known of the earlier ones. */
    private volatile boolean isCounting;

    public void attach(LogReader reader) {
        log = reader;
    }

    /** Loads the highest placed index from a database that was just opened. */
    public void load(RocksDatabase db) throws RocksDBException {
        byte[] row = db.rocks().get(db.state(), db.verified(), Keys.placed());
        placed = row == null ? -1 : ByteBuffer.wrap(row).getLong();
        placedBytes.beginAfter(Long.MAX_VALUE);
        isCounting = false;
    }

    /** Must be called before the batch is written, so that a checkpoint that contains the batch also copies its log entry. */
    public void beforeWrite(StoreBatch batch, StoreFaults faults) {
        if (batch.placedIndex() >= 0 && batch.placedIndex() <= placed) {
            faults.violated("log entry " + batch.placedIndex() + " was applied after entry " + placed);
        }
        placed = Math.max(placed, batch.placedIndex());
    }

    public void afterWrite(StoreBatch batch) {
        batch.entries().forEach((index, counts) -> {
            if (!isCounting) {
                isCounting = true;
                placedBytes.beginAfter(index - 1);
            }
            placedBytes.add(index, counts);
        });
    }

    /**
     * Opens a cursor over a shard's blocks, wherever they lie.
     *
     * @param cached whether it fills the caches, which a single pass should not
     */
    public BlockCursor cursor(RocksDatabase db, long shardUid, boolean cached) {
        return BlockCursor.verified(db, shardUid, cached, new PlacedBlocks(db.entries(), log));
    }

    public boolean mayHoldBlocks(LogFile file) {
        return placed >= file.first();
    }

    /** Hard-links a closed log file into the store. */
    public void keep(RocksDatabase db, LogFile file) throws RocksDBException, IOException {
        db.entries().keep(file);
        var unused = Retirements.logFiles(db, db.entries().superseded());
        noteContents(db, file);
    }

    /** Recording the contents is cheapest now. If it fails, the reclaimer retries later. */
    private void noteContents(RocksDatabase db, LogFile file) throws RocksDBException {
        try {
            Optional<EntryFiles.Kept> kept = db.entries().from(file.first());
            // After a crash, the store may have a longer file than the one that it is given. The rest is not applied
            // yet, so the index does not show its blocks.
            if (kept.isPresent() && kept.get().last() == file.last()) {
                FileContents.note(
                        db,
                        kept.get(),
                        placedBytes.take(kept.get().first(), kept.get().last()));
            }
        } catch (DamagedStoreException | UnreadableStoreException | MillraceException e) {
            LOG.warn("The contents of {} could not be determined yet", file.path(), e);
        }
    }

    /** Copies the entries up to an index that are not yet in any of the store's files into a new file. */
    public void keepUpTo(RocksDatabase db, long upTo) throws IOException {
        long from = firstUnkept(db);
        long to = Math.min(placed, upTo);
        if (from <= to) {
            db.entries().write(from, to, EntryFile.contents(from, to, index -> command(db, index)));
        }
    }

    /** Adds all entries that a checkpoint's places refer to: the store's files, and one file with the entries that Raft has not closed yet. */
    public void addTo(RocksDatabase db, Path checkpoint) throws IOException {
        long last = placed;
        long first = firstUnkept(db);
        if (first <= last) {
            Path directory = Files.createDirectories(checkpoint.resolve(EntryFiles.DIRECTORY));
            db.disk()
                    .replace(
                            directory.resolve(EntryFiles.name(first, last)),
                            EntryFile.contents(first, last, index -> command(db, index)));
        }
        db.entries().linkTo(checkpoint);
    }

    /** Returns the first entry that may hold blocks and is in none of the store's files. */
    private long firstUnkept(RocksDatabase db) {
        LogReader reader = log;
        long kept = db.entries().last();
        return reader == null || kept >= placed ? Long.MAX_VALUE : Math.max(kept + 1, reader.firstIndex());
    }

    private @Nullable ByteBuffer command(RocksDatabase db, long index) {
        LogReader reader = log;
        ByteBuffer command = reader == null ? null : reader.command(index);
        return command != null ? command : db.entries().command(index).orElse(null);
    }
}
