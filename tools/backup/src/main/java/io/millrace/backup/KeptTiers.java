package io.millrace.backup;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Notices backups that are kept for longer than the tier keeps the objects which they only name. The newest one tells the time. Pure. */
final class KeptTiers {

    private KeptTiers() {}

    /**
     * Returns a warning about such backups that an earlier setting has left. Failing would not save their objects, and they leave by
     * themselves.
     *
     * @param kept oldest first
     * @throws CommandFailure if the present settings keep making them
     */
    static Optional<String> check(List<Backup> kept) {
        List<Backup> naming =
                kept.stream().filter(backup -> keptUntil(backup).isPresent()).toList();
        if (naming.isEmpty()) {
            return Optional.empty();
        }
        Instant now = created(kept.getLast());
        keptUntil(kept.getLast()).ifPresent(until -> {
            Duration deleteAfter = Duration.between(now, until);
            for (Backup backup : naming.reversed()) {
                if (created(backup).plus(deleteAfter).isBefore(now)) {
                    throw CommandFailure.refused("nothing was deleted, because " + backup.location()
                            + " only names its tiered objects, and is older than tier.delete-after ("
                            + Human.duration(deleteAfter) + "), so the tier may delete them. Keep at most "
                            + Human.count(kept.reversed().indexOf(backup), "backup")
                            + ", raise tier.delete-after, or let backups copy the tier, as they do by default.");
                }
            }
        });
        List<String> outlasting = naming.stream()
                .filter(backup -> keptUntil(backup).orElseThrow().isBefore(now))
                .map(Backup::folder)
                .toList();
        return outlasting.isEmpty()
                ? Optional.empty()
                : Optional.of("warning: the tier may have deleted objects that these kept backups only name: "
                        + String.join(", ", outlasting)
                        + ". 'millrace cluster verify-backup --without-tier' shows whether one can still be restored.");
    }

    private static Instant created(Backup backup) {
        return Instant.parse(backup.manifest().created());
    }

    /** Returns empty for a backup that does not need the tier. */
    private static Optional<Instant> keptUntil(Backup backup) {
        return Optional.ofNullable(backup.manifest().tier())
                .filter(BackupManifest.Tier::lacksCopies)
                .map(tier -> Instant.parse(tier.keptUntil()));
    }
}
