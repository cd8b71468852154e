package io.millrace.delivery.parquet;

import io.millrace.formats.value.MisfitException;
import java.nio.ByteBuffer;

/** Holds one row at a time, after four bytes for its length, and limits all rows of a payload together. Not thread-safe. */
final class RowBuffer {
    private static final int DEFAULT_CAPACITY = 128;
    /** What the JVM needs to keep a row, apart from its bytes. */
    private static final int ROW_OVERHEAD = 24;

    private ByteBuffer row = ByteBuffer.allocate(DEFAULT_CAPACITY).putInt(0);
    private long earlierBytes;

    /** Returns the row with room for some more bytes. */
    ByteBuffer room(int bytes) throws MisfitException {
        if (earlierBytes + row.position() + bytes + ROW_OVERHEAD > JsonRows.MAX_ROW_BYTES) {
            throw new MisfitException("the rows of the payload take more than " + (JsonRows.MAX_ROW_BYTES >> 20)
                    + " MiB; send smaller records");
        }
        if (row.remaining() < bytes) {
            row = ByteBuffer.allocate(Math.max(row.position() + bytes, 2 * row.capacity()))
                    .put(row.flip());
        }
        return row;
    }

    void writeBoolean(boolean value) throws MisfitException {
        room(1).put((byte) (value ? 1 : 0));
    }

    byte[] finishRow() {
        byte[] bytes = new byte[row.position()];
        row.putInt(0, bytes.length - Integer.BYTES).get(0, bytes).position(Integer.BYTES);
        earlierBytes += bytes.length + ROW_OVERHEAD;
        return bytes;
    }
}
