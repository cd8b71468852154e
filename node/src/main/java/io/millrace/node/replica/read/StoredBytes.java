package io.millrace.node.replica.read;

import io.millrace.node.store.index.BlockCursor;
import io.millrace.node.store.log.RawBlock;
import io.millrace.node.store.pack.Run;
import java.util.Optional;

/** Computes the size of a shard from a bounded number of index rows, because no replica stores that sum. */
final class StoredBytes {

    /** Up to this many blocks or runs are added up exactly. */
    private static final int MAX_COUNTED = 256;
    /** The size of the remaining records is estimated from this many evenly spaced ones. */
    private static final int SAMPLES = 128;

    /** Each run is an average already. */
    private static final int RUN_SAMPLES = 16;

    private StoredBytes() {}

    /** Returns the bytes that the records from one offset up to another take in their blocks. */
    static long of(BlockCursor cursor, long from, long to) {
        double bytes = 0;
        long at = from;
        int runs = 0;
        boolean positioned = false;
        for (int counted = 0; at < to && counted < MAX_COUNTED; counted++) {
            Optional<Run> run = positioned && !cursor.isInPack() ? Optional.empty() : cursor.runAt(at);
            long end;
            double perRecord;
            if (run.isPresent()) {
                end = run.get().to();
                perRecord = perRecord(run.get());
                runs++;
            } else {
                Optional<RawBlock> block = positioned ? cursor.next() : cursor.seek(at);
                if (block.isEmpty()) {
                    return Math.round(bytes);
                }
                end = block.get().baseOffset() + block.get().header().span();
                perRecord = perRecord(block.get());
            }
            positioned = run.isEmpty();
            bytes += perRecord * (double) Math.max(0, Math.min(to, end) - at);
            at = Math.max(at, end);
        }
        int samples = 2 * runs > MAX_COUNTED ? RUN_SAMPLES : SAMPLES;
        double share = (double) (to - at) / samples;
        for (int i = 0; at < to && i < samples; i++) {
            long offset = at + (long) ((i + 0.5) * share);
            bytes += share
                    * cursor.runAt(offset)
                            .map(StoredBytes::perRecord)
                            .or(() -> cursor.seek(offset).map(StoredBytes::perRecord))
                            .orElse(0.0);
        }
        return Math.round(bytes);
    }

    private static double perRecord(Run run) {
        return (double) run.bytes() / (double) (run.to() - run.from());
    }

    private static double perRecord(RawBlock block) {
        return (double) block.length() / block.header().span();
    }
}
