package io.millrace.node.store.log;

import io.millrace.common.error.MillraceException;
import io.millrace.common.fetch.Region;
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
 * @param body the body, if it was read into a fetch's buffer; {@code bytes} is then the header
 */
@SuppressWarnings("ArrayRecordComponent") // handed over, never compared
public record RawBlock(
        long baseOffset,
        byte[] bytes,
        int length,
        @Nullable Place place,
        @Nullable Region body) {

    public RawBlock(long baseOffset, byte[] bytes, int length, @Nullable Place place) {
        this(baseOffset, bytes, length, place, null);
    }

    /** Returns whether the body is a batch that a Kafka consumer gets as it is. Only such a body is read into a fetch's buffer. */
    public boolean isPlainBatch() {
        try {
            BlockHeader header = header();
            return header.version() == BlockHeader.BATCH && header.hasRecords() && !header.isEncrypted();
        } catch (MillraceException reportedByTheReader) {
            return false;
        }
    }

    public RawBlock withBody(Region region) {
        return new RawBlock(baseOffset, bytes, length, place, region);
    }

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
