package io.millrace.node.store.log;

import io.millrace.common.record.BlockHeader;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Where a block lies in the log, and its header as it was stored, which has the arrival time. Stands in the table of blocks in place of the
 * block: a first byte that no block has, index of the log entry (8 bytes), where in the entry's command the block begins (4), the header.
 *
 * @param index log index of the entry
 * @param offset where the block begins in the command
 * @param header the block's first 32 bytes
 */
@SuppressWarnings("ArrayRecordComponent") // handed over, never compared
public record Place(long index, int offset, byte[] header) {

    /** Bytes of a place. */
    public static final int SIZE = 1 + Long.BYTES + Integer.BYTES + BlockHeader.SIZE;

    private static final byte TAG = 0x4c;

    /** Tells a place from a block. */
    public static boolean is(byte[] value) {
        return value.length == SIZE && value[0] == TAG;
    }

    public static Place decode(byte[] value) {
        ByteBuffer bytes = ByteBuffer.wrap(value, 1, value.length - 1);
        return new Place(bytes.getLong(), bytes.getInt(), Arrays.copyOfRange(value, SIZE - BlockHeader.SIZE, SIZE));
    }

    /** Bytes of the whole block, as its header says; at least those of a header. */
    public int blockLength() {
        return BlockHeader.lengthOf(header);
    }

    public byte[] encode() {
        return ByteBuffer.allocate(SIZE)
                .put(TAG)
                .putLong(index)
                .putInt(offset)
                .put(header)
                .array();
    }
}
