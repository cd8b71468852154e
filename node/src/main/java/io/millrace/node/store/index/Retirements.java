package io.millrace.node.store.index;

import com.google.common.collect.Range;
import io.millrace.node.store.files.FileGuard;
import io.millrace.node.store.log.EntryFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.rocksdb.RocksDBException;

/** Retires the log files and packs of a database through its {@link FileGuard}, and answers the guard's questions from the rows. */
public final class Retirements {

    private Retirements() {}

    /** Deletes log files, and returns those that had to stay. Their summaries were wrong, so it rebuilds them. */
    public static Set<EntryFiles.Kept> logFiles(RocksDatabase db, List<EntryFiles.Kept> files)
            throws IOException, RocksDBException {
        Set<EntryFiles.Kept> used = db.guard().retire(files, new LogFileIndex(db));
        for (EntryFiles.Kept file : used) {
            var unused = FileContents.rebuild(db, file);
        }
        return used;
    }

    /** Deletes packs and then their rows, and returns those that had to stay. */
    public static Set<Long> packs(RocksDatabase db, List<Long> ids, PackEdit.Editor rows)
            throws IOException, RocksDBException {
        if (!ids.isEmpty()) {
            // A copy that has lost all its packs has no directory for them.
            db.disk().createDirectories(db.packFiles().directory());
        }
        return db.guard().retire(ids, new PackIndex(db, rows));
    }

    /** Makes the rows of the packs that were begun durable, and deletes those packs that have none. No pack may be in the making. */
    public static void unfinishedPacks(RocksDatabase db) throws IOException, RocksDBException {
        List<Long> begun = db.packFiles().begun();
        if (begun.isEmpty()) {
            return;
        }
        db.flush();
        List<Long> unfinished = new ArrayList<>();
        for (long id : begun) {
            if (db.packs().find(id).isEmpty()) {
                unfinished.add(id);
            }
        }
        var unused = packs(db, unfinished, noRows -> {});
        for (long id : begun) {
            db.packFiles().end(id);
        }
    }

    private record LogFileIndex(RocksDatabase db) implements FileGuard.Index<EntryFiles.Kept> {

        @Override
        public Path path(EntryFiles.Kept file) {
            return file.path();
        }

        @Override
        public Set<EntryFiles.Kept> inUse(List<EntryFiles.Kept> files) throws RocksDBException {
            Map<EntryFiles.Kept, Range<Long>> entries = new HashMap<>();
            for (EntryFiles.Kept file : files) {
                // A superseded file is needed only for what the listed one lacks.
                long first = db.entries()
                        .from(file.first())
                        .filter(listed -> !listed.path().equals(file.path()))
                        .map(listed -> listed.last() + 1)
                        .orElse(file.first());
                if (first <= file.last()) {
                    entries.put(file, Range.closed(first, file.last()));
                }
            }
            if (!entries.isEmpty()) {
                entries.values().retainAll(PlacedRows.withLiveBlocks(db, entries.values()));
            }
            return entries.keySet();
        }

        @Override
        public void flush() throws RocksDBException {
            db.flush();
        }

        @Override
        public void deleted(EntryFiles.Kept file) throws IOException {
            db.entries().deleted(file);
        }

        @Override
        public void forget(List<EntryFiles.Kept> files) throws RocksDBException {
            for (EntryFiles.Kept file : files) {
                FileContents.forget(db, file);
            }
        }
    }

    private record PackIndex(RocksDatabase db, PackEdit.Editor rows) implements FileGuard.Index<Long> {

        @Override
        public Path path(Long id) {
            return db.packFiles().path(id);
        }

        @Override
        public Set<Long> inUse(List<Long> ids) throws RocksDBException {
            Set<Long> used = new HashSet<>();
            for (long id : ids) {
                // The runs are found through the pack's list of shards, so a pack that lacks it could have any.
                if (!db.packs().runs(id).isEmpty()
                        || (db.packs().find(id).isPresent()
                                && db.packs().parts(id).isEmpty())) {
                    used.add(id);
                }
            }
            return used;
        }

        @Override
        public void flush() throws RocksDBException {
            db.flush();
        }

        @Override
        public void forget(List<Long> ids) throws RocksDBException {
            rows.edit(edit -> {
                for (long id : ids) {
                    edit.removePack(id);
                }
            });
        }
    }
}
