package io.millrace.node.store.index;

import io.millrace.node.shard.OffsetRange;
import io.millrace.node.shard.TimeIndex;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/** Reads the state rows that {@link StoreBatch} writes. */
public final class StateRows {

    private StateRows() {}

    /** Returns the row with the applied position. */
    public static Optional<byte[]> applied(RocksDatabase db) throws RocksDBException {
        return Optional.ofNullable(db.rocks().get(db.state(), db.verified(), Keys.applied()));
    }

    /** Returns the row of a shard. */
    public static Optional<byte[]> shard(RocksDatabase db, long shardUid) throws RocksDBException {
        return Optional.ofNullable(db.rocks().get(db.state(), db.verified(), Keys.shard(shardUid)));
    }

    public static void visitShards(RocksDatabase db, BiConsumer<Long, byte[]> visitor) throws RocksDBException {
        try (RocksIterator rows = db.rocks().newIterator(db.state(), db.verified())) {
            for (rows.seek(new byte[] {Keys.SHARD}); rows.isValid() && rows.key()[0] == Keys.SHARD; rows.next()) {
                visitor.accept(ByteBuffer.wrap(rows.key()).getLong(1), rows.value());
            }
            rows.status();
        }
    }

    /** Visits all shard rows and then all producer rows, in key order. */
    public static void visit(RocksDatabase db, RowVisitor visitor) throws RocksDBException {
        visitShards(db, visitor::shard);
        try (RocksIterator rows = db.rocks().newIterator(db.state(), db.verified())) {
            for (rows.seek(new byte[] {Keys.PRODUCER}); rows.isValid(); rows.next()) {
                ByteBuffer key = ByteBuffer.wrap(rows.key());
                if (key.get() != Keys.PRODUCER) {
                    break;
                }
                visitor.producer(key.getLong(), rows.value());
            }
            rows.status();
        }
    }

    /** Visits a shard's closed time spans that end after an offset, in order, while the visitor returns true. */
    public static void visitTimeSpans(
            RocksDatabase db, long shardUid, long afterOffset, Predicate<TimeIndex.Span> visitor)
            throws RocksDBException {
        try (RocksIterator rows = db.rocks().newIterator(db.state(), db.verified())) {
            for (rows.seek(Keys.timeSpan(shardUid, afterOffset + 1)); rows.isValid(); rows.next()) {
                ByteBuffer key = ByteBuffer.wrap(rows.key());
                ByteBuffer row = ByteBuffer.wrap(rows.value());
                if (key.get() != Keys.TIME_SPAN
                        || key.getLong() != shardUid
                        || !visitor.test(new TimeIndex.Span(row.getLong(), key.getLong(), row.getLong()))) {
                    break;
                }
            }
            rows.status();
        }
    }

    /** Returns the first hidden ranges of a shard that overlap a range, in order. */
    public static List<OffsetRange> hiddenRanges(RocksDatabase db, long shardUid, OffsetRange range, int maxRanges)
            throws RocksDBException {
        List<OffsetRange> hidden = new ArrayList<>();
        try (RocksIterator rows = db.rocks().newIterator(db.state(), db.verified())) {
            for (rows.seek(Keys.hiddenRange(shardUid, range.from() + 1));
                    rows.isValid() && hidden.size() < maxRanges;
                    rows.next()) {
                ByteBuffer key = ByteBuffer.wrap(rows.key());
                if (key.get() != Keys.HIDDEN || key.getLong() != shardUid) {
                    break;
                }
                long from = ByteBuffer.wrap(rows.value()).getLong();
                if (from >= range.to()) {
                    break;
                }
                hidden.add(new OffsetRange(from, key.getLong()));
            }
            rows.status();
        }
        return hidden;
    }
}
