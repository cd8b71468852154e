package io.millrace.client.internal.read;

import io.millrace.client.StartPosition;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.record.Block;
import io.millrace.common.record.SequenceNumber;
import io.millrace.proto.api.v1.BlockSlice;
import io.millrace.proto.api.v1.Encryption;
import io.millrace.proto.api.v1.OffsetRange;
import io.millrace.proto.api.v1.ShardIdentity;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The position of a source in its shard. It drops records that arrive twice, and counts those that the reader has missed
 * because they expired or were lost (INV-9). Gaps are not missed records. Its source's lock guards it.
 */
final class Cursor {

    private static final long UNKNOWN = -1;

    private final StartPosition start;
    private final String shardId;
    private final int number;
    private long epochSeconds;
    private long shardUid;
    private long next = UNKNOWN;
    private boolean delivered;
    private long trimmed;
    private boolean pinned;
    private boolean identified;

    Cursor(String shardId, int number, long epochSeconds, StartPosition start) {
        this.shardId = shardId;
        this.number = number;
        this.epochSeconds = epochSeconds;
        this.start = start;
    }

    /** A cursor that goes on at an offset which it knows: what was trimmed meanwhile is counted from there. */
    static Cursor continuing(String shardId, int number, long epochSeconds, long offset) {
        Cursor cursor = new Cursor(shardId, number, epochSeconds, StartPosition.trimHorizon());
        cursor.next = offset;
        cursor.delivered = true;
        return cursor;
    }

    /** Accepts only this shard, although a server that is behind may have a deleted stream's shard under the same names. */
    Cursor pinnedTo(long uid) {
        shardUid = uid;
        pinned = true;
        return this;
    }

    boolean isPinned() {
        return pinned;
    }

    /**
     * The server names the shard, which corrects what the map said.
     *
     * @throws MillraceException RESOURCE_NOT_FOUND when it is another one than before: that of another stream with the same name
     */
    void identity(ShardIdentity identity) {
        if (shardUid != 0 && shardUid != identity.getShardUid()) {
            throw new MillraceException(
                    ErrorCode.RESOURCE_NOT_FOUND, "the original shard " + shardId + " no longer exists");
        }
        identified = true;
        shardUid = identity.getShardUid();
        epochSeconds = identity.getEpochSeconds();
    }

    /** The server told where it stands although it has brought nothing yet: LATEST is another place each time it is asked for. */
    void continueFrom(String sequenceNumber) {
        boolean mayBeOfAnotherShard = pinned && !identified;
        if (!delivered && !mayBeOfAnotherShard && !sequenceNumber.isEmpty()) {
            SequenceNumber number = SequenceNumber.parse(sequenceNumber);
            epochSeconds = number.epochSeconds();
            next = number.offset();
        }
    }

    /** Where to go on after a break. */
    StartPosition resume() {
        if (next == UNKNOWN) {
            return start;
        }
        return next == 0
                ? StartPosition.trimHorizon()
                : StartPosition.after(new SequenceNumber(epochSeconds, number, next - 1));
    }

    long trimmed() {
        return trimmed;
    }

    /**
     * Moves past the blocks and gaps of a response, and passes on the records that are new.
     *
     * @throws MillraceException CORRUPT if a block fails its checksums; the cursor is then before that block
     */
    void advance(ShardSource source, List<BlockSlice> slices, List<OffsetRange> gaps, Consumer<Chunk> chunks) {
        int gap = 0;
        for (BlockSlice slice : slices) {
            while (gap < gaps.size() && gaps.get(gap).getFromOffset() < slice.getBaseOffset() + slice.getSkip()) {
                pass(gaps.get(gap++));
            }
            @Nullable Chunk chunk = take(source, slice);
            if (chunk != null) {
                chunks.accept(chunk);
            }
        }
        gaps.subList(gap, gaps.size()).forEach(this::pass);
    }

    private void pass(OffsetRange gap) {
        if (gap.getToOffset() > next) {
            moveOver(gap.getFromOffset(), gap.getToOffset());
        }
    }

    private void moveOver(long from, long to) {
        if (delivered && from > next) {
            trimmed += from - next;
        }
        next = to;
        delivered = true;
    }

    /** Returns the part of a slice that is new, or null. */
    @Nullable Chunk take(ShardSource source, BlockSlice slice) {
        Block block = Block.read(slice.getBlock().asReadOnlyByteBuffer());
        long base = slice.getBaseOffset();
        long first = base + slice.getSkip();
        long end = Math.min(first + slice.getTake(), base + block.header().span());
        if (next != UNKNOWN) {
            first = Math.max(first, next);
        }
        if (first >= end) {
            return null;
        }
        moveOver(first, end);
        return new Chunk(
                source,
                new Slices.Span(shardId, epochSeconds, number),
                block,
                base,
                (int) (first - base),
                (int) (end - base),
                slice.getBlock().size(),
                slice.getEncryption() == Encryption.ENCRYPTION_KMS);
    }
}
