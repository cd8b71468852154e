package io.millrace.server.config;

/** Bounds of memory. */
public record MemoryConfig(
        @Setting(doc = "The size of the cache for keys, indexes and rows that are read from disk.", fallback = "32MiB")
        DataSize blockCache,

        @Setting(
                doc = "The memory for data that has been applied but not yet flushed to RocksDB files, for all"
                        + " groups together.",
                fallback = "256MiB")
        DataSize writeBuffers,

        @Setting(
                doc = "The memory for data that has been applied but not yet flushed to RocksDB files, for a"
                        + " single group.",
                fallback = "64MiB")
        DataSize groupWriteBuffer,

        @Setting(
                doc = "The size of the on-heap cache for the newest blocks of shards that are read from this"
                        + " server. It serves readers that are caught up.",
                fallback = "128MiB")
        DataSize tailCache) {

    private static final DataSize MIN = DataSize.mib(1);
    private static final DataSize MAX = DataSize.mib(1024 * 1024);

    public MemoryConfig {
        Check.between(MIN, MAX, "block-cache", blockCache);
        Check.between(MIN, MAX, "write-buffers", writeBuffers);
        Check.between(MIN, writeBuffers, "group-write-buffer", groupWriteBuffer);
        Check.between(MIN, MAX, "tail-cache", tailCache);
    }
}
