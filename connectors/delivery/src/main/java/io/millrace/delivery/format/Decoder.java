package io.millrace.delivery.format;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.client.ConsumerRecord;
import io.millrace.formats.record.BadRecordException;
import io.millrace.formats.record.PlainJson;
import org.jspecify.annotations.Nullable;

/** Carries out the step that converts records with a schema to JSON. Thread-safe. */
public interface Decoder {

    /** For a delivery that does not decode. It can still find the step in a range that an earlier version of it began. */
    Decoder NONE = (record, step) -> {
        throw new UnprocessableException("the delivery stopped decoding while it wrote this record");
    };

    /**
     * A decoded record.
     *
     * @param record the record without its schema headers, and with its key as JSON if the destination reads keys
     * @param value the value, or null if the record's data is already JSON or is a tombstone
     */
    record Decoded(ConsumerRecord record, @Nullable JsonNode value) {}

    /**
     * Decodes a record, and may wait for a registry.
     *
     * @throws NotYetException if the record must be offered again
     */
    Decoded decode(ConsumerRecord record, RecordStep step) throws UnprocessableException;

    /**
     * Returns how many bytes of a record {@link #decode} decompresses. If there are any, it fetches their schemas, so that the memory for
     * decompression is not held while a registry is slow.
     *
     * @throws NotYetException if the record must be offered again
     */
    default int prepareCompressed(ConsumerRecord record, RecordStep step) {
        return 0;
    }

    /** Returns the JSON of a value that further steps process before it becomes a row. */
    default byte[] jsonForColumns(JsonNode value) throws BadRecordException {
        return PlainJson.bytes(value);
    }

    /** Indicates that the registry is unavailable, or that the delivery needs other columns first. The record is not at fault. */
    final class NotYetException extends RuntimeException {

        private static final long serialVersionUID = 1L;

        public NotYetException(@Nullable String reason) {
            super(reason, null, false, false);
        }
    }
}
