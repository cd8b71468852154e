package io.millrace.node.share;

import io.millrace.node.partition.PartitionRead;
import io.millrace.node.reader.BlockSlice;
import io.millrace.node.reader.Page;
import io.millrace.node.reader.ReadQuotas;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.sharestate.Claim;
import io.millrace.node.sharestate.ShareWindow;
import io.millrace.proto.api.v1.SharePartitionResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Turns what was read from a partition into locked records. */
final class ShareReads {
    private ShareReads() {}

    /**
     * Locks records, and adds them to a result with their batches.
     *
     * @param from the offset at which the read began, which may be in an earlier shard that had no records left
     */
    static void lock(
            LedShare share,
            long from,
            PartitionRead read,
            Claim claim,
            long nowMillis,
            ReadQuotas quotas,
            SharePartitionResult.Builder result) {
        Page page = read.page();
        long base = read.baseOffset();
        List<List<OffsetRange>> batches = new ArrayList<>(page.slices().size());
        long to = page.next();
        for (BlockSlice slice : page.slices()) {
            batches.add(records(slice, base));
            to = Math.max(to, slice.block().endOffset());
        }
        ShareWindow.Read found = new ShareWindow.Read(new OffsetRange(from, base + to), batches);
        List<ShareWindow.Locked> locked = share.apply(window -> window.lock(found, claim, nowMillis));
        if (locked.isEmpty()) {
            return;
        }
        Page needed = new Page(page.from(), to, holding(page.slices(), base, locked), List.of(), page.arrivalMillis());
        result.setBatches(
                new PartitionRead(read.partition(), read.shard(), base, needed, Duration.ZERO, 0).deliver(quotas));
        locked.forEach(range -> result.addLockedBuilder()
                .setFirstOffset(range.offsets().from())
                .setLastOffset(range.offsets().to() - 1)
                .setDeliveryCount(range.deliveryCount()));
    }

    /**
     * Returns the offsets that have records, from the start of a slice to the end of its block. Clients keep an object for each locked
     * offset, so the gaps of a compacted block are left out.
     */
    private static List<OffsetRange> records(BlockSlice slice, long base) {
        StoredBlock block = slice.block();
        if (block.header().isDense()) {
            return List.of(new OffsetRange(base + slice.startOffset(), base + block.endOffset()));
        }
        long first = base + block.baseOffset();
        return new BlockSlice(block, slice.skip(), block.header().span() - slice.skip(), slice.records())
                .runs().stream()
                        .map(run -> new OffsetRange(
                                first + run.get(0).index(), first + run.get(0).index() + run.size()))
                        .toList();
    }

    private static List<BlockSlice> holding(List<BlockSlice> slices, long base, List<ShareWindow.Locked> locked) {
        List<BlockSlice> needed = new ArrayList<>();
        int next = 0;
        for (BlockSlice slice : slices) {
            while (next < locked.size() && locked.get(next).offsets().to() <= base + slice.startOffset()) {
                next++;
            }
            if (next < locked.size()
                    && locked.get(next).offsets().from() < base + slice.block().endOffset()) {
                needed.add(slice);
            }
        }
        return needed;
    }
}
