package io.millrace.backup;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.objectstore.Place;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Stops a pruner that would keep a backup for longer than the tier keeps the objects which that backup only names.
 *
 * @param tierPlace where those objects are, or empty for the place that each backup names
 */
public record KeptTiers(Optional<Place> tierPlace, Narrator narrator) implements PruneJob.Check {

    @Override
    public void require(List<Backup> kept) throws IOException {
        for (int newer = 0; newer < kept.size(); newer++) {
            Backup backup = kept.reversed().get(newer);
            BackupManifest.Tier tier = backup.manifest().tier();
            if (tier == null || !tier.lacksCopies()) {
                continue;
            }
            Optional<String> fault =
                    outlastsTier(backup.manifest(), kept.getLast().manifest());
            if (fault.isEmpty()) {
                fault = loss(backup, tier);
            }
            if (fault.isPresent()) {
                throw CommandFailure.refused(
                        "nothing was deleted, because " + backup.location()
                                + " only names its tiered objects, and " + fault.get() + " "
                                + (newer > 0 ? "Keep at most " + Human.count(newer, "backup") : "Make a new backup")
                                + ". To keep more in the future, raise tier.delete-after, or let backups copy the tier, as they do by default.");
            }
        }
    }

    /** A schedule that still makes such backups must fail before a deletion costs records. The newest one tells the present setting. */
    private static Optional<String> outlastsTier(BackupManifest backup, BackupManifest newest) {
        BackupManifest.Tier tier = newest.tier();
        if (tier == null || !tier.lacksCopies()) {
            return Optional.empty();
        }
        Instant made = Instant.parse(newest.created());
        Duration deleteAfter = Duration.between(made, Instant.parse(tier.keptUntil()));
        return Instant.parse(backup.created()).plus(deleteAfter).isBefore(made)
                ? Optional.of("is older than tier.delete-after (" + Human.duration(deleteAfter)
                        + "), so the tier may delete them.")
                : Optional.empty();
    }

    private Optional<String> loss(Backup backup, BackupManifest.Tier tier) throws IOException {
        if (narrator.environment().time().wallMillis()
                < Instant.parse(tier.keptUntil()).toEpochMilli()) {
            return Optional.empty();
        }
        try {
            Place place = tierPlace.orElseGet(() -> Place.parse(tier.place()));
            TierComparison found = new TierBackup(narrator).compare(backup, tier, place, false);
            return found.faults().stream()
                    .findFirst()
                    .map(first -> found.faults().size() + " of them are missing or corrupt in " + place
                            + ", where they were to be kept until " + tier.keptUntil() + ". " + first);
        } catch (ObjectStoreException | IllegalArgumentException e) {
            return Optional.of("they were to be kept only until " + tier.keptUntil() + ". They cannot be looked for: "
                    + e.getMessage() + ".");
        }
    }
}
