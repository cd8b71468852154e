package io.millrace.common.batch;

import java.nio.ByteBuffer;
import java.util.Arrays;

/** The output of a decompressor, which grows up to a limit. One thread. */
final class Expansion {
    private final int limit;
    private byte[] bytes;
    private int size;

    Expansion(int expected, int limit) {
        this.limit = limit;
        bytes = new byte[Math.min(expected, limit)];
    }

    /** Makes room for that many more bytes, or for as many as the limit allows, and returns their number. */
    int reserve(long wanted) {
        int room = (int) Math.min(wanted, limit - size);
        if (bytes.length - size < room) {
            bytes = Arrays.copyOf(bytes, (int) Math.min(limit, Math.max(2L * bytes.length, size + room)));
        }
        return room;
    }

    /** Makes room for exactly that many more bytes, or throws TOO_LARGE. */
    void require(long more) {
        if (more > limit - size) {
            throw tooLarge();
        }
        reserve(more);
    }

    byte[] array() {
        return bytes;
    }

    int size() {
        return size;
    }

    void advance(int written) {
        size += written;
    }

    /**
     * Returns the output in an array of at most twice its size. Records are views of that array, and those who keep them count only the
     * records' bytes, although a decompressor may have reserved 128 KiB for the smallest batch.
     */
    ByteBuffer result() {
        return ByteBuffer.wrap(bytes.length > 2L * size ? Arrays.copyOf(bytes, size) : bytes, 0, size);
    }

    InvalidBatchException tooLarge() {
        return new InvalidBatchException(
                InvalidBatchException.Reason.TOO_LARGE,
                "the records of the batch have more than " + limit + " bytes uncompressed; send smaller batches");
    }
}
