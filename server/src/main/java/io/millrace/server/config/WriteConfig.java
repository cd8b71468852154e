package io.millrace.server.config;

import java.time.Duration;

/** The batcher of a replica group. */
public record WriteConfig(
        @Setting(doc = "The size at which a log entry is considered full.", fallback = "1MiB")
        DataSize entryBytes,

        @Setting(
                doc = "The size of the blocks into which individually written records are batched. Reading one"
                        + " record reads its entire block.",
                fallback = "256KiB")
        DataSize blockBytes,

        @Setting(
                doc = "The number of log entries that can be in flight at the same time, from 1 to 4. Higher"
                        + " values increase throughput at the cost of latency.",
                fallback = "3")
        int entriesInFlight,

        @Setting(
                doc = "The maximum number of bytes that are queued or in flight. Beyond it, puts are rejected"
                        + " with OVERLOADED. Streams with little waiting may use a quarter more.",
                fallback = "32MiB")
        DataSize budget,

        @Setting(
                doc = "The longest time that small concurrent puts wait for each other after a log entry,"
                        + " to share the next one. A longer time produces fewer entries and"
                        + " uses less CPU. With `0s`, the next entry starts as soon as the previous one is stored.",
                fallback = "5ms",
                live = true)
        Duration linger) {

    public WriteConfig {
        Check.between(Duration.ZERO, Duration.ofSeconds(1), "linger", linger);
        Check.between(DataSize.parse("4KiB"), DataSize.mib(4), "entry-bytes", entryBytes);
        Check.between(DataSize.parse("4KiB"), DataSize.mib(4), "block-bytes", blockBytes);
        Check.between(1, 4, "entries-in-flight", entriesInFlight);
        Check.between(DataSize.mib(12), DataSize.mib(1024), "budget", budget);
    }
}
