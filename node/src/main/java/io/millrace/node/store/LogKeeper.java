package io.millrace.node.store;

import io.millrace.common.error.MillraceException;
import io.millrace.common.log.LogFile;
import io.millrace.common.log.LogReader;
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
 * log index that a {@link Place} refers to. Callers hold the database through {@link DatabaseGuard}. Only the apply thread reports writes.
 */
final class LogKeeper {

    private static final Logger LOG = LoggerFactory.getLogger(LogKeeper.class);

    private final PlacedBytes placedBytes = new PlacedBytes();
    private volatile @Nullable LogReader log;

    /** The highest log index that a place refers to, or -1 if there is none. */
    private volatile long placed = -1;

    void attach(LogReader reader) {
        log = reader;
    }

    /** Loads the highest placed index from a database that was just opened. */
    void load(RocksDatabase db) throws RocksDBException {
        byte[] row = db.rocks().get(db.state(), db.verified(), Keys.placed());
        placed = row == null ? -1 : ByteBuffer.wrap(row).getLong();
        placedBytes.beginAfter(placed);
    }

    /** Must be called before the batch is written, so that a checkpoint that contains the batch also copies its log entry. */
    void beforeWrite(StoreBatch batch) {
        placed = Math.max(placed, batch.placedIndex());
    }

    void afterWrite(StoreBatch batch) {
        placedBytes.add(batch.placedIndex(), batch.placedBytes());
    }

    /** Returns a reader for the blocks that are stored in the log. */
    PlacedBlocks blocks(RocksDatabase db) {
        return new PlacedBlocks(db.entries(), log);
    }

    boolean mayHoldBlocks(LogFile file) {
        return placed >= file.first();
    }

    /** Hard-links a closed log file into the store. */
    void keep(RocksDatabase db, LogFile file) throws RocksDBException, IOException {
        db.entries().keep(file);
        noteContents(db, file);
    }

    /** Recording the contents is cheapest now. If it fails, {@link EntryReclaimer} retries later. */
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
    void keepUpTo(RocksDatabase db, long upTo) throws IOException {
        long from = firstUnkept(db);
        long to = Math.min(placed, upTo);
        if (from <= to) {
            db.entries().write(from, to, path -> EntryFile.write(path, from, to, index -> command(db, index)));
        }
    }

    /** Adds all entries that a checkpoint's places refer to: the store's files, and one file with the entries that Raft has not closed yet. */
    void addTo(RocksDatabase db, Path checkpoint) throws IOException {
        long last = placed;
        long first = firstUnkept(db);
        if (first <= last) {
            Path directory = Files.createDirectories(checkpoint.resolve(EntryFiles.DIRECTORY));
            EntryFile.write(directory.resolve(EntryFiles.name(first, last)), first, last, index -> command(db, index));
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
