package io.millrace.node.replica.read;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.fetch.FetchBuffer;
import io.millrace.common.fetch.Region;
import io.millrace.common.record.Block;
import io.millrace.common.record.BlockHeader;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.shard.Shard;
import io.millrace.node.shard.ShardOffsets;
import io.millrace.node.store.GroupStore;
import io.millrace.node.store.files.DamagedStoreException;
import io.millrace.node.store.files.UnreadableStoreException;
import io.millrace.node.store.index.BlockCursor;
import io.millrace.node.store.log.RawBlock;
import io.millrace.node.store.pack.Run;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads blocks from the cache or from disk. It never returns a block with a wrong checksum, or a different block in place of a missing
 * one (INV-9, INV-10). Instead, the caller gets CORRUPT and the corruption is reported. Thread-safe.
 */
public final class BlockReader {

    private final GroupStore store;

    public BlockReader(GroupStore store) {
        this.store = store;
    }

    /** See {@link ReplicaRecords#read}. */
    List<StoredBlock> read(Source source, long fromOffset, int maxRecords, int maxBytes, @Nullable FetchBuffer buffer) {
        Reading reading = new Reading(source, fromOffset, maxRecords, maxBytes);
        while (!reading.done()) {
            if (!reading.takeCached()) {
                // A cursor does not see blocks that are written after it was opened. Their absence is not corruption.
                long end = source.view().offsets().end();
                store.read(source.uid(), cursor -> {
                    cursor.readInto(buffer);
                    return reading.takeStored(cursor, end);
                });
            }
        }
        source.shard().read(reading.offset);
        return reading.blocks;
    }

    /** See {@link ReplicaRecords#peek}. */
    Optional<StoredBlock> peek(Source source, long fromOffset) {
        long offset = start(source, fromOffset);
        return offset < source.view().offsets().end()
                ? source.cached(offset).or(() -> Optional.of(readStored(source, offset)))
                : Optional.empty();
    }

    /** An evicted offset must never look like an expired one, so it is not moved up to the local offset. */
    private static long start(Source source, long fromOffset) {
        ShardOffsets offsets = source.view().offsets();
        long start = offsets.startOfRead(fromOffset);
        if (start < offsets.local()) {
            throw moved(source.uid());
        }
        return start;
    }

    /** Reads the block that contains an offset from disk. */
    StoredBlock readStored(Source source, long offset) {
        return store.read(source.uid(), cursor -> checked(source, offset, () -> cursor.seek(offset)));
    }

    /** The offsets of a block or run, and whether all of them arrived at a given time or later. */
    private record Probe(long from, long to, boolean later) {}

    /** Reads a pack only if the time falls within the run at the offset. */
    private Probe probe(Source source, long offset, long timestampMillis) {
        return store.headers(source.uid(), cursor -> {
            Run run = runAt(cursor, offset).orElse(null);
            if (run != null
                    && (run.contents().minArrivalMillis() >= timestampMillis
                            || run.contents().maxArrivalMillis() < timestampMillis)) {
                return new Probe(run.from(), run.to(), run.contents().minArrivalMillis() >= timestampMillis);
            }
            StoredBlock block = checked(source, offset, () -> cursor.seek(offset));
            return new Probe(
                    block.baseOffset(), block.endOffset(), block.header().arrivalMillis() >= timestampMillis);
        });
    }

    private static Optional<Run> runAt(BlockCursor cursor, long offset) {
        try {
            return cursor.runAt(offset);
        } catch (DamagedStoreException | UnreadableStoreException reportedByTheRead) {
            return Optional.empty();
        }
    }

    /**
     * Reads blocks from disk, starting with the one that contains an offset, until one reaches the end or about the given number of
     * bytes is read.
     */
    public List<StoredBlock> scanStored(Source source, long offset, long end, int bytes) {
        return store.read(source.uid(), cursor -> {
            List<StoredBlock> blocks = new ArrayList<>();
            long size = 0;
            for (long at = offset; at < end && size < bytes; ) {
                long wanted = at;
                StoredBlock block =
                        checked(source, wanted, blocks.isEmpty() ? () -> cursor.seek(wanted) : cursor::next);
                blocks.add(block);
                size += block.bytes().length;
                at = block.endOffset();
            }
            return blocks;
        });
    }

    /** Returns where the last blocks of a range begin: at least one, and otherwise no more than the limits allow. */
    long startOfLast(Source source, OffsetRange range, int maxBlocks, int maxBytes) {
        return store.headers(source.uid(), cursor -> {
            long start = range.to();
            long size = 0;
            for (int count = 0; start > range.from() && count < maxBlocks; count++) {
                long last = start - 1;
                StoredBlock block = checked(source, last, () -> cursor.seek(last));
                size += BlockHeader.SIZE + block.header().bodyLength();
                if (count > 0 && size > maxBytes) {
                    break;
                }
                start = block.baseOffset();
            }
            return start;
        });
    }

    /** See {@link ReplicaSpace#sizes}. */
    List<ReplicaSpace.BlockSize> sizes(Source source, long fromOffset, int maxBlocks) {
        long start = start(source, fromOffset);
        long end = source.view().offsets().end();
        return store.headers(source.uid(), cursor -> {
            List<ReplicaSpace.BlockSize> sizes = new ArrayList<>();
            boolean positioned = false;
            for (long at = start; at < end && sizes.size() < maxBlocks; ) {
                long from = at;
                Optional<Run> run = positioned && !cursor.isInPack()
                        ? Optional.empty()
                        : runAt(cursor, at).filter(it -> it.isWhole() && it.from() == from);
                if (run.isPresent()) {
                    at = run.get().to();
                    sizes.add(new ReplicaSpace.BlockSize(from, at, run.get().bytes()));
                    positioned = false;
                    continue;
                }
                StoredBlock block = checked(source, at, positioned ? cursor::next : () -> cursor.seek(from));
                positioned = true;
                at = block.endOffset();
                sizes.add(new ReplicaSpace.BlockSize(
                        block.baseOffset(),
                        at,
                        BlockHeader.SIZE + block.header().bodyLength()));
            }
            return sizes;
        });
    }

    /**
     * Verifies about the given number of bytes of blocks on disk, starting at an offset. Returns the offset up to which they are
     * intact, which is the given offset if its block is corrupt.
     */
    public long verify(Source source, long offset, long end, int bytes) {
        return store.scan(source.uid(), cursor -> {
            long at = offset;
            try {
                for (long size = 0; at < end && size < bytes; ) {
                    StoredBlock block = checked(source, at, size == 0 ? () -> cursor.seek(offset) : cursor::next);
                    size += block.bytes().length;
                    at = block.endOffset();
                }
            } catch (MillraceException e) {
                if (e.code() != ErrorCode.CORRUPT) {
                    throw e;
                }
            }
            return at;
        });
    }

    /**
     * Implements {@link ReplicaRecords#offsetAt} as a binary search, because arrival times decrease only where they were corrected.
     * Records before that point count as having arrived by then. If times were corrected more than once, the result may be too early,
     * but never too late.
     */
    long offsetAt(Source source, long timestampMillis) {
        ShardView view = source.view();
        if (view.lastArrivalMillis() < timestampMillis) {
            return view.offsets().end();
        }
        Shard.Correction corrected = source.shard().correction();
        long fall = Math.min(
                Math.max(corrected.beforeOffset(), view.offsets().local()),
                view.offsets().end());
        boolean later = corrected.byMillis() < timestampMillis;
        long low = later ? fall : view.offsets().local();
        long high = later ? view.offsets().end() : fall;
        while (low < high) {
            // Every record before low arrived earlier, and no record from high on did.
            Probe middle = probe(source, low + (high - low) / 2, timestampMillis);
            if (middle.later) {
                high = Math.min(high - 1, middle.from);
            } else {
                low = Math.min(high, middle.to);
            }
        }
        return Math.max(low, source.view().offsets().local());
    }

    /** Moves a cursor, and verifies that it found the complete block that contains the offset. */
    private StoredBlock checked(Source source, long offset, Step step) {
        try {
            RawBlock raw = step.take().orElseThrow(() -> missing(source, offset));
            if (raw.baseOffset() > offset
                    && raw.baseOffset() > source.view().offsets().first()) {
                throw missing(source, offset);
            }
            StoredBlock block = verified(source, raw);
            if (block.endOffset() <= offset) {
                throw missing(source, offset);
            }
            return block;
        } catch (DamagedStoreException damaged) {
            long base = damagedBase(source.uid(), offset).orElse(offset);
            source.damaged().accept(base);
            throw corrupt(source.uid(), base, damaged);
        } catch (UnreadableStoreException e) {
            throw new MillraceException(ErrorCode.UNAVAILABLE, "the disk cannot be read: " + e.getMessage(), e);
        }
    }

    private static StoredBlock verified(Source source, RawBlock raw) {
        try {
            Region body = raw.body();
            if (body != null) {
                BlockHeader header = raw.header();
                header.verify(body.bytes());
                return new StoredBlock(raw.baseOffset(), header, raw.bytes(), false, body);
            }
            boolean whole = raw.bytes().length == raw.length();
            BlockHeader header = whole ? Block.read(raw.bytes()).header() : raw.header();
            return new StoredBlock(raw.baseOffset(), header, raw.bytes());
        } catch (MillraceException wrong) {
            source.damaged().accept(raw.baseOffset());
            throw corrupt(source.uid(), raw.baseOffset(), wrong);
        }
    }

    /** Finds the key of the block that fails RocksDB's checks, by reading without them. */
    private OptionalLong damagedBase(long uid, long offset) {
        try {
            return store.inspect(
                    uid,
                    cursor -> cursor.seekBefore(offset)
                            .map(raw -> OptionalLong.of(raw.baseOffset()))
                            .orElse(OptionalLong.empty()));
        } catch (DamagedStoreException | UnreadableStoreException alsoTheKey) {
            return OptionalLong.empty();
        }
    }

    private static MillraceException missing(Source source, long offset) {
        if (source.shard().isRetired() || offset < source.view().offsets().local()) {
            return moved(source.uid());
        }
        source.damaged().accept(offset);
        return new MillraceException(
                ErrorCode.CORRUPT, "shard " + source.uid() + ": no block holds offset " + offset + " on this replica");
    }

    static MillraceException moved(long uid) {
        return new MillraceException(
                ErrorCode.UNAVAILABLE,
                "Records of shard " + uid + " were just removed from this replica. Retry the read.");
    }

    private static MillraceException corrupt(long uid, long base, Throwable cause) {
        return new MillraceException(
                ErrorCode.CORRUPT,
                "shard " + uid + ": the block at offset " + base + " is corrupt on this replica",
                cause);
    }

    /**
     * The source of a read.
     *
     * @param shard the published state of the shard
     * @param generation the generation that the shard had when the read began
     * @param cache the replica's region of the cache
     * @param damaged receives the base offset of each corrupt block that is found
     */
    public record Source(PublishedShard shard, long generation, BlockCache.Region cache, LongConsumer damaged) {

        public Source(PublishedShard shard, BlockCache.Region cache, LongConsumer damaged) {
            this(shard, shard.view().generation(), cache, damaged);
        }

        public long uid() {
            return shard.view().uid();
        }

        public ShardView view() {
            return shard.view();
        }

        /** Returns the block that contains an offset, if it is cached. */
        Optional<StoredBlock> cached(long offset) {
            return Optional.ofNullable(cache.get(uid(), generation, shard.baseHolding(offset)))
                    .filter(block -> block.endOffset() > offset);
        }
    }

    @FunctionalInterface
    private interface Step {
        Optional<RawBlock> take();
    }

    /** The progress of one call. */
    private final class Reading {

        private final Source source;

        private final int maxRecords;
        private final int maxBytes;
        private final List<StoredBlock> blocks = new ArrayList<>();
        private long offset;
        private long bytes;
        private long records;
        private boolean full;

        Reading(Source source, long fromOffset, int maxRecords, int maxBytes) {
            this.source = source;
            this.maxRecords = maxRecords;
            this.maxBytes = maxBytes;
            offset = start(source, fromOffset);
        }

        boolean done() {
            return full || offset >= source.view().offsets().end() || (records >= maxRecords && !blocks.isEmpty());
        }

        /** Takes the next block if it is in the cache. */
        boolean takeCached() {
            Optional<StoredBlock> block = source.cached(offset);
            block.ifPresent(this::take);
            return block.isPresent();
        }

        /**
         * Takes blocks from disk until the read is complete, an offset is reached, or the next block is cached. Returns false if
         * corruption ended it.
         */
        boolean takeStored(BlockCursor cursor, long end) {
            boolean positioned = false;
            while (!done()
                    && offset < end
                    && (!positioned || source.cached(offset).isEmpty())) {
                cursor.expect(maxBytes - bytes, maxRecords - records);
                cursor.readAtMost(blocks.isEmpty() ? Long.MAX_VALUE : maxBytes - bytes);
                StoredBlock block;
                try {
                    block = checked(source, offset, positioned ? cursor::next : () -> cursor.seek(offset));
                } catch (MillraceException e) {
                    if (blocks.isEmpty()) {
                        throw e;
                    }
                    full = true; // The blocks read so far are intact; the next call starts at the corrupt one.
                    return false;
                }
                positioned = true;
                if (block.body() == null
                        && block.bytes().length
                                < BlockHeader.SIZE + block.header().bodyLength()) {
                    full = true;
                    return true;
                }
                // Older blocks would displace those that many readers want, and survive long enough to burden the
                // collector.
                if (block.endOffset() >= end && block.body() == null) {
                    source.cache().put(source.uid(), source.generation(), block);
                }
                take(block);
            }
            return true;
        }

        private void take(StoredBlock block) {
            // The caller's limit applies to the records, not to their compressed form.
            if (!blocks.isEmpty() && bytes + block.rawSize() > maxBytes) {
                full = true;
                return;
            }
            blocks.add(block);
            bytes += block.rawSize();
            if (block.header().hasRecords()) {
                // The header of a sparse block does not have its number of records, which is at least one.
                records += block.header().isDense() ? block.endOffset() - offset : 1;
            }
            offset = block.endOffset();
        }
    }
}
