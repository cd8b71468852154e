package io.millrace.delivery.parquet;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;

/**
 * The change of one row of a table with a primary key. Its bytes are those of the row, followed by the other components, so that they can
 * be written as they are.
 *
 * @param former a row with the key that an update has replaced with another one, or no bytes
 * @param unchanged the columns that keep their values, counted without the metadata
 */
@SuppressWarnings("ArrayRecordComponent") // Changes are never compared.
public record ChangedRow(boolean isDelete, byte[] former, BitSet unchanged) {

    private static final int TAIL = 2 * Integer.BYTES + 1;

    /** Reads the end of a row. */
    public static ChangedRow of(byte[] row) {
        ByteBuffer tail = ByteBuffer.wrap(row, row.length - TAIL, TAIL);
        int columns = row.length - TAIL - tail.getInt();
        int former = columns - tail.getInt();
        return new ChangedRow(
                tail.get() != 0,
                Arrays.copyOfRange(row, former, columns),
                BitSet.valueOf(ByteBuffer.wrap(row, columns, row.length - TAIL - columns)));
    }

    byte[] appendedTo(byte[] row) {
        byte[] columns = unchanged.toByteArray();
        return ByteBuffer.allocate(row.length + former.length + columns.length + TAIL)
                .put(row)
                .put(former)
                .put(columns)
                .putInt(columns.length)
                .putInt(former.length)
                .put((byte) (isDelete ? 1 : 0))
                .array();
    }
}
