package io.millrace.client;

import io.millrace.common.hash.HashKey;
import io.millrace.common.record.SequenceNumber;
import io.millrace.common.record.UserRecord;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A record read from a stream. User records from the same aggregate share a sequence number and have different
 * subsequence numbers.
 *
 * @param shardId the ID of the shard that contains the record
 * @param sequenceNumber the position in the shard; its {@code toString()} returns the decimal wire format
 * @param subSequenceNumber the zero-based index within the aggregate, or 0 if the record was not aggregated
 * @param partitionKey the partition key that the producer supplied
 * @param explicitHashKey the hash key that the producer supplied to override the MD5 hash of the partition key, or
 *     {@code null}
 * @param data the payload; the array belongs to the caller
 * @param arrivalMillis the time at which the service accepted the record, in milliseconds since the epoch
 * @param details the headers and the original key, or {@code null} for a record that has only a partition key and data
 */
@SuppressWarnings("ArrayRecordComponent") // The payload is a byte array, and records are never compared.
public record ReadRecord(
        String shardId,
        SequenceNumber sequenceNumber,
        long subSequenceNumber,
        String partitionKey,
        @Nullable HashKey explicitHashKey,
        byte[] data,
        long arrivalMillis,
        @Nullable RecordDetails details) {

    /** {@return the hash key that the producer used to select the shard} */
    public HashKey hashKey() {
        return Optional.ofNullable(explicitHashKey).orElseGet(() -> HashKey.ofPartitionKey(partitionKey));
    }

    /**
     * Creates a record that represents one user record of this aggregate.
     *
     * @param subSequence the zero-based index within the aggregate
     * @param user the user record, whose data is not copied
     * @return the user record with this record's shard, sequence number and arrival time
     */
    public ReadRecord user(long subSequence, UserRecord user) {
        return new ReadRecord(
                shardId,
                sequenceNumber,
                subSequence,
                user.partitionKey(),
                user.explicitHashKey(),
                user.data(),
                arrivalMillis,
                null);
    }

    /**
     * Returns a copy of this record with the given payload.
     *
     * @param other the new payload, which is not copied
     * @return the modified copy
     */
    public ReadRecord withData(byte[] other) {
        return new ReadRecord(
                shardId,
                sequenceNumber,
                subSequenceNumber,
                partitionKey,
                explicitHashKey,
                other,
                arrivalMillis,
                details);
    }

    /** {@return the key as the producer wrote it, from which the partition key is derived, or {@code null} if there is none} */
    public byte @Nullable [] key() {
        return RecordDetails.key(details, partitionKey);
    }

    /** {@return the data, or {@code null} if the producer wrote a null value} */
    public byte @Nullable [] value() {
        return RecordDetails.value(details, data);
    }

    /** {@return the headers, in order} */
    public List<Header> headers() {
        return details == null ? List.of() : details.headers();
    }

    /** {@return the time that a Kafka producer gave the record, or else the arrival time, in milliseconds since the epoch} */
    public long timestampMillis() {
        return details == null || details.timestampMillis() < 0 ? arrivalMillis : details.timestampMillis();
    }
}
