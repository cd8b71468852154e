package io.millrace.server.config;

import java.time.Duration;

/** Replication. */
public record RaftConfig(
        @Setting(
                doc = "The minimum time without a message from the leader before a follower starts an election.",
                fallback = "800ms")
        Duration electionTimeoutMin,

        @Setting(
                doc = "The maximum time without a message from the leader before a follower starts an election."
                        + " The actual timeout is chosen at random between the minimum and the maximum.",
                fallback = "1200ms")
        Duration electionTimeoutMax,

        @Setting(doc = "The minimum timeout for the first election after startup.", fallback = "300ms")
        Duration firstElectionTimeoutMin,

        @Setting(doc = "The maximum timeout for the first election after startup.", fallback = "600ms")
        Duration firstElectionTimeoutMax,

        @Setting(
                doc = "The size of a log segment file. The newest segment of each group is kept in memory. The"
                        + " disk space of expired records is reclaimed one segment at a time.",
                fallback = "16MiB")
        DataSize segmentSize,

        @Setting(
                doc = "The maximum size of a log entry. Each group uses a buffer of this size. The value can be"
                        + " increased for an existing data directory, but never decreased. A record must fit in one"
                        + " entry, so a value below 11MiB reduces the maximum record size.",
                fallback = "11MiB")
        DataSize maxEntry,

        @Setting(
                doc = "The amount of log that each group retains even when no follower is behind. A log of small"
                        + " entries is shorter, because the groups of a server share about 100,000 entries.",
                fallback = "128MiB")
        DataSize keepLog,

        @Setting(
                doc = "The amount of log that each group retains for a follower that is behind, while the disk has"
                        + " spare space. A follower that the log no longer reaches copies a checkpoint.",
                fallback = "4GiB")
        DataSize catchUpLog,

        @Setting(
                doc = "The maximum amount of checkpoint data that this server sends per second, to other replicas"
                        + " and to backups together.",
                fallback = "100MiB",
                live = true)
        DataSize copyRate,

        @Setting(
                doc = "The age at which applied state is flushed to disk, after which older log entries can be"
                        + " removed.",
                fallback = "1m")
        Duration flushInterval) {

    private static final Duration SHORTEST = Duration.ofMillis(50);
    private static final Duration LONGEST = Duration.ofMinutes(1);

    public RaftConfig {
        Check.between(SHORTEST, LONGEST, "election-timeout-min", electionTimeoutMin);
        Check.between(electionTimeoutMin.plusMillis(1), LONGEST, "election-timeout-max", electionTimeoutMax);
        Check.between(SHORTEST, LONGEST, "first-election-timeout-min", firstElectionTimeoutMin);
        Check.between(
                firstElectionTimeoutMin.plusMillis(1), LONGEST, "first-election-timeout-max", firstElectionTimeoutMax);
        Check.between(DataSize.mib(1), DataSize.mib(1024), "segment-size", segmentSize);
        Check.between(DataSize.mib(1), DataSize.mib(64), "max-entry", maxEntry);
        Check.between(DataSize.mib(1), DataSize.mib(1024 * 1024), "keep-log", keepLog);
        Check.between(DataSize.mib(1), DataSize.mib(1024 * 1024), "catch-up-log", catchUpLog);
        Check.between(DataSize.mib(1), DataSize.mib(1024 * 1024), "copy-rate", copyRate);
        Check.between(Duration.ofSeconds(1), Duration.ofDays(1), "flush-interval", flushInterval);
    }
}
