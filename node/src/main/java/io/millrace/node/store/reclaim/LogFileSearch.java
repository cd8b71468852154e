package io.millrace.node.store.reclaim;

import io.millrace.common.error.MillraceException;
import io.millrace.common.file.SectorReader;
import io.millrace.node.store.files.DamagedStoreException;
import io.millrace.node.store.files.UnreadableStoreException;
import io.millrace.node.store.index.FileContents;
import io.millrace.node.store.index.RocksDatabase;
import io.millrace.node.store.log.EntryFiles;
import io.millrace.node.store.log.RawBlock;
import io.millrace.raft.log.EntryFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import org.rocksdb.RocksDBException;

/** Finds the kept log files that contain unwanted entries, one file at a time. Not thread-safe. */
final class LogFileSearch {

    private final ReclaimContext context;
    private final RocksDatabase db;
    private final Predicate<ByteBuffer> unwanted;
    private final LongPredicate shardUids;
    private final Iterator<EntryFiles.Kept> files;
    private final List<EntryFiles.Kept> found = new ArrayList<>();

    /** @param shardUids selects the shards whose records may be unwanted */
    LogFileSearch(ReclaimContext context, Predicate<ByteBuffer> unwanted, LongPredicate shardUids) {
        this.shardUids = shardUids;
        this.context = context;
        db = context.db();
        files = db.entries().all().iterator();
        this.unwanted = unwanted;
    }

    /** Searches the next file, and returns false if there was none. */
    boolean step() throws IOException, RocksDBException {
        if (!files.hasNext()) {
            return false;
        }
        EntryFiles.Kept file = files.next();
        try {
            // Nobody can tell what a corrupt file contains.
            if (mayHaveDeadBlocks(file) && (db.entries().intactCommands(file).isEmpty() || hasUnwanted(file.path()))) {
                found.add(file);
            }
        } catch (IOException e) {
            if (Files.exists(file.path())) {
                throw e;
            }
        }
        return true;
    }

    /**
     * Live blocks have no erased key, so a final file is searched only if the shards have others in it, as a pack is. Its row counts all
     * blocks, unless the log has appended to the file after a crash.
     */
    private boolean mayHaveDeadBlocks(EntryFiles.Kept file) throws IOException, RocksDBException {
        FileContents contents = FileContents.stored(db, file).orElse(FileContents.NONE);
        if (!contents.isFinal()
                || contents.parts().stream()
                        .anyMatch(part -> shardUids.test(part.shardUid()) && !isAllLive(file, part))) {
            return true;
        }
        EntryFile entries = db.entries().positions().of(file);
        return !entries.wasReadable() || entries.first() != file.first() || entries.last() != file.last();
    }

    private boolean isAllLive(EntryFiles.Kept file, FileContents.Part part) {
        long floor = context.shards().firstInLog(part.shardUid());
        try {
            return part.bytes()
                    == LogInput.liveBlocks(context, file, part).stream()
                            .filter(block -> block.baseOffset() >= floor)
                            .mapToLong(RawBlock::length)
                            .sum();
        } catch (DamagedStoreException | UnreadableStoreException | MillraceException unknown) {
            return false;
        }
    }

    List<EntryFiles.Kept> found() {
        return found;
    }

    /** The file is not mapped, because a mapping would keep its contents on disk after it is deleted. */
    private boolean hasUnwanted(Path path) throws IOException {
        EntryFile entries = EntryFile.scan(path, db.disk().sectors());
        SectorReader.Contents contents = db.disk().sectors().readAll(path);
        if (!entries.wasReadable() || !contents.complete()) {
            return true;
        }
        byte[] bytes = contents.bytes();
        for (long index = entries.first(); index <= entries.last(); index++) {
            if (unwanted.test(ByteBuffer.wrap(bytes, (int) entries.position(index), entries.length(index))
                    .slice())) {
                return true;
            }
        }
        return false;
    }
}
