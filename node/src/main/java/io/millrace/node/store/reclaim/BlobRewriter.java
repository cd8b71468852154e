package io.millrace.node.store.reclaim;

import io.millrace.common.file.SpaceBudget;
import io.millrace.node.store.index.RocksDatabase;
import io.millrace.node.store.index.StoreOptions;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.rocksdb.CompactionOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.RocksDBException;

/**
 * Moves the live blocks out of the blob files that a database has now, in steps that fit the free space. RocksDB can empty only the
 * oldest files, and only during a compaction of the tables that refer to them. So each step rewrites the whole index, and takes several
 * times that much in blob files if there is room. Only the reclaiming thread uses it.
 */
final class BlobRewriter {

    private static final String SUFFIX = ".blob";
    private static final long STEP_BYTES = 256L << 20;
    private static final int STEP_INDEXES = 8;

    private final RocksDatabase db;
    private final Path directory;
    private final SpaceBudget space;
    private final Set<Path> remaining;

    BlobRewriter(RocksDatabase db, Path directory, SpaceBudget space) throws RocksDBException {
        this.db = db;
        this.directory = directory;
        this.space = space;
        remaining = new HashSet<>(oldestFirst());
    }

    static long garbageBytes(RocksDatabase db) throws RocksDBException {
        return db.rocks().getLongProperty(db.records(), "rocksdb.live-blob-file-garbage-size");
    }

    static long blobBytes(RocksDatabase db) throws RocksDBException {
        return db.rocks().getLongProperty(db.records(), "rocksdb.live-blob-file-size");
    }

    static long liveBytes(RocksDatabase db) throws RocksDBException {
        return blobBytes(db) - garbageBytes(db);
    }

    int remainingFiles() {
        return remaining.size();
    }

    /** Rewrites all tables and the next blob files. Returns false if another compaction is in the way. */
    boolean step() throws RocksDBException, SpaceBudget.NoSpaceException {
        // Any other compaction would move blocks too, without a reservation, and would change which files are the
        // oldest.
        configure(true, 0);
        try (SpaceBudget.Reservation reserved = space.reservation()) {
            List<LiveFileMetaData> tables = db.recordTables();
            if (tables.stream().anyMatch(LiveFileMetaData::beingCompacted)) {
                return false;
            }
            List<Path> files = oldestFirst();
            int count = reserve(files.stream().takeWhile(remaining::contains).toList(), reserved);
            if (!tables.isEmpty()) {
                configure(true, count == 0 ? 0 : Math.min(1, (count + 0.5) / files.size()));
                compact(tables);
            }
        } finally {
            configure(false, 0);
        }
        return remaining.retainAll(new HashSet<>(oldestFirst())) || remaining.isEmpty();
    }

    /** Reserves space for at least one of the files, and returns for how many. */
    private int reserve(List<Path> files, SpaceBudget.Reservation reserved)
            throws RocksDBException, SpaceBudget.NoSpaceException {
        long index = db.indexBytes();
        SpaceBudget.Priority priority =
                files.isEmpty() ? SpaceBudget.Priority.ESSENTIAL : RewriteSpace.priorityOf(files.get(0));
        long limit = Math.min(Math.max(STEP_BYTES, STEP_INDEXES * index), (space.available(priority) - index) / 4);
        long bytes = 0;
        int count = 0;
        while (count < files.size()
                && (count == 0 || bytes + files.get(count).toFile().length() <= limit)) {
            bytes += files.get(count++).toFile().length();
        }
        reserved.add(index + Math.min(bytes, liveBytes(db)), priority);
        return count;
    }

    /** This is one compaction. A range would be compacted level by level, and each level would take the next oldest files. */
    private void compact(List<LiveFileMetaData> tables) throws RocksDBException {
        try (CompactionOptions options = new CompactionOptions()
                .setCompression(CompressionType.NO_COMPRESSION)
                .setOutputFileSizeLimit(StoreOptions.TABLE_BYTES)) {
            db.rocks()
                    .compactFiles(
                            options,
                            db.records(),
                            tables.stream().map(LiveFileMetaData::fileName).toList(),
                            db.rocks().numberLevels(db.records()) - 1,
                            0,
                            null);
        }
    }

    /** @param oldestShare the share of the blob files that a compaction empties */
    private void configure(boolean exclusive, double oldestShare) throws RocksDBException {
        db.rocks()
                .setOptions(
                        db.records(),
                        MutableColumnFamilyOptions.builder()
                                .setDisableAutoCompactions(exclusive)
                                .setEnableBlobGarbageCollection(oldestShare > 0)
                                .setBlobGarbageCollectionAgeCutoff(oldestShare)
                                .build());
    }

    private List<Path> oldestFirst() throws RocksDBException {
        return db.rocks().getLiveFiles(false).files.stream()
                .filter(name -> name.endsWith(SUFFIX))
                .sorted(Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder()))
                .map(name -> Path.of(directory.toString(), name))
                .toList();
    }
}
