package io.millrace.client;

/** The compression format of delivered objects. */
public enum ObjectCompression {
    /** No compression. */
    NONE,
    /** The gzip format, with the extension {@code .gz}. */
    GZIP,
    /** The Zstandard format, with the extension {@code .zst}. */
    ZSTD,
    /** A ZIP archive with one entry, with the extension {@code .zip}. */
    ZIP,
    /** The Snappy framing format, with the extension {@code .snappy}. */
    SNAPPY,
    /** Snappy in the Hadoop block format, with the extension {@code .hsnappy}. */
    HADOOP_SNAPPY
}
