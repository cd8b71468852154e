package io.millrace.node.store.index;

import io.millrace.common.fetch.FetchBuffer;
import io.millrace.common.fetch.Region;
import io.millrace.common.record.BlockHeader;
import io.millrace.node.store.log.Place;
import io.millrace.node.store.log.PlacedBlocks;
import io.millrace.node.store.log.RawBlock;
import io.millrace.node.store.pack.PackReader;
import io.millrace.node.store.pack.Run;
import io.millrace.node.store.pack.RunTable;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Walks the stored blocks of one shard in offset order, wherever they lie: in packs, in log files or in the database. No loose block
 * begins within a run, so this merges two sorted sequences. One thread. All methods throw {@code DamagedStoreException} when RocksDB
 * finds corruption.
 */
public final class BlockCursor implements AutoCloseable {

    private static final long UNKNOWN = -1;

    private final ShardRows rows;
    private final PackReader packs;

    /** Null if headers are enough. */
    private final @Nullable PlacedBlocks placed;

    private @Nullable FetchBuffer target;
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

    /** Opens a cursor with RocksDB's verification of checksums. Without a reader for the log, it returns only headers. */
    public static BlockCursor verified(RocksDatabase db, long shardUid, boolean cached, @Nullable PlacedBlocks placed) {
        return new BlockCursor(
                new ShardRows(db, shardUid, cached ? db.verified() : db.scanning(), false),
                new PackReader(db.packFiles(), cached),
                placed);
    }

    /** Opens a cursor of headers that also returns blocks that fail the checksums of their blob file. */
    public static BlockCursor lenient(RocksDatabase db, long shardUid) {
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
        if (walking && target == null && expectsAllOf(run)) {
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

    /** From now on, reads the bodies of plain batches into a fetch's buffer while that has room. Null ends this. */
    public void readInto(@Nullable FetchBuffer buffer) {
        target = buffer;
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
        if (place == null || placed == null || block.length() > maxReadBytes) {
            return block;
        }
        int bodyLength = block.length() - BlockHeader.SIZE;
        Region body = target != null && block.isPlainBatch() ? target.allocate(bodyLength, bodyLength) : null;
        if (body == null) {
            return new RawBlock(block.baseOffset(), placed.read(place), block.length(), place);
        }
        placed.readBody(place, body.bytes());
        return block.withBody(body);
    }

    private Optional<RawBlock> atPacked(RunTable found, int at, boolean walking) {
        table = found;
        index = at;
        RunTable.Entry entry = found.entries().get(at);
        RawBlock header = new RawBlock(entry.baseOffset(), entry.header(), entry.length(), null);
        if (placed == null || entry.length() > maxReadBytes) {
            return Optional.of(header);
        }
        long aheadBytes = walking && expectedBytes == UNKNOWN ? Long.MAX_VALUE : expectedBytes;
        Region body = target != null && header.isPlainBatch()
                ? packs.body(found, at, aheadBytes, expectedOffsets, target)
                : null;
        return Optional.of(body == null ? packs.block(found, at, aheadBytes, expectedOffsets) : header.withBody(body));
    }

    @Override
    public void close() {
        try (packs;
                placed) {
            rows.close();
        }
    }
}
