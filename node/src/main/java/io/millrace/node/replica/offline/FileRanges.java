package io.millrace.node.replica.offline;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The ranges of shards in one file. A store may have tens of millions, so each is kept as three variable-length numbers, in about
 * eight bytes. The newest one is not encoded yet, because the next may continue it. One thread.
 */
final class FileRanges {
    private static final int GROWTH_BYTES = 32;

    private byte[] encoded = {};
    private int size;
    private int shard;
    private long from;
    private long to;
    private long offsets;
    private long oldestArrivalMillis = Long.MAX_VALUE;

    /** @param nextShard the shard's place in the list that {@link #list} gets */
    void add(int nextShard, long nextFrom, long nextTo, long arrivalMillis) {
        if (nextShard != shard || nextFrom != to) {
            if (to > from) {
                write(shard);
                write(from);
                write(to - from);
            }
            shard = nextShard;
            from = nextFrom;
        }
        to = nextTo;
        offsets += nextTo - nextFrom;
        oldestArrivalMillis = Math.min(oldestArrivalMillis, arrivalMillis);
    }

    long offsets() {
        return offsets;
    }

    long oldestArrivalMillis() {
        return oldestArrivalMillis;
    }

    List<RecordFiles.Range> list(List<Long> shardUids) {
        List<RecordFiles.Range> ranges = new ArrayList<>();
        ByteBuffer bytes = ByteBuffer.wrap(encoded, 0, size);
        while (bytes.hasRemaining()) {
            long uid = shardUids.get((int) read(bytes));
            long first = read(bytes);
            ranges.add(new RecordFiles.Range(uid, first, first + read(bytes)));
        }
        if (to > from) {
            ranges.add(new RecordFiles.Range(shardUids.get(shard), from, to));
        }
        return ranges;
    }

    private void write(long number) {
        long rest = number;
        do {
            if (size == encoded.length) {
                encoded = Arrays.copyOf(encoded, size + size / 8 + GROWTH_BYTES);
            }
            encoded[size++] = (byte) ((rest & 0x7f) | (rest >>> 7 == 0 ? 0 : 0x80));
            rest >>>= 7;
        } while (rest != 0);
    }

    private static long read(ByteBuffer bytes) {
        long number = 0;
        for (int shift = 0; ; shift += 7) {
            byte next = bytes.get();
            number |= (next & 0x7fL) << shift;
            if (next >= 0) {
                return number;
            }
        }
    }
}
