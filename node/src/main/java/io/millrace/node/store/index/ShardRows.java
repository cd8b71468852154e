package io.millrace.node.store.index;

import io.millrace.node.store.files.DamagedStoreException;
import io.millrace.node.store.files.StorageFailedException;
import io.millrace.node.store.files.UnreadableStoreException;
import io.millrace.node.store.log.Place;
import io.millrace.node.store.log.RawBlock;
import io.millrace.node.store.pack.Run;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.locks.Lock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;
import org.rocksdb.Status;

/**
 * One consistent view of a shard's index, for one thread. The index has a row for each {@link Run}, and one for each <em>loose</em>
 * block, which is in no pack. Methods throw {@link DamagedStoreException} when RocksDB finds corruption or cannot read a file. Bounds keep the view within the
 * shard: RocksDB reads a block as soon as it comes to it, so a step beyond the last one could find the corruption of another shard.
 */
public final class ShardRows implements AutoCloseable {

    private final RocksDatabase database;
    private final long shardUid;
    private final Slice begin;
    private final Slice end;
    private final ReadOptions options;
    private final RocksIterator loose;
    private final RocksIterator runs;

    /** Whether a corrupt value in a blob file is returned as it is. */
    private final boolean lenient;

    /** Held, so that the file that a row names is still there when it is read. */
    private final Lock files;

    private long position;

    ShardRows(RocksDatabase database, long shardUid, ReadOptions checks, boolean lenient) {
        this.database = database;
        this.shardUid = shardUid;
        this.lenient = lenient;
        files = database.guard().use();
        files.lock();
        begin = new Slice(Keys.block(shardUid, 0));
        end = new Slice(Keys.blocksEnd(shardUid));
        options = new ReadOptions(checks).setIterateLowerBound(begin).setIterateUpperBound(end);
        try {
            List<RocksIterator> both =
                    database.rocks().newIterators(List.of(database.records(), database.runs()), options);
            loose = both.get(0);
            runs = both.get(1);
        } catch (RocksDBException e) {
            release();
            throw translated(e);
        }
    }

    /** Also returns blocks that fail the checksums of their blob file. Keys are always checked: RocksDB may crash on a corrupt table. */
    public static ShardRows lenient(RocksDatabase database, long shardUid) {
        return new ShardRows(database, shardUid, database.verified(), true);
    }

    /** Returns the last loose block that begins at the offset or before it. Of a block in the log, it has only the header. */
    public Optional<RawBlock> seekBefore(long offset) {
        Consumer<RocksIterator> seek = it -> it.seekForPrev(Keys.block(shardUid, offset));
        return step(offset == position - 1 && loose.isValid() ? RocksIterator::prev : seek, seek);
    }

    /** Returns the first loose block that begins at the offset or after it. */
    public Optional<RawBlock> seekFrom(long offset) {
        Consumer<RocksIterator> seek = it -> it.seek(Keys.block(shardUid, offset));
        return step(offset == position + 1 && loose.isValid() ? RocksIterator::next : seek, seek);
    }

    /** Returns the last run that begins at the offset or before it. */
    @Nullable Run runBefore(long offset) {
        runs.seekForPrev(Keys.block(shardUid, offset));
        return isValid(runs) ? Run.decode(runs.key(), runs.value()) : null;
    }

    /** Returns the first run that begins at the offset or after it. */
    @Nullable Run runFrom(long offset) {
        runs.seek(Keys.block(shardUid, offset));
        return isValid(runs) ? Run.decode(runs.key(), runs.value()) : null;
    }

    /** Returns whether another block begins within one, up to an offset. The replacement of a partly trimmed block leaves its row behind. */
    public boolean isReplaced(RawBlock block, long upTo) {
        Run run = runBefore(upTo);
        return (run != null && run.from() > block.baseOffset())
                || seekBefore(upTo).orElse(block).baseOffset() > block.baseOffset();
    }

    private Optional<RawBlock> step(Consumer<RocksIterator> move, Consumer<RocksIterator> seek) {
        move.accept(loose);
        try {
            return here(loose);
        } catch (DamagedStoreException e) {
            if (!lenient || !isInBlobFile(e)) {
                throw e;
            }
            // The keys on the way to the blob have just passed their checksums.
            try (ReadOptions unchecked =
                            new ReadOptions(options).setVerifyChecksums(false).setFillCache(false);
                    RocksIterator again = database.rocks().newIterator(database.records(), unchecked)) {
                seek.accept(again);
                return here(again);
            }
        }
    }

    /** RocksDB says where the corruption is only in its message. */
    private static boolean isInBlobFile(DamagedStoreException corruption) {
        String message = String.valueOf(corruption.getMessage()).toLowerCase(Locale.ROOT);
        return message.contains("blob") && !message.contains(".sst");
    }

    private Optional<RawBlock> here(RocksIterator iterator) {
        if (!isValid(iterator)) {
            return Optional.empty();
        }
        position = Keys.baseOffset(iterator.key());
        byte[] value = iterator.value();
        if (!Place.is(value)) {
            return Optional.of(new RawBlock(position, value, value.length, null));
        }
        Place place = Place.decode(value);
        return Optional.of(new RawBlock(position, place.header(), place.blockLength(), place));
    }

    private boolean isValid(RocksIterator iterator) {
        if (iterator.isValid()) {
            return true;
        }
        try {
            iterator.status();
            return false;
        } catch (RocksDBException e) {
            throw translated(e);
        }
    }

    private RuntimeException translated(RocksDBException e) {
        Status status = e.getStatus();
        String message = "shard " + shardUid + ": " + e.getMessage();
        Optional<String> unreadable = StorageFailedException.unreadableFile(e);
        unreadable.ifPresent(file -> database.disk().faults().readFailed(file, e));
        return unreadable.isPresent() || (status != null && status.getCode() == Status.Code.Corruption)
                ? new DamagedStoreException(message, e)
                : new UnreadableStoreException(message, e);
    }

    @Override
    public void close() {
        runs.close();
        loose.close();
        release();
    }

    private void release() {
        options.close();
        end.close();
        begin.close();
        files.unlock();
    }
}
