package io.millrace.node.store.index;

import io.millrace.node.store.files.UnreadableStoreException;
import io.millrace.node.store.log.AppendLayout;
import io.millrace.node.store.log.EntryFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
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
 * uid, bytes and end, and last the byte {@link #APPLIED}. The ends come from the index, so all entries of the file must be applied.
 *
 * @param last index of the file's last entry
 * @param reliable whether the row has the mark
 */
public record FileContents(long last, List<Part> parts, boolean reliable) {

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
     * @param bytes the size of its blocks, or more if some were rejected or the file is corrupt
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

    /** Reads a file, and replaces its row. */
    static FileContents rebuild(RocksDatabase db, EntryFiles.Kept file) throws RocksDBException {
        Optional<List<ByteBuffer>> commands;
        try {
            commands = db.entries().intactCommands(file);
        } catch (IOException e) {
            throw new UnreadableStoreException("cannot read " + file.path(), e);
        }
        return store(db, file, commands.isPresent() ? bytesByShard(commands.get()) : everyShard(db, file));
    }

    /** Like {@link #of}, but accepts any row, so that an upgrade does not read all files. It may only decide that a file stays. */
    public static FileContents estimate(RocksDatabase db, EntryFiles.Kept file) throws RocksDBException {
        Optional<FileContents> known = stored(db, file);
        return known.isPresent() ? known.get() : of(db, file);
    }

    private static Optional<FileContents> stored(RocksDatabase db, EntryFiles.Kept file) throws RocksDBException {
        byte[] row = db.rocks().get(db.state(), db.verified(), Keys.logFile(file.first()));
        return row == null ? Optional.empty() : decode(row, file.last());
    }

    /**
     * Stores what a new file has.
     *
     * @param bytes of blocks, by shard, if they are known without reading the file
     */
    static void note(RocksDatabase db, EntryFiles.Kept file, Optional<Map<Long, Long>> bytes) throws RocksDBException {
        if (bytes.isPresent()) {
            var unused = store(db, file, bytes.get());
        } else {
            var unused = estimate(db, file);
        }
    }

    private static FileContents store(RocksDatabase db, EntryFiles.Kept file, Map<Long, Long> bytes)
            throws RocksDBException {
        List<Part> parts = new ArrayList<>();
        for (Map.Entry<Long, Long> shard : bytes.entrySet()) {
            parts.add(new Part(shard.getKey(), shard.getValue(), PlacedRows.endIn(db, shard.getKey(), file.last())));
        }
        FileContents found = new FileContents(file.last(), parts, true);
        db.rocks().put(db.state(), db.write(), Keys.logFile(file.first()), found.encode());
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
    private static Map<Long, Long> everyShard(RocksDatabase db, EntryFiles.Kept file) throws RocksDBException {
        Map<Long, Long> bytes = new HashMap<>();
        StateRows.visitShards(db, (uid, row) -> bytes.put(uid, file.bytes()));
        return bytes;
    }

    private static Map<Long, Long> bytesByShard(List<ByteBuffer> commands) {
        Map<Long, Long> bytes = new HashMap<>();
        for (ByteBuffer command : commands) {
            AppendLayout.of(command).forEach(span -> bytes.merge(span.shardUid(), (long) span.length(), Long::sum));
        }
        return bytes;
    }

    /** Bytes of blocks that somebody may read. */
    public long livingBytes(LongUnaryOperator firstOffsets) {
        return parts.stream()
                .filter(part -> part.lives(firstOffsets))
                .mapToLong(Part::bytes)
                .sum();
    }

    private byte[] encode() {
        ByteBuffer row =
                ByteBuffer.allocate(Long.BYTES + parts.size() * PART + 1).putLong(last);
        parts.forEach(part -> row.putLong(part.shardUid).putLong(part.bytes).putLong(part.endOffset));
        return row.put(APPLIED).array();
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
        return Optional.of(new FileContents(last, parts, bytes.hasRemaining()));
    }
}
