package io.millrace.client;

import io.millrace.common.record.SequenceNumber;
import java.util.List;

/**
 * The location of a stored record. The record is on disk on a majority of the shard's replicas.
 *
 * @param shardId the ID of the shard that contains the record, for example {@code shardId-000000000003}
 * @param sequenceNumber the position in the shard; its {@code toString()} returns the decimal wire format
 * @param subSequenceNumber the zero-based index within the aggregate, or 0 if the record was not aggregated
 * @param arrivalMillis the time at which the service accepted the record, in milliseconds since the epoch, or 0 if it
 *     was not reported
 * @param attempts all attempts of the producer, the last of which stored the record; empty for records written directly
 *     with {@link MillraceClient}
 */
public record PutResult(
        String shardId,
        SequenceNumber sequenceNumber,
        long subSequenceNumber,
        long arrivalMillis,
        List<PutAttempt> attempts) {

    /**
     * Creates a result, copying the attempts.
     *
     * @param shardId the ID of the shard that contains the record, for example {@code shardId-000000000003}
     * @param sequenceNumber the position in the shard; its {@code toString()} returns the decimal wire format
     * @param subSequenceNumber the zero-based index within the aggregate, or 0 if the record was not aggregated
     * @param arrivalMillis the time at which the service accepted the record, in milliseconds since the epoch, or 0 if
     *     it was not reported
     * @param attempts all attempts of the producer, the last of which stored the record; empty for records written
     *     directly with {@link MillraceClient}
     */
    public PutResult {
        attempts = List.copyOf(attempts);
    }
}
