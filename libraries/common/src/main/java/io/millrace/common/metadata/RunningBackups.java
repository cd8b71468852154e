package io.millrace.common.metadata;

import io.millrace.common.removal.Hold;
import io.millrace.common.removal.Removal;
import io.millrace.common.removal.RemovalRules;
import io.millrace.proto.storage.v1.BackupAnnouncement;
import io.millrace.proto.storage.v1.BackupPhase;
import io.millrace.proto.storage.v1.RunningBackup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The backups that are being taken (ADR 0028). A restore discards some of what is written during a backup, so that must not
 * replace older records meanwhile.
 *
 * @param all in the order of their IDs; some may have expired
 */
public record RunningBackups(List<RunningBackup> all) {

    public static final RunningBackups NONE = new RunningBackups(List.of());

    /** A backup that has not announced itself for this long counts as abandoned. */
    public static final Duration TIMEOUT = Duration.ofMinutes(10);

    public RunningBackups {
        all = List.copyOf(all);
    }

    /** Returns whether a backup that is running at the given cluster time stops a removal. */
    public boolean stop(Removal removal, long nowMillis) {
        return RemovalRules.STANDARD.stops(Hold.BACKUP, removal)
                && !runningAt(nowMillis).isEmpty();
    }

    /** Returns the IDs of the backups that are running at the given cluster time. */
    public List<Long> runningAt(long nowMillis) {
        return all.stream()
                .filter(backup -> nowMillis < backup.getExpiryMillis())
                .map(RunningBackup::getId)
                .toList();
    }

    public boolean contains(long id) {
        return all.stream().anyMatch(backup -> backup.getId() == id);
    }

    /** Applies an announcement. An expired backup cannot continue, because records may have been replaced since. */
    public RunningBackups after(BackupAnnouncement announcement, long nowMillis) {
        List<RunningBackup> next = new ArrayList<>(all);
        next.removeIf(backup -> nowMillis >= backup.getExpiryMillis());
        boolean wasRunning = next.removeIf(backup -> backup.getId() == announcement.getId());
        if (announcement.getPhase() == BackupPhase.BACKUP_PHASE_BEGINNING
                || (wasRunning && announcement.getPhase() == BackupPhase.BACKUP_PHASE_RUNNING)) {
            next.add(RunningBackup.newBuilder()
                    .setId(announcement.getId())
                    .setExpiryMillis(nowMillis + TIMEOUT.toMillis())
                    .build());
        }
        next.sort(Comparator.comparingLong(RunningBackup::getId));
        return new RunningBackups(next);
    }
}
