package io.millrace.node.store.index;

import io.millrace.node.queuestate.Rows;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.store.files.StorageFailedException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/**
 * Adds the rows of transactions to a {@link StoreBatch}. Each block of an open or committed transaction has a row with that
 * transaction's number. Readers never need these rows: they tell an abort and a restore which blocks to hide.
 */
public final class TransactionRows {

    private static final int PAGE = 4096;

    private final RocksDatabase database;
    private final StoreBatch batch;
    private final Path directory;

    TransactionRows(RocksDatabase database, StoreBatch batch, Path directory) {
        this.database = database;
        this.batch = batch;
        this.directory = directory;
    }

    /** Notes the transaction to which a block belongs. */
    public void putBlock(long shardUid, OffsetRange block, long number) {
        batch.putState(
                Keys.transactionalBlock(shardUid, block.to()),
                ByteBuffer.allocate(2 * Long.BYTES)
                        .putLong(block.from())
                        .putLong(number)
                        .array());
    }

    /** Deletes the rows of the blocks that end within a range or at its end. */
    public void deleteBlocks(long shardUid, OffsetRange range) {
        batch.deleteState(
                Keys.transactionalBlock(shardUid, range.from() + 1), Keys.transactionalBlock(shardUid, range.to() + 1));
    }

    /** Turns the blocks of some transactions into hidden ranges. It sees only the rows that earlier batches have stored. */
    public void hide(long shardUid, OffsetRange within, LongPredicate numbers) {
        if (within.length() <= 0) {
            return;
        }
        try (Slice bound = new Slice(Keys.transactionalBlock(shardUid, within.to() + 1));
                ReadOptions options = new ReadOptions().setIterateUpperBound(bound);
                RocksIterator rows = database.rocks().newIterator(database.state(), options)) {
            OffsetRange run = null;
            for (rows.seek(Keys.transactionalBlock(shardUid, within.from() + 1)); rows.isValid(); rows.next()) {
                byte[] key = rows.key();
                ByteBuffer row = ByteBuffer.wrap(rows.value());
                OffsetRange block =
                        new OffsetRange(row.getLong(), ByteBuffer.wrap(key).getLong(Keys.SHARD_OF_ROW));
                if (numbers.test(row.getLong())) {
                    batch.deleteState(key);
                    if (run != null && run.to() != block.from()) {
                        batch.putHiddenRange(shardUid, run);
                        run = null;
                    }
                    run = run == null ? block : new OffsetRange(run.from(), block.to());
                }
            }
            rows.status();
            if (run != null) {
                batch.putHiddenRange(shardUid, run);
            }
        } catch (RocksDBException e) {
            throw StorageFailedException.of(directory, "reading the blocks of a transaction", e);
        }
    }

    /** Stores the numbers of the transactions that a log entry has ended. */
    public void putEnded(long logIndex, List<Long> numbers) {
        ByteBuffer row = ByteBuffer.allocate(numbers.size() * Long.BYTES);
        numbers.forEach(row::putLong);
        batch.putState(Keys.endedTransactions(logIndex), row.array());
    }

    public void deleteEnded(long logIndex) {
        batch.deleteState(Keys.endedTransactions(logIndex));
    }

    public void deleteAllEnded() {
        batch.deleteState(Keys.endedTransactions(0), Keys.endedTransactions(Long.MAX_VALUE));
    }

    /** Visits the number of the transaction of each block of a shard that has a row. */
    public static void visitNumbers(Rows rows, long shardUid, LongConsumer visitor) {
        byte[] end = Keys.transactionalBlock(shardUid, Long.MAX_VALUE);
        List<Rows.Row> page = rows.scan(Keys.transactionalBlock(shardUid, 0), end, PAGE);
        while (!page.isEmpty()) {
            page.forEach(row -> visitor.accept(ByteBuffer.wrap(row.value()).getLong(Long.BYTES)));
            page = rows.scan(
                    Keys.transactionalBlock(shardUid, MoveRows.endOf(page.get(page.size() - 1)) + 1), end, PAGE);
        }
    }

    /** Visits what {@link #putEnded} has stored, in the order of the log. */
    public static void visitEnded(RocksDatabase db, BiConsumer<Long, List<Long>> visitor) throws RocksDBException {
        try (RocksIterator rows = db.rocks().newIterator(db.state(), db.verified())) {
            for (rows.seek(Keys.endedTransactions(0)); rows.isValid() && rows.key()[0] == Keys.ENDED; rows.next()) {
                List<Long> numbers = new ArrayList<>();
                for (ByteBuffer row = ByteBuffer.wrap(rows.value()); row.hasRemaining(); ) {
                    numbers.add(row.getLong());
                }
                visitor.accept(ByteBuffer.wrap(rows.key()).getLong(1), numbers);
            }
            rows.status();
        }
    }
}
