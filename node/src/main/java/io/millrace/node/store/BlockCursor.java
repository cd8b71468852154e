package io.millrace.node.store;

import io.millrace.common.record.BlockHeader;
import java.nio.ByteBuffer;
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
 * Walks the stored blocks of one shard in offset order. One thread. All methods throw {@link DamagedStoreException} when RocksDB
 * finds corruption. Bounds keep it within the shard: RocksDB reads a block as soon as it comes to it, so a step beyond the last one
 * would find the corruption of another shard and take it for this one's.
 */
public final class BlockCursor implements AutoCloseable {

    private final long shardUid;
    private final Slice begin;
    private final Slice end;
    private final ReadOptions options;
    private final RocksIterator iterator;
    private final RocksDatabase database;

    /** Whether a corrupt value in a blob file is returned as it is. */
    private final boolean lenient;

    private long position;
    private long maxReadBytes = Long.MAX_VALUE;
    /** Held, so that what a place names is still there when it is read. */
    private final Lock files;
    /** Null: headers are enough. */
    private final @Nullable PlacedBlocks placed;

    /** @param placed reads what lies in the log; null for a cursor that gives only the headers of such blocks */
    BlockCursor(RocksDatabase database, long shardUid, ReadOptions checks, @Nullable PlacedBlocks placed) {
        this(database, shardUid, checks, placed, false);
    }

    /**
     * Opens a cursor that also returns blocks that fail the checksums of their blob file, and only the headers of blocks in the
     * log. Keys are always checked: RocksDB may crash the process while it parses a corrupt table.
     */
    static BlockCursor lenient(RocksDatabase database, long shardUid) {
        return new BlockCursor(database, shardUid, database.verified(), null, true);
    }

    private BlockCursor(
            RocksDatabase database, long shardUid, ReadOptions checks, @Nullable PlacedBlocks placed, boolean lenient) {
        this.database = database;
        this.lenient = lenient;
        this.shardUid = shardUid;
        this.placed = placed;
        files = database.entries().use();
        files.lock();
        begin = new Slice(Keys.block(shardUid, 0));
        end = new Slice(Keys.blocksEnd(shardUid));
        options = new ReadOptions(checks).setIterateLowerBound(begin).setIterateUpperBound(end);
        iterator = database.rocks().newIterator(database.records(), options);
    }

    /** Goes to the last block that begins at the offset or before it, or else to the first one after it. */
    public Optional<RawBlock> seek(long offset) {
        return seekBefore(offset).or(() -> seekFrom(offset));
    }

    /** Goes to the last block that begins at the offset or before it. */
    public Optional<RawBlock> seekBefore(long offset) {
        return step(it -> it.seekForPrev(Keys.block(shardUid, offset)));
    }

    /** Goes to the first block that begins at the offset or after it. */
    public Optional<RawBlock> seekFrom(long offset) {
        return step(it -> it.seek(Keys.block(shardUid, offset)));
    }

    /** From now on, returns only the header of a block in the log that is longer than this. */
    public void readAtMost(long bytes) {
        maxReadBytes = bytes;
    }

    /** Goes to the next block; only after a step that found one. */
    public Optional<RawBlock> next() {
        return lenient ? seekFrom(position + 1) : step(RocksIterator::next);
    }

    private Optional<RawBlock> step(Consumer<RocksIterator> move) {
        move.accept(iterator);
        try {
            return here(iterator);
        } catch (DamagedStoreException e) {
            if (!lenient || !isInBlobFile(e)) {
                throw e;
            }
            // The keys on the way to the blob have just passed their checksums.
            try (ReadOptions unchecked =
                            new ReadOptions(options).setVerifyChecksums(false).setFillCache(false);
                    RocksIterator again = database.rocks().newIterator(database.records(), unchecked)) {
                move.accept(again);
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
        if (!iterator.isValid()) {
            checkStatus(iterator);
            return Optional.empty();
        }
        long baseOffset = Keys.baseOffset(iterator.key());
        position = baseOffset;
        byte[] value = iterator.value();
        if (!Place.is(value)) {
            return Optional.of(new RawBlock(baseOffset, value, value.length, null));
        }
        Place place = Place.decode(value);
        return Optional.of(
                placed == null || place.blockLength() > maxReadBytes
                        ? new RawBlock(baseOffset, place.header(), place.blockLength(), place)
                        : whole(baseOffset, placed.read(place), place));
    }

    private static RawBlock whole(long baseOffset, byte[] block, Place place) {
        return new RawBlock(baseOffset, block, block.length, place);
    }

    private void checkStatus(RocksIterator iterator) {
        try {
            iterator.status();
        } catch (RocksDBException e) {
            Status status = e.getStatus();
            if (status != null && status.getCode() == Status.Code.Corruption) {
                throw new DamagedStoreException("shard " + shardUid + ": " + e.getMessage(), e);
            }
            throw new UnreadableStoreException("shard " + shardUid + ": " + e.getMessage(), e);
        }
    }

    @Override
    public void close() {
        iterator.close();
        options.close();
        end.close();
        begin.close();
        files.unlock();
        if (placed != null) {
            placed.close();
        }
    }

    /**
     * A block as it lies on disk, unchecked.
     *
     * @param baseOffset offset of its first record
     * @param bytes the block, or its header alone
     * @param length bytes of the whole block
     * @param place where it lies in the log; null when it lies here
     */
    @SuppressWarnings("ArrayRecordComponent") // handed over, never compared
    public record RawBlock(
            long baseOffset,
            byte[] bytes,
            int length,
            @Nullable Place place) {

        /**
         * Its header.
         *
         * @throws io.millrace.common.error.MillraceException CORRUPT when that is corrupt, or the length is not what it says
         */
        public BlockHeader header() {
            return BlockHeader.read(ByteBuffer.wrap(bytes, 0, Math.min(bytes.length, BlockHeader.SIZE)), length);
        }
    }
}
