package io.millrace.node.store.reclaim;

import io.millrace.common.file.SectorReader;
import io.millrace.node.store.index.RocksDatabase;
import io.millrace.node.store.log.EntryFiles;
import io.millrace.raft.log.EntryFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;

/** Finds the kept log files that contain unwanted entries, one file at a time. Not thread-safe. */
final class LogFileSearch {

    private final RocksDatabase db;
    private final Predicate<ByteBuffer> unwanted;
    private final Iterator<EntryFiles.Kept> files;
    private final List<EntryFiles.Kept> found = new ArrayList<>();

    LogFileSearch(RocksDatabase db, Predicate<ByteBuffer> unwanted) {
        this.db = db;
        files = db.entries().all().iterator();
        this.unwanted = unwanted;
    }

    /** Searches the next file, and returns false if there was none. */
    boolean step() throws IOException {
        if (!files.hasNext()) {
            return false;
        }
        EntryFiles.Kept file = files.next();
        try {
            // Nobody can tell what a corrupt file contains.
            if (db.entries().intactCommands(file).isEmpty() || hasUnwanted(file.path())) {
                found.add(file);
            }
        } catch (IOException e) {
            if (Files.exists(file.path())) {
                throw e;
            }
        }
        return true;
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
