package io.millrace.delivery.format;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.client.ConsumerRecord;
import java.util.List;
import java.util.Optional;

/** How payloads become parts of an object. Thread-safe. */
public interface PayloadFormat {

    /**
     * What a payload adds to an object.
     *
     * @param record that has the payload
     * @param number of the payload among those of the record
     * @throws UnprocessableException when it is not what it should be
     */
    List<byte[]> pieces(byte[] payload, ConsumerRecord record, int number) throws UnprocessableException;

    /** Returns the same format with other options, which matter only if it makes rows. */
    default PayloadFormat with(RowOptions options) {
        return this;
    }

    /** Whether a record with a null value has a meaning, so that steps must not split or decompress it. */
    default boolean readsTombstones() {
        return false;
    }

    /** Whether payloads go to an endpoint, and only those that it does not take become an object. */
    default boolean isForRequests() {
        return false;
    }

    /** Returns the reason for which the destination may still reject a piece, depending on what it has. */
    default Optional<String> lateRejection(byte[] piece) {
        return Optional.empty();
    }

    /** A format that can take a decoded record without its JSON text. */
    interface OfTrees extends PayloadFormat {

        /**
         * Returns what the record's only value adds to an object. The value may be modified.
         *
         * @param record the record with its decoded key
         * @param stored the record as the stream has it, for the error output
         */
        List<byte[]> pieces(JsonNode value, ConsumerRecord record, ConsumerRecord stored) throws UnprocessableException;
    }
}
