package io.millrace.client;

import io.millrace.client.internal.group.DeadLetterEnvelope;
import io.millrace.client.internal.group.DeadLetterHeader;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * A record that a consumer group failed to process, as stored in the dead-letter stream.
 *
 * <p>A dead letter keeps the key and the headers of the original record. Its data consists of one line of UTF-8 JSON that
 * describes the origin and the failure, a line feed, and the unmodified data of the original record. The members of the
 * JSON object are named after the components of this class. All values are strings except {@code version} (always 1),
 * {@code subSequenceNumber}, {@code arrivalMillis} and {@code attempts}.
 *
 * <p>Optional members have what {@link #original(ConsumerRecord)} needs besides. {@code key} is {@code "null"} or
 * {@code "empty"} if the original key is; the key of the dead letter is then the shard ID. {@code value} is {@code "null"}
 * for a null value. {@code explicitHashKey} is that of an aggregated record. The number {@code timestampMillis} is present
 * if the record has {@link RecordDetails}, and is -1 if its producer gave it no timestamp.
 *
 * @param application the name of the consumer group
 * @param stream the stream of the original record
 * @param shardId the shard of the original record
 * @param sequenceNumber the sequence number of the original record, in decimal
 * @param subSequenceNumber the index of the record within its aggregated record, or 0 if it was not aggregated
 * @param partitionKey the partition key of the original record
 * @param arrivalMillis the time at which the service accepted the record, in milliseconds since the epoch
 * @param attempts the number of processing attempts
 * @param cause the class and message of the last exception, at most 2,000 characters
 * @param data the data of the original record
 */
@SuppressWarnings("ArrayRecordComponent") // The payload is a byte array, and dead letters are never compared.
public record DeadLetter(
        String application,
        String stream,
        String shardId,
        String sequenceNumber,
        int subSequenceNumber,
        String partitionKey,
        long arrivalMillis,
        int attempts,
        String cause,
        byte[] data) {

    /**
     * Parses a dead letter.
     *
     * @param bytes the data of a record from a dead-letter stream
     * @return the dead letter, which holds its own copy of the original data
     * @throws IllegalArgumentException if the bytes are not a dead letter
     */
    public static DeadLetter parse(byte[] bytes) {
        Map<String, String> head = DeadLetterEnvelope.head(bytes);
        return new DeadLetter(
                DeadLetterHeader.text(head, "application"),
                DeadLetterHeader.text(head, "stream"),
                DeadLetterHeader.text(head, "shardId"),
                DeadLetterHeader.text(head, "sequenceNumber"),
                Integer.parseInt(DeadLetterHeader.text(head, "subSequenceNumber")),
                DeadLetterHeader.text(head, "partitionKey"),
                Long.parseLong(DeadLetterHeader.text(head, "arrivalMillis")),
                Integer.parseInt(DeadLetterHeader.text(head, "attempts")),
                DeadLetterHeader.text(head, "cause"),
                DeadLetterEnvelope.data(bytes));
    }

    /**
     * Restores a parked record, with its key, value, headers, timestamp and original position.
     *
     * @param letter a record from a dead-letter stream
     * @return the record as its processor received it, except that a payload that the producer encrypted is still encrypted
     * @throws IllegalArgumentException if the record is not a dead letter
     */
    public static ConsumerRecord original(ConsumerRecord letter) {
        return DeadLetterEnvelope.unwrap(letter.key(), letter.data(), letter.headers());
    }

    /**
     * Restores a parked record, like {@link #original(ConsumerRecord)}.
     *
     * @param letter a record from a dead-letter stream
     * @return the record as its processor received it, except that a payload that the producer encrypted is still encrypted
     * @throws IllegalArgumentException if the record is not a dead letter
     */
    public static ConsumerRecord original(ReadRecord letter) {
        return DeadLetterEnvelope.unwrap(letter.key(), letter.data(), letter.headers());
    }

    /** {@return the serialized form, without the optional members} */
    public byte[] toBytes() {
        Map<String, Object> head = new LinkedHashMap<>();
        head.put("version", DeadLetterEnvelope.VERSION);
        head.put("application", application);
        head.put("stream", stream);
        head.put("shardId", shardId);
        head.put("sequenceNumber", sequenceNumber);
        head.put("subSequenceNumber", subSequenceNumber);
        head.put("partitionKey", partitionKey);
        head.put("arrivalMillis", arrivalMillis);
        head.put("attempts", attempts);
        head.put("cause", cause);
        return DeadLetterEnvelope.join(DeadLetterHeader.format(head), data);
    }
}
