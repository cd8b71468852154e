package io.millrace.node.replica.repair;

import io.millrace.common.error.MillraceException;
import io.millrace.common.record.Block;
import io.millrace.common.record.BlockHeader;
import io.millrace.node.replica.read.PublishedShard;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.shard.Shard;
import io.millrace.node.store.GroupStore;
import io.millrace.node.store.files.DamagedStoreException;
import io.millrace.node.store.files.UnreadableStoreException;
import io.millrace.node.store.index.BlockCursor;
import io.millrace.node.store.log.RawBlock;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Judges whether a peer's block is the one that is corrupt here, and puts it in its place. Where the local header is still readable
 * it must be the very same (it holds the body's checksum); where not, the block must be of the same length and fit exactly between
 * its neighbours in offsets and arrival times. Times before a {@linkplain Shard.Correction correction} say nothing.
 */
public final class BlockRepair {

    private final GroupStore store;

    public BlockRepair(GroupStore store) {
        this.store = store;
    }

    /** As {@code ReplicaMaintenance.repair}; the caller sees to it that the shard is not dropped meanwhile. */
    public boolean repair(PublishedShard shard, long baseOffset, byte[] candidate) {
        ShardView view = shard.view();
        BlockHeader header;
        try {
            header = Block.read(candidate).header();
        } catch (MillraceException wrong) {
            return false;
        }
        long end = baseOffset + header.span();
        if (baseOffset < 0
                || end > view.offsets().end()
                || end <= view.offsets().local()) {
            return false;
        }
        boolean fits = store.inspect(view.uid(), cursor -> fits(cursor, shard, baseOffset, header));
        if (!fits) {
            return false;
        }
        store.putBlock(view.uid(), baseOffset, candidate);
        return isThere(view.uid(), baseOffset, candidate);
    }

    private static boolean fits(BlockCursor cursor, PublishedShard shard, long baseOffset, BlockHeader header) {
        Optional<RawBlock> before = read(() -> cursor.seekBefore(baseOffset));
        if (before.filter(RawBlock::isUnreadable).isPresent()) {
            // Nothing is known of these blocks but where the last one ends.
            return read(() -> cursor.seekFrom(baseOffset + 1))
                    .map(next -> baseOffset + header.span() <= next.baseOffset())
                    .orElse(true);
        }
        Optional<RawBlock> local = before.filter(raw -> raw.baseOffset() == baseOffset);
        if (local.isPresent() && local.get().length() != BlockHeader.SIZE + header.bodyLength()) {
            return false;
        }
        Optional<BlockHeader> readable = local.flatMap(BlockRepair::header);
        if (readable.isPresent()) {
            return readable.get().equals(header);
        }
        return fitsAfter(cursor, shard, baseOffset, header) && fitsBefore(cursor, shard, baseOffset, header);
    }

    private static boolean fitsAfter(BlockCursor cursor, PublishedShard shard, long baseOffset, BlockHeader header) {
        if (baseOffset <= shard.view().offsets().local()) {
            return true;
        }
        Optional<RawBlock> former = read(() -> cursor.seekBefore(baseOffset - 1));
        if (former.isEmpty()) {
            return true; // damaged too: nothing to compare with
        }
        Optional<BlockHeader> before = former.flatMap(BlockRepair::header);
        return before.isEmpty()
                || (former.get().baseOffset() + before.get().span() == baseOffset
                        && (isCorrected(shard, former.get().baseOffset())
                                || before.get().arrivalMillis() <= header.arrivalMillis()));
    }

    private static boolean isCorrected(PublishedShard shard, long baseOffset) {
        return baseOffset < shard.correction().beforeOffset();
    }

    private static boolean fitsBefore(BlockCursor cursor, PublishedShard shard, long baseOffset, BlockHeader header) {
        ShardView view = shard.view();
        boolean corrected = isCorrected(shard, baseOffset);
        long end = baseOffset + header.span();
        if (end == view.offsets().end()) {
            // A block that has replaced others may have an earlier time than the last of them.
            return corrected
                    || header.arrivalMillis() == view.lastArrivalMillis()
                    || (!header.isDense() && header.arrivalMillis() < view.lastArrivalMillis());
        }
        Optional<RawBlock> latter = read(() -> cursor.seekFrom(baseOffset + 1));
        if (latter.isEmpty()) {
            return corrected || header.arrivalMillis() <= view.lastArrivalMillis();
        }
        return latter.get().baseOffset() == end
                && latter.flatMap(BlockRepair::header)
                        .map(after -> corrected || header.arrivalMillis() <= after.arrivalMillis())
                        .orElse(true);
    }

    private boolean isThere(long shardUid, long baseOffset, byte[] block) {
        try {
            return store.read(
                    shardUid,
                    cursor -> cursor.seekBefore(baseOffset)
                            .map(raw -> raw.baseOffset() == baseOffset && Arrays.equals(raw.bytes(), block))
                            .orElse(false));
        } catch (DamagedStoreException | UnreadableStoreException keysAreDamaged) {
            return false;
        }
    }

    private static Optional<RawBlock> read(Supplier<Optional<RawBlock>> step) {
        try {
            return step.get();
        } catch (DamagedStoreException | UnreadableStoreException unknown) {
            return Optional.empty();
        }
    }

    static Optional<BlockHeader> header(RawBlock raw) {
        try {
            return Optional.of(raw.header());
        } catch (MillraceException damaged) {
            return Optional.empty();
        }
    }
}
