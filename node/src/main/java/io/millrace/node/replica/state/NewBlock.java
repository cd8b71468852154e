package io.millrace.node.replica.state;

import com.google.protobuf.ByteString;
import io.millrace.common.record.BlockHeader;

/** A block that the entry which is applied stores. Copied out of the entry only when somebody wants it. One thread. */
public final class NewBlock {

    private final long shardUid;
    private final long baseOffset;
    private final Source source;

    /**
     * Where it comes from.
     *
     * @param block as it is in the entry, with the leader's time
     * @param number which of the entry's blocks it is, from 0
     * @param arrivalMillis the arrival time that it is stored with
     */
    record Source(ByteString block, int number, long arrivalMillis) {

        private byte[] stamped(int bytes) {
            byte[] copy = new byte[bytes];
            block.copyTo(copy, 0, 0, bytes);
            BlockHeader.stampArrival(copy, arrivalMillis);
            return copy;
        }
    }

    NewBlock(long shardUid, long baseOffset, Source source) {
        this.shardUid = shardUid;
        this.baseOffset = baseOffset;
        this.source = source;
    }

    public long shardUid() {
        return shardUid;
    }

    public long baseOffset() {
        return baseOffset;
    }

    Source source() {
        return source;
    }

    /** A copy of the header as it is stored. */
    byte[] header() {
        return source.stamped(BlockHeader.SIZE);
    }

    /** A copy of the whole block as it is stored. */
    public byte[] bytes() {
        return source.stamped(source.block().size());
    }
}
