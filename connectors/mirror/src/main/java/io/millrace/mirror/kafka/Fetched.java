package io.millrace.mirror.kafka;

import io.millrace.common.batch.BatchBuilder;
import io.millrace.common.batch.BatchRecord;
import io.millrace.common.batch.RecordBatch;
import java.util.List;

/**
 * The committed records of a partition from a reader's position on.
 *
 * @param end the offset at which the next read begins
 * @param leaderEpoch the leader epoch of the last batch, or -1
 */
record Fetched(List<Entry> entries, long end, int leaderEpoch) {
    /** A block must leave room for the rest of its import. */
    static final int MAX_RECORD_BYTES = RecordBatch.MAX_RECORDS_BYTES - (1 << 20);

    record Entry(long offset, BatchRecord record) {
        boolean isTooLarge() {
            return BatchBuilder.maxSize(record) > MAX_RECORD_BYTES;
        }
    }
}
