package io.millrace.server.config;

/** Bounds of memory. */
public record MemoryConfig(
        @Setting(doc = "Keys, indexes and rows read from disk.", fallback = "32MiB")
        DataSize blockCache,

        @Setting(doc = "What is applied but not yet in RocksDB's files, of all groups together.", fallback = "256MiB")
        DataSize writeBuffers,

        @Setting(doc = "The same of one group.", fallback = "64MiB")
        DataSize groupWriteBuffer,

        @Setting(
                doc =
                        "Newest blocks of the shards that are read from this server, for readers at the tail (on the heap).",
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
