package io.millrace.client.internal.read;

import io.millrace.client.ReadRecord;
import io.millrace.common.record.Block;
import java.util.ArrayList;
import java.util.List;

/**
 * A checked block that waits for the caller: its records at the offset deltas {@code from} (inclusive) to {@code to} (exclusive).
 *
 * @param source where it came from
 * @param shard what sequence numbers are made from
 * @param baseOffset offset of the block's first record
 * @param bytes what it takes of the buffer
 * @param encrypted whether the server stores the block encrypted
 */
record Chunk(
        ShardSource source,
        Slices.Span shard,
        Block block,
        long baseOffset,
        int from,
        int to,
        int bytes,
        boolean encrypted) {

    /** A block of a few kilobytes can hold a million records, whose objects would fill the heap. */
    static final int MAX_RECORDS = 10_000;

    /** Returns the most records that decoding can produce. */
    int maxRecords() {
        return Math.min(to - from, block.count());
    }

    /** Divides the chunk into parts of at most {@link #MAX_RECORDS} records. The last part accounts for the block. */
    List<Chunk> parts() {
        if (maxRecords() <= MAX_RECORDS) {
            return List.of(this);
        }
        List<Chunk> parts = new ArrayList<>();
        int start = from;
        for (; to - start > MAX_RECORDS; start += MAX_RECORDS) {
            parts.add(new Chunk(source, shard, block, baseOffset, start, start + MAX_RECORDS, 0, encrypted));
        }
        parts.add(new Chunk(source, shard, block, baseOffset, start, to, bytes, encrypted));
        return parts;
    }

    /** The records, decoded now, on the caller's thread. */
    List<ReadRecord> records() {
        List<ReadRecord> records = new ArrayList<>(maxRecords());
        Slices.decode(shard, block, baseOffset, from, to, records);
        return records;
    }
}
