package io.millrace.client;

/** How the keys of a stream's records are encoded. A tombstone has only its key to name the row that it deletes. */
public enum KeyFormat {
    /** The format is detected, and a tombstone whose key could name two rows is an error. */
    AUTO,
    /** A plain value or a JSON object in UTF-8. */
    TEXT,
    /** A big-endian integer of 2, 4 or 8 bytes, as Kafka's serializers of integers write it. */
    INTEGER,
    /** A value with the ID of its schema in the registry. */
    SCHEMA
}
