package io.millrace.controller.cluster.command;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.BackupHistory;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Stamp;
import io.millrace.proto.storage.v1.BackupAnnouncement;
import io.millrace.proto.storage.v1.BackupPhase;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.SuccessfulBackup;
import java.util.Optional;

/** Makes and decides the commands with which a backup announces itself (ADR 0028), and with which the wait for one begins. */
public final class BackupCommands {

    private BackupCommands() {}

    /** Returns the command that lists a backup as running, ends that, or records its success. */
    public static MetadataEntry announce(BackupAnnouncement announcement) {
        return MetadataEntry.newBuilder()
                .setAnnounceBackup(announcement.toBuilder().setPlace(BackupHistory.printable(announcement.getPlace())))
                .build();
    }

    /** Returns whether the metadata reflects an announcement that has been applied. */
    public static boolean isNoted(ClusterInfo cluster, BackupAnnouncement announcement) {
        return announcement.getPhase() == BackupPhase.BACKUP_PHASE_SUCCEEDED
                ? cluster.backupHistory().last().isPresent()
                : cluster.backups().contains(announcement.getId());
    }

    /** Returns the command that begins the wait for a first backup, unless it has begun. */
    public static Optional<MetadataEntry> expect(ClusterInfo cluster) {
        return cluster.backupHistory().waitingSinceMillis().isEmpty()
                ? Optional.of(MetadataEntry.newBuilder().setExpectBackups(true).build())
                : Optional.empty();
    }

    public static Outcome handle(MetadataImage image, Stamp stamp, MetadataEntry entry) {
        BackupAnnouncement announcement = entry.getAnnounceBackup();
        ClusterInfo cluster =
                image.cluster().withBackups(image.cluster().backups().after(announcement, stamp.nowMillis()));
        // A leader of an earlier version logs a success at level 7 and records nothing, so no replica may record it.
        boolean isRecorded = announcement.getPhase() == BackupPhase.BACKUP_PHASE_SUCCEEDED
                && entry.getFeatureLevel() >= FeatureLevels.LAST_BACKUP;
        return Outcome.done(
                MetadataRecords.cluster(isRecorded ? withSuccess(cluster, entry, stamp.nowMillis()) : cluster));
    }

    /** The start comes from the caller's clock. If that is ahead, it must not postpone the alert. */
    private static ClusterInfo withSuccess(ClusterInfo cluster, MetadataEntry entry, long nowMillis) {
        BackupAnnouncement announcement = entry.getAnnounceBackup();
        SuccessfulBackup success = SuccessfulBackup.newBuilder()
                .setStartedMillis(Math.min(announcement.getStartedMillis(), nowMillis))
                .setSizeBytes(announcement.getSizeBytes())
                .setPlace(announcement.getPlace())
                .setPruningFailed(
                        announcement.getPruningFailed() && entry.getFeatureLevel() >= FeatureLevels.FAILED_PRUNING)
                .build();
        return cluster.withBackupHistory(cluster.backupHistory().after(success, nowMillis));
    }

    public static Outcome handleExpect(MetadataImage image, Stamp stamp) {
        ClusterInfo cluster = image.cluster();
        return cluster.backupHistory().waitingSinceMillis().isPresent()
                ? Outcome.UNCHANGED
                : Outcome.done(MetadataRecords.cluster(
                        cluster.withBackupHistory(new BackupHistory(Optional.empty(), stamp.nowMillis()))));
    }
}
