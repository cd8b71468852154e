package io.millrace.server.config;

import java.nio.file.Path;

/** Storage. */
public record DataConfig(
        @Setting(
                doc = "The directory for all data of this server. It is created if it does not exist.",
                fallback = "data")
        Path dir,

        @Setting(
                doc = "Determines when a record is acknowledged. With `fsync`, it must be on disk on a majority"
                        + " of the replicas. With `relaxed`, it must be in memory on a majority, so a simultaneous"
                        + " power failure on two servers can lose acknowledged records.",
                fallback = "fsync")
        Durability durability,

        @Setting(doc = "The number of files that each replica group keeps open.", fallback = "1024")
        int openFilesPerGroup,

        @Setting(
                doc = "The number of threads that flush RocksDB files. The same number of threads is used for"
                        + " compaction.",
                fallback = "2")
        int backgroundThreads,

        @Setting(
                doc = "The disk usage, in percent, at which writers are throttled. The fuller the disk, the"
                        + " more writes are rejected with a retryable error. A disk does not count while the"
                        + " other replicas form a healthy majority with much more room.",
                fallback = "85",
                live = true)
        int slowAtPercent,

        @Setting(
                doc = "The disk usage, in percent, at which all writes of records are rejected. The remaining"
                        + " space is reserved for the log, flushes and the removal of expired records.",
                fallback = "92",
                live = true)
        int refuseAtPercent,

        @Setting(
                doc = "Whether disk usage leaves out the files of other programs, as suits a laptop. The disk then"
                        + " counts as this server's files plus the free space. `millrace dev` sets it.",
                fallback = "false")
        boolean sharedDisk) {

    public DataConfig {
        Check.between(16, 1 << 20, "open-files-per-group", openFilesPerGroup);
        Check.between(1, 64, "background-threads", backgroundThreads);
        Check.between(1, 99, "slow-at-percent", slowAtPercent);
        Check.between(2, 100, "refuse-at-percent", refuseAtPercent);
        Check.that(
                slowAtPercent < refuseAtPercent,
                "slow-at-percent",
                slowAtPercent + " is not below refuse-at-percent, which is " + refuseAtPercent);
    }
}
