package io.millrace.server.config;

import java.time.Duration;
import java.util.Optional;

/** Retention. */
public record RetentionConfig(
        @Setting(doc = "The interval between checks for expired records.", fallback = "5s")
        Duration interval,

        @Setting(
                doc = "The delay between removing records and checking for files that can be deleted. Files"
                        + " that the log still needs, or that mostly contain other records, are kept longer.",
                fallback = "30s")
        Duration reclaimInterval,

        @Setting(
                doc =
                        "How long a deleted stream can be brought back with `millrace stream undelete`. With `0s`, streams are deleted at once. The default is `24h`, or `0s` for a cluster that was created below feature level 8.")
        Optional<Duration> deletedStreams,

        @Setting(
                doc =
                        "How long a consumer group may be idle before it is deleted with its offsets or checkpoints, at least `1h`. By default, idle groups stay.",
                live = true)
        Optional<Duration> idleGroups,

        @Setting(
                doc =
                        "How long the former limits of a stream or queue still apply after a change that makes more records expire. Needs feature level 11.",
                fallback = "5m")
        Duration gracePeriod) {

    public RetentionConfig {
        Check.between(Duration.ofMillis(100), Duration.ofHours(1), "interval", interval);
        Check.between(Duration.ofMillis(100), Duration.ofHours(1), "reclaim-interval", reclaimInterval);
        Check.between(Duration.ZERO, Duration.ofDays(7), "grace-period", gracePeriod);
        idleGroups.ifPresent(
                period -> Check.between(Duration.ofHours(1), Duration.ofDays(3650), "idle-groups", period));
        deletedStreams.ifPresent(
                period -> Check.between(Duration.ZERO, Duration.ofDays(365), "deleted-streams", period));
    }
}
