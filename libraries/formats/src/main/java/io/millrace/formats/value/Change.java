package io.millrace.formats.value;

import com.fasterxml.jackson.databind.JsonNode;

/**
 * What a JSON value says about a row, without its envelopes. Parts that it does not have are missing nodes.
 *
 * @param row the new row, or what is known of the deleted one
 * @param before the row before an update
 * @param event the whole Debezium event
 * @param hasEmbeddedSchema whether Kafka Connect's schema has given the units of its times
 */
public record Change(Kind kind, JsonNode row, JsonNode before, JsonNode event, boolean hasEmbeddedSchema) {

    /** What happens to the row. */
    public enum Kind {
        /** It is inserted or updated. */
        WRITE,
        /** A Debezium event deletes it. */
        DELETE,
        /** The record has a null value, which deletes the row that its key names. */
        TOMBSTONE
    }
}
