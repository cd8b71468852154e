package io.millrace.client;

/**
 * The algorithm with which a producer compresses its blocks. Servers store each block as received. Readers in this
 * library decompress it, and the Kinesis API returns uncompressed records. Limits apply to the uncompressed size. A
 * block is sent uncompressed if compression would not make it smaller.
 */
public enum Compression {
    /** No compression. This is the default. */
    NONE,
    /** LZ4, which uses little CPU. */
    LZ4,
    /** Zstandard, which produces the smallest blocks. */
    ZSTD
}
