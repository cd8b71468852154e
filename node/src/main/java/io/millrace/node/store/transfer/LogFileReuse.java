package io.millrace.node.store.transfer;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.FileReuse;
import io.millrace.node.store.files.StoreDisk;
import io.millrace.node.store.index.RocksDatabase;
import io.millrace.node.store.log.EntryFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongPredicate;

/**
 * Puts a replica's own log files in the place of a checkpoint's (ADR 0112). A {@code Place} names a log index and an offset in that
 * entry's command, and stores keep only committed entries, which are the same on all replicas. So any files that cover the same
 * indexes will do, even if they begin and end elsewhere. Callers hold {@code FileGuard.pin}.
 */
final class LogFileReuse {

    private LogFileReuse() {}

    /** Implements {@link FileReuse}. */
    static FileReuse.Plan prepare(RocksDatabase db, List<Checkpoint.File> offered, Path staging) throws IOException {
        List<EntryFiles.Kept> local =
                new ArrayList<>(EntryFiles.in(staging, db.disk()).all());
        local.addAll(db.entries().all());
        NavigableMap<Long, EntryFiles.Kept> widest = widest(local);
        Map<Long, EntryFiles.Kept> substitutes = new HashMap<>();
        Set<Long> downloaded = new HashSet<>();
        List<Checkpoint.File> needed = new ArrayList<>();
        List<Checkpoint.File> database = new ArrayList<>();
        for (Checkpoint.File file : offered) {
            Optional<EntryFiles.Kept> log = EntryFiles.Kept.named(Path.of(file.name()), file.size());
            List<EntryFiles.Kept> cover =
                    log.map(wanted -> cover(wanted, widest)).orElse(List.of());
            if (log.isEmpty()) {
                database.add(file);
            } else if (cover.isEmpty()) {
                needed.add(file);
                downloaded.add(log.get().first());
            }
            cover.forEach(substitute -> substitutes.put(substitute.first(), substitute));
        }
        // A store has one file for each first index, and the downloaded one is the longer.
        substitutes.keySet().removeAll(downloaded);
        // Log files come first, because they stay useful if the next attempt has another sender.
        // The oldest of them may expire before their turn.
        Collections.reverse(needed);
        database.sort(Comparator.comparing(file -> !CheckpointFiles.hasBlocks(file.name())));
        needed.addAll(database);
        return new FileReuse.Plan(link(substitutes.values(), staging, db.disk()), needed);
    }

    /** Leaves out the files that lie within another, so that the last indexes rise with the first ones. */
    private static NavigableMap<Long, EntryFiles.Kept> widest(List<EntryFiles.Kept> files) {
        NavigableMap<Long, EntryFiles.Kept> widest = new TreeMap<>();
        long reached = -1;
        for (EntryFiles.Kept file : files.stream()
                .sorted(Comparator.comparingLong(EntryFiles.Kept::first))
                .toList()) {
            if (file.last() > reached) {
                widest.put(file.first(), file);
                reached = file.last();
            }
        }
        return widest;
    }

    /** Returns files that together have all entries of another, or none. */
    private static List<EntryFiles.Kept> cover(EntryFiles.Kept wanted, NavigableMap<Long, EntryFiles.Kept> local) {
        List<EntryFiles.Kept> cover = new ArrayList<>();
        for (long index = wanted.first(); index <= wanted.last(); ) {
            Map.Entry<Long, EntryFiles.Kept> found = local.floorEntry(index);
            if (found == null || found.getValue().last() < index || !isAsKept(found.getValue())) {
                return List.of();
            }
            cover.add(found.getValue());
            index = found.getValue().last() + 1;
        }
        return cover;
    }

    /** A file that has vanished or shrunk since the store listed it is downloaded. */
    private static boolean isAsKept(EntryFiles.Kept file) {
        return file.path().toFile().length() >= Math.max(1, file.bytes());
    }

    private static Set<String> link(Collection<EntryFiles.Kept> files, Path staging, StoreDisk disk)
            throws IOException {
        Files.createDirectories(staging.resolve(EntryFiles.DIRECTORY));
        Set<String> names = new HashSet<>();
        for (EntryFiles.Kept file : files) {
            String name = EntryFiles.DIRECTORY + "/" + file.path().getFileName();
            if (!Files.exists(staging.resolve(name))) {
                disk.link(file.path(), staging.resolve(name));
            }
            names.add(name);
        }
        return names;
    }

    /**
     * Gives a database that is about to replace the store the positions of the files that the two share.
     *
     * @return selects the log indexes that the new database has only in such files
     */
    static LongPredicate handOver(RocksDatabase db, Path database) throws IOException {
        EntryFiles own = db.entries();
        EntryFiles next = EntryFiles.in(database, db.disk());
        RangeSet<Long> shared = TreeRangeSet.create();
        RangeSet<Long> downloaded = TreeRangeSet.create();
        for (EntryFiles.Kept file : next.all()) {
            Optional<Path> before =
                    own.from(file.first()).map(EntryFiles.Kept::path).filter(Files::exists);
            if (before.isPresent() && Files.isSameFile(before.get(), file.path())) {
                own.positions().linkTo(next.positions(), file);
                shared.add(Range.closedOpen(file.first(), file.last() + 1));
            } else {
                downloaded.add(Range.closedOpen(file.first(), file.last() + 1));
            }
        }
        shared.removeAll(downloaded);
        return shared::contains;
    }
}
