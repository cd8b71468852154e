package io.millrace.delivery.format;

import java.util.ArrayList;
import java.util.List;

/** What one step makes of one record, within a limit: decompressing and splitting can turn kilobytes into gigabytes. One thread. */
final class Expansion {

    private static final int MAX_MIB = 48;

    /** Memory of an array and of the reference to it. */
    private static final int BYTES_PER_PART = 32;

    private final List<byte[]> parts = new ArrayList<>();
    private long bytes;

    void add(byte[] part) throws UnprocessableException {
        bytes += part.length + BYTES_PER_PART;
        if (bytes > (long) MAX_MIB << 20) {
            throw new UnprocessableException("the record grows to more than " + MAX_MIB
                    + " MiB while it is processed; put less into one record");
        }
        parts.add(part);
    }

    void addAll(List<byte[]> more) throws UnprocessableException {
        for (byte[] part : more) {
            add(part);
        }
    }

    List<byte[]> parts() {
        return parts;
    }
}
