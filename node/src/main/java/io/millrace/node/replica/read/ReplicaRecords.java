package io.millrace.node.replica.read;

import io.millrace.common.fetch.FetchBuffer;
import io.millrace.common.record.BlockHeader;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.shard.TimeIndex;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The blocks of a replica as they are stored: encrypted, hidden and unstable ones included, and nothing below a shard's
 * local offset. Code that serves records uses {@link io.millrace.node.reader.ShardReader} instead. Thread-safe; reads
 * from disk on the calling thread.
 *
 * <p>Methods throw {@link io.millrace.common.error.MillraceException}: RESOURCE_NOT_FOUND for an unknown shard, CORRUPT
 * for a block that is corrupt on this replica, and UNAVAILABLE for an offset that is retained but not local.
 */
public interface ReplicaRecords {

    /**
     * Reads consecutive blocks, beginning with the one that covers an offset or, if that has expired, with the oldest. The
     * result has no blocks only if the shard ends there.
     *
     * @param maxRecords stop after the block with which at least this many records are covered
     * @param maxBytes stop before the block whose uncompressed size would exceed this, unless it is the first
     */
    StoredRun read(long shardUid, long fromOffset, int maxRecords, int maxBytes);

    /** Like {@link #read}, but the {@linkplain StoredBlock#body bodies} of plain batches may be in a fetch's buffer. */
    default StoredRun read(long shardUid, long fromOffset, int maxRecords, int maxBytes, @Nullable FetchBuffer buffer) {
        return read(shardUid, fromOffset, maxRecords, maxBytes);
    }

    /** Reads at most one block like {@link #read}, without adding anything to the cache. */
    StoredRun peek(long shardUid, long fromOffset);

    /** Returns the first hidden ranges that overlap a range, in order. They are known for evicted offsets too. */
    List<OffsetRange> hidden(long shardUid, OffsetRange range, int maxRanges);

    /**
     * Returns all hidden ranges that overlap a range, for a caller that will pass on its other records. A trim or a move deletes
     * hidden ranges, so this throws UNAVAILABLE if one has reached the range since the caller looked at the shard.
     */
    List<OffsetRange> allHidden(long shardUid, OffsetRange range);

    /** Returns the latest time at which a block can have arrived: its own, unless a later entry has corrected that. */
    long arrivedBy(long shardUid, StoredBlock block);

    /** Returns the same for the block at an offset, of which only the arrival time in its header is known. */
    default long arrivedBy(long shardUid, long offset, long stampedMillis) {
        return arrivedBy(shardUid, StoredBlock.verified(offset, BlockHeader.gap(1, stampedMillis)));
    }

    /** Returns the first local offset that arrived at this time or later, or the end of the shard if there is none. */
    long offsetAt(long shardUid, long timestampMillis);

    /** Returns the offset at which a shard's time index begins, or {@link Long#MAX_VALUE} if it has none. */
    long timeIndexedFrom(long shardUid);

    /** Visits the spans of a shard's time index that end after an offset, in order, while the visitor returns true. */
    void visitTimeSpans(long shardUid, long afterOffset, Predicate<TimeIndex.Span> visitor);

    /** Calls the listener after each change of the shard, until the result is closed. */
    AutoCloseable listen(long shardUid, ShardListener listener);
}
