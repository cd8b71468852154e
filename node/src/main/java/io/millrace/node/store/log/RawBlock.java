package io.millrace.node.store.log;

import io.millrace.common.error.MillraceException;
import io.millrace.common.record.Block;
import io.millrace.common.record.BlockHeader;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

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
        long baseOffset, byte[] bytes, int length, @Nullable Place place) {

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
    public boolean isIntact() {
        try {
            return Block.read(bytes).header().span() > 0;
        } catch (MillraceException corrupt) {
            return false;
        }
    }

    public boolean endsAt(long offset) {
        try {
            return baseOffset + header().span() == offset;
        } catch (MillraceException corrupt) {
            return false;
        }
    }
}
