package io.millrace.server.config;

import io.millrace.common.text.DurationText;
import java.time.Duration;

/** The cleaner of compacted streams. */
public record CleanerConfig(
        @Setting(
                doc = "The number of uncompressed bytes per second that this server reads to compact streams."
                        + " Each erasure may read the same amount.",
                fallback = "128MiB",
                live = true)
        DataSize readRate,

        @Setting(
                doc = "The heap memory for the keys of one pass, but at most a quarter of the heap. 64 MiB hold"
                        + " 2.3 million keys; more keys take more passes.",
                fallback = "64MiB",
                live = true)
        DataSize memory,

        @Setting(doc = "How often the cleaner looks for partitions to compact.", fallback = "15s", live = true)
        Duration interval) {

    public CleanerConfig {
        Check.between(DataSize.mib(1), DataSize.mib(4096), "read-rate", readRate);
        Check.between(DataSize.mib(1), DataSize.mib(4096), "memory", memory);
        Check.that(
                interval.compareTo(Duration.ofMillis(100)) >= 0 && interval.compareTo(Duration.ofDays(1)) <= 0,
                "interval",
                DurationText.format(interval) + " is not between 100ms and 1d; use a value in that range");
    }
}
