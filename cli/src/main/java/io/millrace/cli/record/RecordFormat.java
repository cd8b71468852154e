package io.millrace.cli.record;

/** How records that were read are written. */
enum RecordFormat {
    /** One line per record for people: time, shard, key, data. */
    TABLE,
    /** One JSON object per line. */
    JSON,
    /** The data, and a line end where it has none: what {@code put} took. */
    RAW
}
