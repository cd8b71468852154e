package io.millrace.node.read;

import io.millrace.common.metadata.ShardInfo;
import io.millrace.node.reader.BlockSlice;
import io.millrace.node.reader.Page;
import io.millrace.node.shard.OffsetRange;
import java.util.List;
import java.util.Optional;

/**
 * The response to a poll.
 *
 * @param shard the shard that was read
 * @param slices the records in order
 * @param gaps the offsets that were passed and hold nothing to read
 * @param nextIterator the iterator for the next poll, or empty once a closed shard is read to its end
 * @param millisBehindLatest how far the last record is behind the tip, or 0 if the reader has caught up
 * @param children the shards that continue this one, set at its end
 * @param nextOffset the offset at which the next poll reads
 * @param completeBeforeMillis a time before which no further record will arrive, or 0 if it is not known
 */
public record ReadBatch(
        ShardInfo shard,
        List<BlockSlice> slices,
        List<OffsetRange> gaps,
        Optional<String> nextIterator,
        long millisBehindLatest,
        List<ChildShard> children,
        long nextOffset,
        long completeBeforeMillis) {

    static ReadBatch of(ShardInfo shard, Page page, String nextIterator, long millisBehindLatest) {
        return new ReadBatch(
                shard,
                page.slices(),
                page.gaps(),
                Optional.of(nextIterator),
                millisBehindLatest,
                List.of(),
                page.next(),
                0);
    }

    static ReadBatch end(ShardInfo shard, long endOffset, List<ChildShard> children) {
        return new ReadBatch(shard, List.of(), List.of(), Optional.empty(), 0, children, endOffset, 0);
    }

    /** Adds a time that was determined before the read. It applies only if the read reached the end of an open shard. */
    ReadBatch completeBefore(long millis) {
        return millisBehindLatest == 0 && nextIterator.isPresent()
                ? new ReadBatch(shard, slices, gaps, nextIterator, 0, children, nextOffset, millis)
                : this;
    }

    /** Returns whether it has records, gaps or the end of the shard. */
    boolean isNews() {
        return !slices.isEmpty() || !gaps.isEmpty() || nextIterator.isEmpty();
    }
}
