package io.millrace.node.store.index;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.ProducerId;
import io.millrace.common.record.BlockHeader;
import io.millrace.node.queuestate.Rows;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.shard.TimeIndex;
import io.millrace.node.store.log.BlockCounts;
import io.millrace.node.store.log.Place;
import io.millrace.proto.storage.v1.GroupCommand;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteBatch;

/**
 * What some log entries change, written all at once by {@code GroupStore.write}. One thread. It belongs to the open database:
 * make it, write it and close it between two installs.
 */
public final class StoreBatch implements AutoCloseable {

    private final RocksDatabase database;
    private final Path directory;
    private final WriteBatch batch;
    private final Map<Long, BlockCounts> entries = new LinkedHashMap<>();
    private long placedIndex = -1;

    /** By shard, the offsets at which this batch deletes or overwrites blocks, which runs must no longer cover. */
    private final Map<Long, RangeSet<Long>> cuts = new HashMap<>();

    private final List<Runnable> afterWrite = new ArrayList<>();

    public StoreBatch(RocksDatabase database, Path directory, int expectedBytes) {
        this.directory = directory;
        this.database = database;
        batch = new WriteBatch(expectedBytes);
    }

    public void putBlock(long shardUid, long baseOffset, byte[] block) {
        edit(() -> batch.put(database.records(), Keys.block(shardUid, baseOffset), block));
        long end = baseOffset + spanOf(block);
        cut(shardUid, baseOffset, end);
        afterWrite.add(() -> database.wholeBlocks().add(shardUid, Range.closedOpen(baseOffset, end), block.length));
    }

    private static int spanOf(byte[] block) {
        try {
            return BlockHeader.read(ByteBuffer.wrap(block)).span();
        } catch (MillraceException corrupt) {
            return 1;
        }
    }

    private void cut(long shardUid, long from, long to) {
        cuts.computeIfAbsent(shardUid, uid -> TreeRangeSet.create()).add(Range.closedOpen(from, to));
    }

    /** Stores where a block lies in the log, in place of the block. */
    public void putPlace(long shardUid, long baseOffset, Place place) {
        edit(() -> batch.put(database.records(), Keys.block(shardUid, baseOffset), place.encode()));
        placedIndex = place.index();
    }

    /** Adds a log entry that the batch applies, with its command unless that is unreadable. */
    public void applies(long index, @Nullable GroupCommand command) {
        BlockCounts counts = new BlockCounts();
        if (command == null) {
            counts.addUnreadable();
        } else {
            counts.add(command);
        }
        entries.put(index, counts);
    }

    /** Returns the blocks of the entries that the batch applies, by index and in order. */
    Map<Long, BlockCounts> entries() {
        return entries;
    }

    /** Log index of the last place, -1 without one. */
    long placedIndex() {
        return placedIndex;
    }

    /** Forgets the blocks that begin within these offsets. */
    public void deleteBlocks(long shardUid, long fromOffset, long toOffset) {
        cut(shardUid, fromOffset, toOffset);
        edit(() -> batch.deleteRange(
                database.records(), Keys.block(shardUid, fromOffset), Keys.block(shardUid, toOffset)));
    }

    public void putShard(long shardUid, byte[] row) {
        edit(() -> batch.put(database.state(), Keys.shard(shardUid), row));
    }

    public void putProducer(long shardUid, ProducerId producer, byte[] row) {
        edit(() -> batch.put(database.state(), Keys.producer(shardUid, producer), row));
    }

    public void deleteProducer(long shardUid, ProducerId producer) {
        edit(() -> batch.delete(database.state(), Keys.producer(shardUid, producer)));
    }

    public void putTimeSpan(long shardUid, TimeIndex.Span span) {
        byte[] row = ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(span.from())
                .putLong(span.maxTimestampMillis())
                .array();
        edit(() -> batch.put(database.state(), Keys.timeSpan(shardUid, span.to()), row));
    }

    /** Deletes the spans of a time index that end before an offset. */
    public void deleteTimeSpans(long shardUid, long beforeOffset) {
        edit(() ->
                batch.deleteRange(database.state(), Keys.timeSpan(shardUid, 0), Keys.timeSpan(shardUid, beforeOffset)));
    }

    public void putHiddenRange(long shardUid, OffsetRange range) {
        byte[] row = ByteBuffer.allocate(Long.BYTES).putLong(range.from()).array();
        edit(() -> batch.put(database.state(), Keys.hiddenRange(shardUid, range.to()), row));
    }

    /** Deletes the hidden ranges that lie completely below an offset. */
    public void deleteHiddenRanges(long shardUid, long belowOffset) {
        edit(() -> batch.deleteRange(
                database.state(), Keys.hiddenRange(shardUid, 0), Keys.hiddenRange(shardUid, belowOffset + 1)));
    }

    /** Forgets a shard's row, its share groups, its producers and all its blocks. */
    public void deleteShard(long shardUid) {
        cut(shardUid, 0, Long.MAX_VALUE);
        afterWrite.add(() -> {
            var unused = database.wholeBlocks().take(shardUid);
            database.forgetPlaces(shardUid, Long.MAX_VALUE);
        });
        edit(() -> {
            batch.delete(database.state(), Keys.shard(shardUid));
            batch.deleteRange(database.state(), Keys.producer(shardUid, ProducerId.NONE), Keys.producersEnd(shardUid));
            batch.deleteRange(database.state(), ShareRows.key(shardUid, ""), ShareRows.end(shardUid));
            batch.deleteRange(database.records(), Keys.block(shardUid, 0), Keys.blocksEnd(shardUid));
        });
    }

    /** Returns the writer of the rows of transactions. */
    public TransactionRows transactions() {
        return new TransactionRows(database, this, directory);
    }

    /** Returns the writer of the rows of queues. */
    public Rows.Writer queueRows() {
        return new Rows.Writer() {
            @Override
            public void put(byte[] key, byte[] value) {
                putState(key, value);
            }

            @Override
            public void delete(byte[] key) {
                deleteState(key);
            }

            @Override
            public void deleteRange(byte[] from, byte[] to) {
                deleteState(from, to);
            }
        };
    }

    void putState(byte[] key, byte[] value) {
        edit(() -> batch.put(database.state(), key, value));
    }

    void deleteState(byte[] key) {
        edit(() -> batch.delete(database.state(), key));
    }

    void deleteState(byte[] from, byte[] to) {
        edit(() -> batch.deleteRange(database.state(), from, to));
    }

    public void putApplied(byte[] row) {
        edit(() -> batch.put(database.state(), Keys.applied(), row));
    }

    public void write() throws RocksDBException {
        if (placedIndex >= 0) {
            byte[] index = ByteBuffer.allocate(Long.BYTES).putLong(placedIndex).array();
            edit(() -> batch.put(database.state(), Keys.placed(), index));
        }
        if (!cuts.isEmpty() && database.packs().totals().packs() > 0) {
            PackEdit packs = new PackEdit(database, batch);
            for (Map.Entry<Long, RangeSet<Long>> cut : cuts.entrySet()) {
                packs.cut(cut.getKey(), cut.getValue());
            }
            packs.finish();
        }
        database.rocks().write(database.write(), batch);
        afterWrite.forEach(Runnable::run);
    }

    @Override
    public void close() {
        batch.close();
    }

    private static void edit(Edit edit) {
        try {
            edit.run();
        } catch (RocksDBException e) {
            throw new IllegalStateException("an in-memory batch failed unexpectedly", e);
        }
    }

    @FunctionalInterface
    private interface Edit {
        void run() throws RocksDBException;
    }
}
