package io.millrace.console.records;

import io.millrace.client.ReadRecord;
import java.util.List;
import java.util.Map;

/**
 * What one step of a search has found.
 *
 * @param records those that the filter takes, aggregates taken apart, in the order of time that was asked for
 * @param positions of the next step, offsets by the numbers of shards
 * @param lookedAt stored records that were looked at
 * @param bytes of those
 * @param reachedMillis arrival time of the last record that was looked at; 0 when there was none
 * @param skipped records that the filter could not check
 * @param skipReason why the first of them could not be checked
 */
public record Found(
        List<ReadRecord> records,
        Map<Integer, Long> positions,
        End end,
        long lookedAt,
        long bytes,
        long reachedMillis,
        long skipped,
        String skipReason) {

    /** Why the step is over. */
    public enum End {
        /** There are as many records as were asked for; there may be more. */
        ENOUGH,
        /** All records have been looked at. */
        ALL,
        /** The step has taken its time or its bytes; there may be more. */
        BUDGET,
        /** Others read a shard as fast as it allows, or its replica is behind; the search can go on in a moment. */
        BUSY
    }
}
