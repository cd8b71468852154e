package io.millrace.node.store;

import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.node.store.BlockCursor.RawBlock;
import io.millrace.proto.storage.v1.ShardRow;
import io.millrace.raft.log.EntryFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
record FileContents(long last, List<Part> parts, boolean reliable) {

    private static final int PART = 3 * Long.BYTES;

    /**
     * Marks a row that was made after the whole file was applied. Versions up to feature level 7 ignore this byte. After a crash, their rows
     * could leave out the last entries of a file, whose blocks would be deleted with it.
     */
    private static final byte APPLIED = 1;

    FileContents {
        parts = List.copyOf(parts);
    }

    /**
     * What a file has of one shard.
     *
     * @param bytes the size of its blocks, or more if some were rejected or the file is corrupt
     * @param endOffset behind the shard's last record in the file; 0 when none of it was stored
     */
    record Part(long shardUid, long bytes, long endOffset) {

        boolean lives(LongUnaryOperator firstOffsets) {
            return firstOffsets.applyAsLong(shardUid) < endOffset;
        }
    }

    /** Returns what a file of the store has. It reads the file unless a reliable row is stored. */
    static FileContents of(RocksDatabase db, EntryFiles.Kept file) throws RocksDBException {
        Optional<FileContents> known = stored(db, file).filter(FileContents::reliable);
        return known.isPresent() ? known.get() : store(db, file, isIntact(file) ? read(file) : everyShard(db, file));
    }

    /** Like {@link #of}, but accepts any row, so that an upgrade does not read all files. It may only decide that a file stays. */
    static FileContents estimate(RocksDatabase db, EntryFiles.Kept file) throws RocksDBException {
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
            parts.add(new Part(shard.getKey(), shard.getValue(), endIn(db, shard.getKey(), file.last())));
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

    private static boolean isIntact(EntryFiles.Kept file) {
        try {
            return EntryFile.isIntact(file.path(), file.first(), file.last());
        } catch (IOException e) {
            throw new UnreadableStoreException("cannot read " + file.path(), e);
        }
    }

    /** A corrupt file cannot say whose blocks it has, so it stays until no shard has records from its time. */
    private static Map<Long, Long> everyShard(RocksDatabase db, EntryFiles.Kept file) throws RocksDBException {
        Map<Long, Long> bytes = new HashMap<>();
        try (RocksIterator rows = db.rocks().newIterator(db.state(), db.verified())) {
            for (rows.seek(new byte[] {Keys.SHARD}); rows.isValid() && rows.key()[0] == Keys.SHARD; rows.next()) {
                bytes.put(ByteBuffer.wrap(rows.key()).getLong(1), file.bytes());
            }
            rows.status();
        }
        return bytes;
    }

    private static Map<Long, Long> read(EntryFiles.Kept file) {
        Map<Long, Long> bytes = new HashMap<>();
        try (FileChannel channel = FileChannel.open(file.path(), StandardOpenOption.READ)) {
            EntryFile entries = EntryFile.scan(file.path());
            ByteBuffer all = channel.map(FileChannel.MapMode.READ_ONLY, 0, channel.size());
            for (long index = entries.first(); index <= Math.min(file.last(), entries.last()); index++) {
                ByteBuffer command = all.slice((int) entries.position(index), entries.length(index));
                for (AppendLayout.Span span : AppendLayout.of(command)) {
                    bytes.merge(span.shardUid(), (long) span.length(), Long::sum);
                }
            }
        } catch (IOException e) {
            throw new UnreadableStoreException("cannot read " + file.path(), e);
        }
        return bytes;
    }

    /** Offset behind the last block of a shard that lies in an entry up to {@code last}; 0 without one. Places rise with offsets. */
    private static long endIn(RocksDatabase db, long shardUid, long last) throws RocksDBException {
        long floor = replacedBelow(db, shardUid);
        try (ShardRows cursor = ShardRows.lenient(db, shardUid)) {
            long end = 0;
            long low = floor;
            long high = db.places()
                            .before(cursor, shardUid, Long.MAX_VALUE, floor)
                            .map(RawBlock::baseOffset)
                            .orElse(-1L)
                    + 1;
            // Mostly the file is one of the newest, so the search moves away from the end in growing steps.
            long top = high;
            long middle = high - 1;
            while (low < high) {
                Optional<RawBlock> block = db.places().before(cursor, shardUid, middle, floor);
                if (block.isEmpty()) {
                    low = middle + 1;
                } else if (Objects.requireNonNull(block.get().place()).index() <= last) {
                    end = block.get().baseOffset() + block.get().header().span();
                    low = Math.max(middle + 1, end);
                } else {
                    high = block.get().baseOffset();
                }
                middle = high - Math.min((high - low + 1) / 2, 1 + top - high);
            }
            return end;
        }
    }

    /** The history of a shard that has moved here is stored whole, and a search for places must not walk through it. */
    private static long replacedBelow(RocksDatabase db, long shardUid) throws RocksDBException {
        byte[] row = db.rocks().get(db.state(), db.verified(), Keys.shard(shardUid));
        try {
            return row == null ? 0 : ShardRow.parseFrom(row).getReplacedBelow();
        } catch (InvalidProtocolBufferException unreadable) {
            return 0;
        }
    }

    /** Returns the headers of a shard's blocks in a file, from the one at the floor on. It stops when they add up to the part. */
    static List<RawBlock> places(RocksDatabase db, EntryFiles.Kept file, Part part, long floor) {
        List<RawBlock> blocks = new ArrayList<>();
        try (ShardRows cursor = ShardRows.lenient(db, part.shardUid())) {
            long before = part.endOffset() - 1;
            for (long bytes = 0; bytes != part.bytes(); ) {
                RawBlock block = db.places()
                        .before(cursor, part.shardUid(), before, floor)
                        .orElse(null);
                if (block == null || Objects.requireNonNull(block.place()).index() < file.first()) {
                    break;
                }
                // A shard that was dropped and opened again has other blocks at these offsets.
                if (Objects.requireNonNull(block.place()).index() <= file.last()) {
                    blocks.add(block);
                    bytes += block.length();
                }
                before = block.baseOffset() - 1;
            }
        }
        Collections.reverse(blocks);
        return blocks;
    }

    /** Bytes of blocks that somebody may read. */
    long livingBytes(LongUnaryOperator firstOffsets) {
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
