package io.millrace.server.config;

import java.time.Duration;

/** Retention. */
public record RetentionConfig(
        @Setting(doc = "The interval between checks for expired records.", fallback = "5s")
        Duration interval,

        @Setting(
                doc = "The delay between removing records and checking for files that can be deleted. Files"
                        + " that the log still needs, or that mostly contain other records, are kept longer.",
                fallback = "30s")
        Duration reclaimInterval) {

    public RetentionConfig {
        Check.between(Duration.ofMillis(100), Duration.ofHours(1), "interval", interval);
        Check.between(Duration.ofMillis(100), Duration.ofHours(1), "reclaim-interval", reclaimInterval);
    }
}
