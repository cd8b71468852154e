package io.millrace.node.store;

import io.millrace.common.error.MillraceException;
import io.millrace.common.record.Block;
import io.millrace.common.record.BlockHeader;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Walks the stored blocks of one shard in offset order, wherever they lie: in packs, in log files or in the database. No loose block
 * begins within a run, so this merges two sorted sequences. One thread. All methods throw {@link DamagedStoreException} when RocksDB
 * finds corruption.
 */
public final class BlockCursor implements AutoCloseable {

    private static final long UNKNOWN = -1;

    private final ShardRows rows;
    private final PackReader packs;

    /** Null if headers are enough. */
    private final @Nullable PlacedBlocks placed;

    private long maxReadBytes = Long.MAX_VALUE;
    private long expectedBytes = UNKNOWN;
    private long expectedOffsets = Long.MAX_VALUE;

    // The cursor is at an entry of a table, or else at a loose block.
    private @Nullable RunTable table;
    private int index;
    private @Nullable RawBlock loose;

    /** Where the first run after the loose block begins. */
    private long nextRun = UNKNOWN;

    /** @param placed reads what lies in the log; null for a cursor that gives only the headers of blocks outside the database */
    BlockCursor(ShardRows rows, PackReader packs, @Nullable PlacedBlocks placed) {
        this.rows = rows;
        this.packs = packs;
        this.placed = placed;
    }

    /** Opens a cursor of headers that also returns blocks that fail the checksums of their blob file. */
    static BlockCursor lenient(RocksDatabase db, long shardUid) {
        return new BlockCursor(ShardRows.lenient(db, shardUid), new PackReader(db.packFiles(), false), null);
    }

    /** Returns the run that covers an offset, without reading its pack or moving the cursor. */
    public Optional<Run> runAt(long offset) {
        return Optional.ofNullable(rows.runBefore(offset)).filter(run -> offset < run.to());
    }

    /** Returns whether the block that was found last is in a pack. */
    public boolean isInPack() {
        return table != null;
    }

    /** Goes to the last block that begins at the offset or before it, or else to the first one after it. */
    public Optional<RawBlock> seek(long offset) {
        return seekBefore(offset).or(() -> seekFrom(offset));
    }

    /** Goes to the last block that begins at the offset or before it. */
    public Optional<RawBlock> seekBefore(long offset) {
        nextRun = UNKNOWN;
        Run run = rows.runBefore(offset);
        Optional<RawBlock> block = run != null && offset < run.to() ? Optional.empty() : rows.seekBefore(offset);
        if (run == null || (block.isPresent() && block.get().baseOffset() > run.from())) {
            return block.map(this::atLoose);
        }
        RunTable found = tableOf(run);
        int before = found.indexBefore(offset);
        if (before >= 0) {
            return atPacked(found, before, false);
        }
        return run.from() == 0 ? Optional.empty() : seekBefore(run.from() - 1);
    }

    /** Goes to the first block that begins at the offset or after it. */
    public Optional<RawBlock> seekFrom(long offset) {
        return seekFrom(offset, false);
    }

    private Optional<RawBlock> seekFrom(long offset, boolean walking) {
        nextRun = UNKNOWN;
        Run run = runAt(offset).orElse(null);
        if (run == null) {
            return firstFrom(offset, walking);
        }
        if (walking && expectsAllOf(run)) {
            packs.prefetch(run);
        }
        RunTable found = tableOf(run);
        int after = found.indexBefore(offset - 1) + 1;
        return after < found.entries().size() ? atPacked(found, after, walking) : seekFrom(run.to(), walking);
    }

    /** From now on, returns only the header of a block outside the database that is longer than this. */
    public void readAtMost(long bytes) {
        maxReadBytes = bytes;
    }

    /** Says how many more uncompressed bytes and offsets are wanted, so that one call can read them from a pack. */
    public void expect(long rawBytes, long offsets) {
        expectedBytes = Math.max(0, rawBytes);
        expectedOffsets = offsets;
    }

    /** Goes to the next block; only after a step that found one. */
    public Optional<RawBlock> next() {
        if (table != null) {
            return index + 1 < table.entries().size()
                    ? atPacked(table, index + 1, true)
                    : seekFrom(table.run().to(), true);
        }
        RawBlock last = Objects.requireNonNull(loose);
        long run = nextRunFrom(last.baseOffset() + 1);
        // The next loose block may lie far behind an adjoining run, and its corruption must not be reported here.
        return run != Long.MAX_VALUE && last.endsAt(run) ? seekFrom(run, true) : firstFrom(last.baseOffset() + 1, true);
    }

    private Optional<RawBlock> firstFrom(long offset, boolean walking) {
        long run = nextRunFrom(offset);
        Optional<RawBlock> block = rows.seekFrom(offset).filter(found -> found.baseOffset() < run);
        return block.isPresent() || run == Long.MAX_VALUE ? block.map(this::atLoose) : seekFrom(run, walking);
    }

    private long nextRunFrom(long offset) {
        if (nextRun == UNKNOWN) {
            Run run = rows.runFrom(offset);
            nextRun = run == null ? Long.MAX_VALUE : run.from();
        }
        return nextRun;
    }

    /** Assumes that the next run is compressed like the current block. */
    private boolean expectsAllOf(Run next) {
        if (placed == null || table == null) {
            return false;
        }
        RunTable.Entry last = table.entries().get(index);
        double expansion = Math.max(1, (double) last.rawLength() / Math.max(1, last.bodyLength()));
        return expansion * next.bytes() <= (double) expectedBytes && next.to() - next.from() <= expectedOffsets;
    }

    private RunTable tableOf(Run run) {
        return table != null && table.run().equals(run) ? table : packs.table(run);
    }

    private RawBlock atLoose(RawBlock block) {
        table = null;
        loose = block;
        Place place = block.place();
        return place == null || placed == null || block.length() > maxReadBytes
                ? block
                : new RawBlock(block.baseOffset(), placed.read(place), block.length(), place);
    }

    private Optional<RawBlock> atPacked(RunTable found, int at, boolean walking) {
        table = found;
        index = at;
        RunTable.Entry entry = found.entries().get(at);
        if (placed == null || entry.length() > maxReadBytes) {
            return Optional.of(new RawBlock(entry.baseOffset(), entry.header(), entry.length(), null));
        }
        return Optional.of(packs.block(
                found, at, walking && expectedBytes == UNKNOWN ? Long.MAX_VALUE : expectedBytes, expectedOffsets));
    }

    @Override
    public void close() {
        try (packs;
                placed) {
            rows.close();
        }
    }

    /**
     * A block as it lies on disk, unchecked.
     *
     * @param baseOffset offset of its first record
     * @param bytes the block, or its header alone
     * @param length bytes of the whole block
     * @param place where it lies in the log; null when it lies elsewhere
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

        /** Returns whether this stands for an unknown number of packed blocks, up to the next one, whose headers are corrupt. */
        public boolean isUnreadable() {
            return length == 0;
        }

        /** Returns whether this is a whole block that passes its checksums. */
        boolean isIntact() {
            try {
                return Block.read(bytes).header().span() > 0;
            } catch (MillraceException corrupt) {
                return false;
            }
        }

        boolean endsAt(long offset) {
            try {
                return baseOffset + header().span() == offset;
            } catch (MillraceException corrupt) {
                return false;
            }
        }
    }
}
