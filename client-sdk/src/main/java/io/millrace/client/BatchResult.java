package io.millrace.client;

import io.millrace.common.record.UserRecord;
import java.util.List;

/**
 * The outcome of sending a batch.
 *
 * @param stored the number of records that were stored, each exactly once
 * @param notStored the records, in order, that were definitely not stored because their shard was closed; send them in
 *     another batch
 * @param outcomeUnknown the records, in order, that may have been stored: since an earlier attempt, their shard has
 *     evicted the producer or ceased to exist
 */
public record BatchResult(int stored, List<UserRecord> notStored, List<UserRecord> outcomeUnknown) {

    /**
     * Creates a result, copying the lists.
     *
     * @param stored the number of records that were stored, each exactly once
     * @param notStored the records, in order, that were definitely not stored because their shard was closed
     * @param outcomeUnknown the records, in order, that may have been stored
     */
    public BatchResult {
        notStored = List.copyOf(notStored);
        outcomeUnknown = List.copyOf(outcomeUnknown);
    }
}
