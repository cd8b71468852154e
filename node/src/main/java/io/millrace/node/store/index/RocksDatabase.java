package io.millrace.node.store.index;

import io.millrace.node.store.files.FileGuard;
import io.millrace.node.store.files.StorageFailedException;
import io.millrace.node.store.files.StoreDisk;
import io.millrace.node.store.log.EntryFiles;
import io.millrace.node.store.pack.PackFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.FlushOptions;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Status;
import org.rocksdb.WriteOptions;

/** An open RocksDB with the handles that belong to it. Thread-safe; nothing may be in use when it is closed. */
public final class RocksDatabase implements AutoCloseable {

    /** Between two looks whether a flush has ended. */
    private static final long PAUSE_NANOS = 2_000_000;

    private static final int MAX_PASSED_BLOCKS = 16;

    private final StoreOptions options;
    private final RocksDB rocks;
    private final List<ColumnFamilyHandle> handles;
    private final StoreDisk disk;
    private final FileGuard guard;
    private final EntryFiles entries;
    private final PlaceSearch places = PlaceSearch.exact();
    private final PlaceSearch nearPlaces = PlaceSearch.givingUpAfter(MAX_PASSED_BLOCKS);
    private final PackFiles packFiles;
    private final WholeBlocks wholeBlocks = new WholeBlocks();
    private final WriteOptions write = new WriteOptions().setDisableWAL(true);
    private final ReadOptions verified = new ReadOptions().setVerifyChecksums(true);

    /** For whoever reads everything once: others' blocks of keys stay in the cache. */
    private final ReadOptions scanning =
            new ReadOptions().setVerifyChecksums(true).setFillCache(false);

    private RocksDatabase(
            StoreOptions options,
            RocksDB rocks,
            List<ColumnFamilyHandle> handles,
            StoreDisk disk,
            EntryFiles entries,
            PackFiles packFiles) {
        this.disk = disk;
        guard = new FileGuard(disk);
        this.entries = entries;
        this.packFiles = packFiles;
        this.options = options;
        this.rocks = rocks;
        this.handles = handles;
    }

    public static RocksDatabase open(Path directory, RocksShared shared, StoreDisk disk) {
        RocksDatabase opened = null;
        try {
            UnfinishedBlobs blobs = UnfinishedBlobs.before(directory);
            opened = open(directory, shared, EntryFiles.in(directory, disk), disk, RocksDB::open, "opening it");
            blobs.delete(opened.rocks, disk);
            return opened;
        } catch (RocksDBException e) {
            throw closing(opened, StorageFailedException.of(directory, "opening it", e));
        } catch (IOException e) {
            throw closing(opened, StorageFailedException.of(directory, "opening it", e));
        }
    }

    private static StorageFailedException closing(@Nullable RocksDatabase opened, StorageFailedException failure) {
        if (opened != null) {
            opened.close();
        }
        return failure;
    }

    /** Opens the rows for reading. The log files are not listed, so their blocks cannot be read. */
    public static RocksDatabase openIndex(Path directory, RocksShared shared, StoreDisk disk) {
        return open(
                directory,
                shared,
                EntryFiles.unlisted(directory, disk),
                disk,
                RocksDB::openReadOnly,
                "opening it read-only");
    }

    private static RocksDatabase open(
            Path directory, RocksShared shared, EntryFiles entries, StoreDisk disk, Opener opener, String doing) {
        StoreOptions options = new StoreOptions(shared);
        try {
            List<ColumnFamilyHandle> handles = new ArrayList<>(3);
            RocksDB rocks = opener.open(options.database(), directory.toString(), options.families(), handles);
            return new RocksDatabase(options, rocks, handles, disk, entries, new PackFiles(directory, disk));
        } catch (RocksDBException e) {
            options.close();
            throw StorageFailedException.of(directory, doing, e);
        }
    }

    public RocksDB rocks() {
        return rocks;
    }

    ColumnFamilyHandle runs() {
        return handles.get(0);
    }

    public ColumnFamilyHandle records() {
        return handles.get(1);
    }

    ColumnFamilyHandle state() {
        return handles.get(2);
    }

    public StoreDisk disk() {
        return disk;
    }

    FileGuard guard() {
        return guard;
    }

    /** Files of the log that hold blocks. */
    public EntryFiles entries() {
        return entries;
    }

    public PackFiles packFiles() {
        return packFiles;
    }

    public PackRows packs() {
        return new PackRows(this);
    }

    public WholeBlocks wholeBlocks() {
        return wholeBlocks;
    }

    PlaceSearch places() {
        return places;
    }

    /** Returns the search for checks of all shards, which would otherwise read every whole block once after each start. */
    PlaceSearch nearPlaces() {
        return nearPlaces;
    }

    /** See {@link PlaceSearch#forget}. */
    public void forgetPlaces(long shardUid, long belowOffset) {
        places.forget(shardUid, belowOffset);
        nearPlaces.forget(shardUid, belowOffset);
    }

    public WriteOptions write() {
        return write;
    }

    ReadOptions verified() {
        return verified;
    }

    ReadOptions scanning() {
        return scanning;
    }

    public void beginFlush() throws RocksDBException {
        try (FlushOptions begin = new FlushOptions().setWaitForFlush(false)) {
            rocks.flush(begin, handles);
        } catch (RocksDBException e) {
            if (e.getStatus() == null || e.getStatus().getCode() != Status.Code.TryAgain) {
                throw e;
            }
            // While RocksDB stalls writes, it accepts only a flush that waits.
            flushAndWait();
        }
    }

    public void endFlush() throws RocksDBException {
        for (ColumnFamilyHandle family : handles) {
            while (unflushed(family) > 0) {
                if (rocks.getLongProperty("rocksdb.background-errors") > 0) {
                    flushAndWait(); // It says what is wrong.
                }
                LockSupport.parkNanos(PAUSE_NANOS);
            }
        }
    }

    private long unflushed(ColumnFamilyHandle family) throws RocksDBException {
        return rocks.getLongProperty(family, "rocksdb.num-immutable-mem-table");
    }

    /**
     * Makes all earlier writes durable. RocksDB's own wait is not enough: for an atomic flush, version 11.8 compares each family with the
     * write buffer ID of another one, and so may return when only an earlier flush has ended.
     */
    public void flush() throws RocksDBException {
        flushAndWait();
        endFlush();
    }

    private void flushAndWait() throws RocksDBException {
        try (FlushOptions wait = new FlushOptions().setWaitForFlush(true)) {
            rocks.flush(wait, handles);
        }
    }

    /** Returns the tables that index the blocks. */
    public List<LiveFileMetaData> recordTables() throws RocksDBException {
        byte[] family = records().getName();
        return rocks.getLiveFilesMetaData().stream()
                .filter(table -> Arrays.equals(table.columnFamilyName(), family))
                .toList();
    }

    /** Returns the size of the tables that index the blocks. */
    public long indexBytes() throws RocksDBException {
        return rocks.getLongProperty(records(), "rocksdb.live-sst-files-size");
    }

    /** RocksDB flushes on its own when it closes; should that fail, the log is replayed. */
    @Override
    public void close() {
        handles.forEach(ColumnFamilyHandle::close);
        rocks.close();
        scanning.close();

        verified.close();
        write.close();
        options.close();
    }

    @FunctionalInterface
    private interface Opener {
        RocksDB open(
                org.rocksdb.DBOptions options,
                String path,
                List<org.rocksdb.ColumnFamilyDescriptor> families,
                List<ColumnFamilyHandle> handles)
                throws RocksDBException;
    }
}
