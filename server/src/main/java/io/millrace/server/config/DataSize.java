package io.millrace.server.config;

import io.millrace.common.text.ByteCounts;

/**
 * An amount of bytes, written as {@link ByteCounts} reads it.
 *
 * @param bytes bytes, not negative
 */
public record DataSize(long bytes) {

    private static final long KIB = 1024;
    private static final long MIB = 1024 * KIB;
    private static final long GIB = 1024 * MIB;

    public static DataSize mib(long count) {
        return new DataSize(count * MIB);
    }

    /** @throws IllegalArgumentException when it is not of that form, or overflows a long */
    static DataSize parse(String text) {
        double bytes = ByteCounts.parse(text)
                .orElseThrow(() -> new IllegalArgumentException(
                        "'" + text + "' is not a size; use a number with a unit, such as 64MiB or 1.5GB"));
        if (bytes >= 0x1p63) {
            throw new IllegalArgumentException("'" + text + "' is too large; use a smaller size");
        }
        return new DataSize(Math.round(bytes));
    }

    /** In the largest unit that fits without a remainder. */
    @Override
    public String toString() {
        if (bytes > 0 && bytes % GIB == 0) {
            return bytes / GIB + "GiB";
        }
        if (bytes > 0 && bytes % MIB == 0) {
            return bytes / MIB + "MiB";
        }
        return bytes > 0 && bytes % KIB == 0 ? bytes / KIB + "KiB" : bytes + "B";
    }
}
