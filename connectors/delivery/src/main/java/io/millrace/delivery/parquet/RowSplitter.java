package io.millrace.delivery.parquet;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** Takes the rows apart again, in whatever pieces they come. */
final class RowSplitter extends OutputStream {
    private static final int DEFAULT_ROW = 4 << 10;

    /** Receives each row in a buffer that is then reused. */
    interface RowWriter {
        void write(ByteBuffer row) throws IOException;
    }

    private final RowWriter writer;
    private byte[] row = new byte[DEFAULT_ROW];
    private int have;

    RowSplitter(RowWriter writer) {
        this.writer = writer;
    }

    @Override
    public void write(int b) throws IOException {
        write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int count) throws IOException {
        int from = offset;
        int end = offset + count;
        while (from < end) {
            int part = Math.min(end - from, needed() - have);
            System.arraycopy(bytes, from, row, have, part);
            from += part;
            have += part;
            if (have > Integer.BYTES && have == needed()) {
                writer.write(ByteBuffer.wrap(row, Integer.BYTES, have - Integer.BYTES));
                have = 0;
            }
        }
    }

    /** Bytes of the row with its length, which comes first. */
    private int needed() {
        if (have < Integer.BYTES) {
            return Integer.BYTES;
        }
        int needed = Integer.BYTES + ByteBuffer.wrap(row).getInt();
        if (needed > row.length) {
            row = Arrays.copyOf(row, Math.max(needed, 2 * row.length));
        }
        return needed;
    }
}
