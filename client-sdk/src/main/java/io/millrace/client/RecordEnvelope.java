package io.millrace.client;

/** What surrounds the row in the records of a delivery or a SQL table. */
public enum RecordEnvelope {
    /** The envelopes of Kafka Connect and Debezium are detected. */
    AUTO,
    /** Nothing: the record is the row, whatever its fields are called. */
    NONE,
    /** At most Kafka Connect's {@code schema} and {@code payload}. The payload is the row. */
    CONNECT,
    /** A Debezium event, alone or as Kafka Connect's payload. Any other record is an error. */
    DEBEZIUM
}
