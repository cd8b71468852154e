package io.millrace.client;

/** The format in which a delivery writes records to objects. */
public enum DeliveryFormat {
    /** Each record is a JSON value and is terminated by a line feed. */
    JSON,
    /** Each record is UTF-8 text and is terminated by a line feed. */
    TEXT,
    /** Records are concatenated unchanged. */
    BYTES,
    /** Each record is a JSON object and becomes a row in a Parquet file whose columns are defined by a schema. */
    PARQUET,
    /** Each record is a JSON object and becomes a row in an ORC file whose columns are defined by a schema. */
    ORC
}
