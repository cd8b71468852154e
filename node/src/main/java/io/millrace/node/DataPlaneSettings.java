package io.millrace.node;

import io.millrace.node.job.audit.AuditSettings;
import io.millrace.node.job.clean.CleanerSettings;
import io.millrace.node.throttle.DiskWatermarks;
import io.millrace.node.write.BatcherSettings;
import java.time.Duration;
import java.util.function.Supplier;

/**
 * Settings of what serves clients.
 *
 * @param batcher how log entries are made
 * @param linger least time between two log entries of small appends to a group; asked at each
 * @param peerTimeout how long a call to another node may take, besides what the client asked to wait
 * @param waitingPolls calls of each kind that may wait for one stream, queue or share group at once
 * @param queues how many tasks may wait for a thread
 * @param eventBytes most bytes of one pushed event; one block is always pushed
 * @param retentionInterval pause between two looks for expired records
 * @param audits how much audits may cost; asked at each range
 * @param watermarks when writers are slowed down for want of disk space; asked at each write
 * @param cleaner what the cleaner may use; asked at each step
 */
public record DataPlaneSettings(
        BatcherSettings batcher,
        Supplier<Duration> linger,
        Duration peerTimeout,
        int waitingPolls,
        QueueLimits queues,
        int eventBytes,
        Duration retentionInterval,
        Supplier<AuditSettings> audits,
        Supplier<DiskWatermarks> watermarks,
        Supplier<CleanerSettings> cleaner) {

    public static final DataPlaneSettings DEFAULTS = new DataPlaneSettings(
            BatcherSettings.DEFAULTS,
            () -> Duration.ofMillis(10),
            Duration.ofSeconds(10),
            20_000,
            QueueLimits.DEFAULTS,
            256 << 10,
            Duration.ofSeconds(5),
            () -> AuditSettings.DEFAULTS,
            () -> DiskWatermarks.DEFAULTS,
            () -> CleanerSettings.DEFAULTS);
}
