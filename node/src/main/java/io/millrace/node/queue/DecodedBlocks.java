package io.millrace.node.queue;

import io.millrace.common.record.StoredRecord;
import io.millrace.node.queue.leader.QueueHost.Records;
import io.millrace.node.reader.BlockSlice;
import io.millrace.node.reader.Page;
import io.millrace.node.replica.state.StoredBlock;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;

/**
 * Decodes blocks, and keeps the large ones that were used last. Receives take a few records at a time, and would otherwise read
 * and decompress a large block hundreds of times. Thread-safe.
 */
final class DecodedBlocks {

    /** How long the records of a shard on other servers are reused, although they may have been erased. */
    private static final long MAX_UNCHECKED_MILLIS = 2000;

    private static final long MAX_BYTES = 32 << 20;

    /** The memory of a record's objects, which are mostly four buffers if it is from a Kafka batch. */
    private static final int RECORD_OVERHEAD = 300;

    /** A compressed block can hold more than a million records, whose objects would not fit the heap. */
    private static final int MAX_DECODED_RECORDS = 10_000;

    private static final int MIN_KEPT_RECORDS = 11;

    private final NavigableSet<Key> keys = new TreeSet<>(Comparator.comparingLong(Key::shardUid)
            .thenComparingLong(Key::generation)
            .thenComparingLong(Key::baseOffset));
    private final Map<Key, Kept> kept = new LinkedHashMap<>(16, 0.75f, true);
    private long bytes;

    /** Returns a number that stands for the generation of a shard on other servers. It changes regularly. */
    static long unknownGeneration(long nowMillis) {
        return -1 - nowMillis / MAX_UNCHECKED_MILLIS;
    }

    synchronized Optional<Records> find(long shardUid, long generation, long offset) {
        return Optional.ofNullable(keys.floor(new Key(shardUid, generation, offset)))
                .filter(key -> key.shardUid() == shardUid && key.generation() == generation)
                .map(kept::get)
                .map(Kept::records)
                .filter(records -> offset < records.endOffset());
    }

    /**
     * Returns the runs of consecutive records from the start of a page, and an empty run for each range between them. The
     * last block is decoded beyond the page, because later reads will want those records.
     */
    List<Records> decode(long shardUid, long generation, Page page) {
        List<Records> all = new ArrayList<>();
        long next = page.from();
        for (BlockSlice slice : page.slices()) {
            StoredBlock block = slice.block();
            long arrival = block.header().arrivalMillis();
            for (List<StoredRecord> run : BlockSlice.of(
                            block, slice.startOffset(), Math.max(slice.records(), MAX_DECODED_RECORDS))
                    .runs()) {
                long start = block.baseOffset() + run.get(0).index();
                if (start > next) {
                    all.add(new Records(next, start, arrival, List.of()));
                }
                next = start + run.size();
                Records records = new Records(start, next, arrival, run);
                all.add(records);
                if (run.size() >= MIN_KEPT_RECORDS) {
                    keep(
                            new Key(shardUid, generation, start),
                            new Kept(records, block.rawSize() + (long) RECORD_OVERHEAD * run.size()));
                }
            }
        }
        if (page.next() > next) {
            all.add(new Records(next, page.next(), page.arrivalMillis(), List.of()));
        }
        return all;
    }

    private synchronized void keep(Key key, Kept block) {
        if (keys.add(key)) {
            kept.put(key, block);
            bytes += block.bytes();
        }
        for (Iterator<Map.Entry<Key, Kept>> oldest = kept.entrySet().iterator(); bytes > MAX_BYTES; oldest.remove()) {
            Map.Entry<Key, Kept> entry = oldest.next();
            keys.remove(entry.getKey());
            bytes -= entry.getValue().bytes();
        }
    }

    private record Key(long shardUid, long generation, long baseOffset) {}

    private record Kept(Records records, long bytes) {}
}
