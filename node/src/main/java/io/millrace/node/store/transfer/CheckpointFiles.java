package io.millrace.node.store.transfer;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.FileReuse;
import io.millrace.node.store.files.StorageFailedException;
import io.millrace.node.store.files.StoreDirectories;
import io.millrace.node.store.files.StoreDisk;
import io.millrace.node.store.index.DatabaseGuard;
import io.millrace.node.store.index.LogKeeper;
import io.millrace.node.store.index.RocksDatabase;
import io.millrace.node.store.index.StateRows;
import io.millrace.node.store.log.EntryFiles;
import io.millrace.node.store.pack.Pack;
import io.millrace.node.store.pack.PackFiles;
import io.millrace.raft.checkpoint.DirectoryCheckpoint;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongPredicate;
import java.util.function.ToLongFunction;
import org.rocksdb.RocksDBException;

/** Creates the checkpoints of one store, reads their files, and stages those of others. Thread-safe. */
public final class CheckpointFiles {

    /** Each costs the receiver up to a MiB of repairs. With more, it is better off with another sender. */
    private static final int MAX_BAD_READS = 16;

    private final DatabaseGuard database;
    private final LogKeeper log;

    public CheckpointFiles(DatabaseGuard database, LogKeeper log) {
        this.database = database;
        this.log = log;
    }

    /** Returns whether a file of a checkpoint is immutable, so that two stores may share it. */
    public static boolean isNeverChanged(String name) {
        return name.endsWith(".sst") || hasBlocks(name);
    }

    static boolean hasBlocks(String name) {
        return name.endsWith(".blob") || PackFiles.isPack(name) || name.startsWith(EntryFiles.DIRECTORY + "/");
    }

    /** Creates a checkpoint from hard links. The caller deletes the returned directory. */
    public Path create() {
        return database.withFiles("creating a checkpoint", db -> {
            // The flush that RocksDB does for a checkpoint may miss the latest writes.
            db.flush();
            Path path = database.directories().newCheckpoint();
            try (org.rocksdb.Checkpoint checkpoint = org.rocksdb.Checkpoint.create(db.rocks())) {
                checkpoint.createCheckpoint(path.toString());
                log.addTo(db, path);
                try (RocksDatabase image = RocksDatabase.openIndex(path, database.shared(), database.disk())) {
                    for (Pack pack : image.packs().all()) {
                        var unused = db.packFiles().linkTo(image.packFiles(), pack.id());
                    }
                }
                return path;
            } catch (IOException | RocksDBException | RuntimeException failure) {
                abandon(path, failure);
                throw failure;
            }
        });
    }

    /** The links of an unfinished checkpoint would keep deleted records on the disk until the next start. */
    private void abandon(Path checkpoint, Exception failure) {
        try {
            delete(checkpoint);
        } catch (IOException undeleted) {
            failure.addSuppressed(undeleted);
        }
    }

    /** Deletes a directory that {@link #create} has returned. */
    public void delete(Path checkpoint) throws IOException {
        database.disk().discardTree(checkpoint);
    }

    /** Returns the row with the applied position of a checkpoint. */
    public Optional<byte[]> appliedRow(Path checkpoint) {
        try (RocksDatabase image = RocksDatabase.openIndex(checkpoint, database.shared(), database.disk())) {
            return StateRows.applied(image);
        } catch (RocksDBException e) {
            throw StorageFailedException.of(checkpoint, "reading the applied position", e);
        }
    }

    /**
     * Returns what opens the files of one checkpoint. A few bad sectors among blocks are read as zeros: the receiver verifies the blocks
     * that it needs, and those may have been repaired elsewhere. Any other read error fails with CORRUPT.
     */
    public DirectoryCheckpoint.Opener opener(Path checkpoint) {
        Set<String> badReads = ConcurrentHashMap.newKeySet();
        return new DirectoryCheckpoint.Opener() {
            @Override
            public InputStream open(Path file, long offset) throws IOException {
                return CheckpointFiles.this.open(
                        file, offset, hasBlocks(checkpoint.relativize(file).toString()), badReads);
            }

            @Override
            public void release(Path file) {
                try {
                    database.disk().discard(file);
                } catch (IOException e) {
                    throw new UncheckedIOException("cannot delete " + file, e);
                }
            }
        };
    }

    private InputStream open(Path file, long offset, boolean tolerant, Set<String> badReads) throws IOException {
        FileChannel channel = FileChannel.open(file, StandardOpenOption.READ);
        return new InputStream() {
            private long position = offset;

            @Override
            public int read() throws IOException {
                byte[] one = new byte[1];
                return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
            }

            @Override
            public int read(byte[] bytes, int from, int length) throws IOException {
                ByteBuffer target = ByteBuffer.wrap(bytes, from, length);
                if (!database.disk().sectors().fill(file, channel, target, position)) {
                    if (!tolerant) {
                        throw unreadable(file);
                    }
                    if (badReads.size() >= MAX_BAD_READS) {
                        throw new MillraceException(
                                ErrorCode.CORRUPT,
                                "The disk of " + database.directories().base()
                                        + " has too many bad sectors for a copy.");
                    }
                    badReads.add(file + " " + position);
                }
                int count = target.position() - from;
                position += count;
                return count == 0 && length > 0 ? -1 : count;
            }

            @Override
            public void close() throws IOException {
                channel.close();
            }
        };
    }

    private MillraceException unreadable(Path file) throws IOException {
        database.directories().markUnreadable();
        return new MillraceException(
                ErrorCode.CORRUPT,
                "The disk cannot read " + file.getFileName() + " of the index in "
                        + database.directories().base()
                        + ". Restart that server, which rebuilds the replica if there is another copy.");
    }

    /**
     * Returns a directory with the files of a checkpoint, which the store can take over by renaming it. A download is used where it is,
     * so that it survives a crash before that rename.
     */
    public Path stage(Checkpoint checkpoint) throws IOException {
        if (checkpoint instanceof DirectoryCheckpoint local && local.isMovable()) {
            return local.dir();
        }
        return link(checkpoint);
    }

    /** Makes a staged checkpoint durable, and commits the store to it: from now on, a start completes the replacement. */
    public void commit(Checkpoint checkpoint, Path staged) throws IOException {
        StoreDirectories directories = database.directories();
        if (!staged.equals(directories.staging())) {
            try {
                directories.commitDownload(staged);
                return;
            } catch (AtomicMoveNotSupportedException anotherFileSystem) {
                var unused = link(checkpoint);
            }
        }
        directories.commitStaging();
    }

    private Path link(Checkpoint checkpoint) throws IOException {
        Path staging = database.directories().newStaging();
        fill(staging, checkpoint, database.disk());
        return staging;
    }

    /** Brings a checkpoint's files into an empty directory: by hard links where possible, and otherwise by copies. It syncs nothing. */
    public static void fill(Path directory, Checkpoint checkpoint, StoreDisk disk) throws IOException {
        for (Checkpoint.File file : checkpoint.files()) {
            Path target = directory.resolve(file.name()).normalize();
            if (!target.startsWith(directory)) {
                throw new MillraceException(ErrorCode.CORRUPT, "invalid checkpoint file name '" + file.name() + "'");
            }
            Files.createDirectories(target.resolveSibling("."));
            if (checkpoint instanceof DirectoryCheckpoint local && isNeverChanged(file.name())) {
                disk.link(local.dir().resolve(file.name()), target);
            } else {
                try (InputStream in = checkpoint.read(file.name(), 0)) {
                    Files.copy(in, target);
                }
            }
        }
    }

    /**
     * Returns what this store contributes to a checkpoint that is going to replace it.
     *
     * @param floors reads from the row of a shard the offset below which it needs no block
     */
    public FileReuse reuse(ToLongFunction<byte[]> floors) {
        return new StoreReuse(database, log, floors);
    }

    /** Prepares for the staged checkpoint, and selects the log indexes and the IDs of packs that it has in the same files as the store. */
    public LongPredicate handOver(Path staging) {
        return database.withFiles(
                "installing a checkpoint",
                db -> LogFileReuse.handOver(db, staging)
                        .or(db.packFiles().sharedWith(new PackFiles(staging, db.disk()))::contains));
    }
}
