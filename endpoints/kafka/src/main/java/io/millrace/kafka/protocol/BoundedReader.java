package io.millrace.kafka.protocol;

import java.nio.ByteBuffer;
import org.apache.kafka.common.protocol.ByteBufferAccessor;

/**
 * Reads a message, and fails after a fixed number of fields. A field of one byte can become an object of a hundred, so
 * the size of a frame alone does not limit the memory of its request.
 */
final class BoundedReader extends ByteBufferAccessor {

    /** Enough to fetch from 50,000 partitions at once. */
    static final int MAX_FIELDS = 400_000;

    private int fields;
    private int singleBytes;

    BoundedReader(ByteBuffer buffer) {
        super(buffer);
    }

    /** Returns the number of fields that were read, or that of single bytes if it is larger. */
    int fields() {
        return Math.max(fields, singleBytes);
    }

    /** These have a limit of their own, which only the types of a share consumer's acknowledgments can reach first. */
    @Override
    public byte readByte() {
        check(++singleBytes);
        return super.readByte();
    }

    @Override
    public short readShort() {
        count();
        return super.readShort();
    }

    @Override
    public int readInt() {
        count();
        return super.readInt();
    }

    @Override
    public long readLong() {
        count();
        return super.readLong();
    }

    @Override
    public int readUnsignedVarint() {
        count();
        return super.readUnsignedVarint();
    }

    private void count() {
        check(++fields);
    }

    private static void check(int count) {
        if (count > MAX_FIELDS) {
            throw new IllegalArgumentException("it has more than " + MAX_FIELDS + " fields");
        }
    }
}
