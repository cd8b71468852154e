package io.millrace.node.store.index;

import com.google.common.collect.Range;
import io.millrace.node.store.files.UnreadableStoreException;
import io.millrace.node.store.log.AppendLayout;
import io.millrace.node.store.log.BlockCounts;
import io.millrace.node.store.log.EntryFiles;
import io.millrace.node.store.log.LogCommands;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongUnaryOperator;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/**
 * Whose blocks are in a file of the log. Stored, so that nobody has to read the file again; big-endian: last index, then for each shard
 * uid, bytes and end, then the byte {@link #APPLIED}, the number of blocks, and a byte that is 1 for a final file. Earlier versions ignore
 * what follows the shards, and write only the first of those three, or none. The ends come from the index, so all entries of the file must be applied.
 *
 * <p>Versions up to feature level 7 could store an incomplete row after a crash, so each log file of such a version is read once before it
 * is packed or deleted.
 *
 * @param last index of the file's last entry
 * @param reliable whether the row has the mark
 * @param blocks the number of blocks, {@link #UNCOUNTED} or {@link #UNREADABLE}. If it is a number, every shard of which the file has any
 *     record has a part.
 * @param isFinal whether the file stays as it is until its records are deleted (ADR 0128)
 */
public record FileContents(long last, List<Part> parts, boolean reliable, int blocks, boolean isFinal) {

    /** The row is of an earlier version. */
    private static final int UNCOUNTED = -1;

    /** A part of the file could not be read. */
    private static final int UNREADABLE = -2;

    /** Stands for a row that is missing. */
    public static final FileContents NONE = new FileContents(-1, List.of(), false, UNCOUNTED, false);

    private static final int PART = 3 * Long.BYTES;

    /**
     * Marks a row that was made after the whole file was applied. Versions up to feature level 7 ignore this byte. After a crash, their rows
     * could leave out the last entries of a file, whose blocks would be deleted with it.
     */
    private static final byte APPLIED = 1;

    public FileContents {
        parts = List.copyOf(parts);
    }

    /**
     * What a file has of one shard.
     *
     * @param bytes the size of its blocks, or more if some were rejected, the file has copies of its blocks, or it is corrupt
     * @param endOffset behind the shard's last record in the file; 0 when none of it was stored
     */
    public record Part(long shardUid, long bytes, long endOffset) {

        public boolean lives(LongUnaryOperator firstOffsets) {
            return firstOffsets.applyAsLong(shardUid) < endOffset;
        }
    }

    /** Returns what a file of the store has. It reads the file unless a reliable row is stored. */
    public static FileContents of(RocksDatabase db, EntryFiles.Kept file) throws RocksDBException {
        Optional<FileContents> known = stored(db, file).filter(FileContents::reliable);
        return known.isPresent() ? known.get() : rebuild(db, file);
    }

    /** Like {@link #of}, but also reads a file whose blocks were never counted. */
    public static FileContents counted(RocksDatabase db, EntryFiles.Kept file) throws RocksDBException {
        Optional<FileContents> known = stored(db, file).filter(row -> row.blocks != UNCOUNTED);
        return known.isPresent() ? known.get() : rebuild(db, file);
    }

    /** Returns whether {@link #counted} has to read a file. */
    public static boolean needsReading(RocksDatabase db, EntryFiles.Kept file) throws RocksDBException {
        return stored(db, file).orElse(NONE).blocks == UNCOUNTED;
    }

    /** Marks the file as final. If a crash undoes this, the file is examined again. */
    public void markFinal(RocksDatabase db, EntryFiles.Kept file) throws RocksDBException {
        new FileContents(last, parts, reliable, blocks, true).write(db, file);
    }

    private void write(RocksDatabase db, EntryFiles.Kept file) throws RocksDBException {
        db.rocks().put(db.state(), db.write(), Keys.logFile(file.first()), encode());
    }

    /** Reads a file, and replaces its row. */
    static FileContents rebuild(RocksDatabase db, EntryFiles.Kept file) throws RocksDBException {
        Optional<List<ByteBuffer>> commands;
        try {
            commands = db.entries().intactCommands(file);
        } catch (IOException e) {
            throw new UnreadableStoreException("cannot read " + file.path(), e);
        }
        boolean isWhole = commands.isPresent() && !hasLostBlocks(db, file, commands.get());
        return store(db, file, isWhole ? count(commands.orElseThrow()) : everyShard(db, file));
    }

    /** A file that stands in for a lost part of the log has intact entries without commands, to which the index still refers. */
    private static boolean hasLostBlocks(RocksDatabase db, EntryFiles.Kept file, List<ByteBuffer> commands)
            throws RocksDBException {
        List<Range<Long>> empty = new ArrayList<>();
        for (int from = 0, to = 0; from < commands.size(); from = ++to) {
            while (to < commands.size() && !commands.get(to).hasRemaining()) {
                to++;
            }
            if (to > from) {
                empty.add(Range.closed(file.first() + from, file.first() + to - 1));
            }
        }
        return !empty.isEmpty() && !PlacedRows.withLiveBlocks(db, empty).isEmpty();
    }

    /** Like {@link #of}, but accepts any row, so that an upgrade does not read all files. It may only decide that a file stays. */
    public static FileContents estimate(RocksDatabase db, EntryFiles.Kept file) throws RocksDBException {
        Optional<FileContents> known = stored(db, file);
        return known.isPresent() ? known.get() : of(db, file);
    }

    /** Returns the row of a file, without reading the file. */
    public static Optional<FileContents> stored(RocksDatabase db, EntryFiles.Kept file) throws RocksDBException {
        byte[] row = db.rocks().get(db.state(), db.verified(), Keys.logFile(file.first()));
        return row == null ? Optional.empty() : decode(row, file.last());
    }

    /**
     * Stores what a new file has.
     *
     * @param counts its blocks, if they are known without reading the file
     */
    static void note(RocksDatabase db, EntryFiles.Kept file, Optional<BlockCounts> counts) throws RocksDBException {
        if (counts.isPresent()) {
            var unused = store(db, file, counts.get());
        } else {
            var unused = estimate(db, file);
        }
    }

    private static FileContents store(RocksDatabase db, EntryFiles.Kept file, BlockCounts counts)
            throws RocksDBException {
        List<Part> parts = new ArrayList<>();
        for (Map.Entry<Long, Long> shard : counts.bytesByShard().entrySet()) {
            long end = counts.hasAppends(shard.getKey()) ? PlacedRows.endIn(db, shard.getKey(), file.last()) : 0;
            parts.add(new Part(shard.getKey(), shard.getValue(), end));
        }
        FileContents found =
                new FileContents(file.last(), parts, true, counts.isComplete() ? counts.blocks() : UNREADABLE, false);
        found.write(db, file);
        return found;
    }

    /** Deletes the row of a deleted file, and those of another replica's files for which it stood in. */
    static void forget(RocksDatabase db, EntryFiles.Kept file) throws RocksDBException {
        try (Slice end = new Slice(Keys.logFile(file.last() + 1));
                ReadOptions within = new ReadOptions(db.verified()).setIterateUpperBound(end);
                RocksIterator rows = db.rocks().newIterator(db.state(), within)) {
            for (rows.seek(Keys.logFile(file.first())); rows.isValid(); rows.next()) {
                if (db.entries().from(ByteBuffer.wrap(rows.key()).getLong(1)).isEmpty()) {
                    db.rocks().delete(db.state(), db.write(), rows.key());
                }
            }
            rows.status();
        }
    }

    /** A corrupt file cannot say whose blocks it has, so it stays until no shard has records from its time. */
    private static BlockCounts everyShard(RocksDatabase db, EntryFiles.Kept file) throws RocksDBException {
        BlockCounts counts = new BlockCounts();
        counts.addUnreadable();
        StateRows.visitShards(db, (uid, row) -> counts.add(uid, file.bytes()));
        return counts;
    }

    private static BlockCounts count(List<ByteBuffer> commands) {
        BlockCounts counts = new BlockCounts();
        for (ByteBuffer command : commands) {
            try {
                counts.add(LogCommands.parse(command));
            } catch (IOException unreadable) {
                AppendLayout.of(command).forEach(span -> counts.add(span.shardUid(), span.length()));
                counts.addUnreadable();
            }
        }
        return counts;
    }

    /** Bytes of blocks that somebody may read. */
    public long livingBytes(LongUnaryOperator firstOffsets) {
        return parts.stream()
                .filter(part -> part.lives(firstOffsets))
                .mapToLong(Part::bytes)
                .sum();
    }

    private byte[] encode() {
        ByteBuffer row = ByteBuffer.allocate(Long.BYTES + parts.size() * PART + 2 + Integer.BYTES)
                .putLong(last);
        parts.forEach(part -> row.putLong(part.shardUid).putLong(part.bytes).putLong(part.endOffset));
        return row.put(APPLIED).putInt(blocks).put((byte) (isFinal ? 1 : 0)).array();
    }

    /** Empty when the row is of another file that began there. */
    static Optional<FileContents> decode(byte[] row, long last) {
        ByteBuffer bytes = ByteBuffer.wrap(row);
        if (bytes.getLong() != last) {
            return Optional.empty();
        }
        List<Part> parts = new ArrayList<>();
        while (bytes.remaining() >= PART) {
            parts.add(new Part(bytes.getLong(), bytes.getLong(), bytes.getLong()));
        }
        if (bytes.remaining() != 2 + Integer.BYTES) {
            return Optional.of(new FileContents(last, parts, bytes.hasRemaining(), UNCOUNTED, false));
        }
        return Optional.of(new FileContents(last, parts, bytes.get() == APPLIED, bytes.getInt(), bytes.get() == 1));
    }
}
