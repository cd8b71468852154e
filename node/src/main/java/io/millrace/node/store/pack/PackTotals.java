package io.millrace.node.store.pack;

import java.nio.ByteBuffer;

/** The number and size of a store's packs. */
public record PackTotals(long packs, long bytes, long liveBytes) {

    public static final PackTotals NONE = new PackTotals(0, 0, 0);

    public PackTotals plus(int sign, Pack pack) {
        return new PackTotals(packs + sign, bytes + sign * pack.bytes(), liveBytes + sign * pack.liveBytes());
    }

    public byte[] encode() {
        return ByteBuffer.allocate(3 * Long.BYTES)
                .putLong(packs)
                .putLong(bytes)
                .putLong(liveBytes)
                .array();
    }

    public static PackTotals decode(byte[] value) {
        ByteBuffer row = ByteBuffer.wrap(value);
        return new PackTotals(row.getLong(), row.getLong(), row.getLong());
    }
}
