package io.millrace.backup;

import io.millrace.backup.place.BackupPlace;
import io.millrace.backup.place.StoredFile;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.ProgressDisplay;
import io.millrace.objectstore.Place;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;

/**
 * Reads every file of a backup and compares its hash. It also looks for the tiered objects that the backup only names.
 *
 * @param tierPlace where those objects are, or empty for the place that the backup names
 * @param readTier whether to download them too
 * @param marks whether to note a corrupt file in the place, which must then be a place of backups
 */
public record VerifyJob(Optional<Place> tierPlace, boolean readTier, boolean marks, Narrator narrator) {

    /** Has the number of the round in which a backup was verified. */
    private static final String VERIFIED = "/verified";

    /** An inherited file is read once in so many rounds. */
    static final int ROUNDS = 30;

    /** Throws a {@link CommandFailure} that names the first file or object that is missing or corrupt. */
    public void run(Backup backup) throws IOException {
        var unused = SavedLedger.of(backup);
        verify(backup, backup.files(), true);
    }

    /**
     * Like {@link #run}, for a backup that was just made. Of the files that it has inherited from a verified backup, this reads only those
     * whose turn it is.
     */
    public void runOnNew(Backup backup, BackupJob.Inherited inherited) throws IOException {
        verifyNew(backup, inherited, true);
    }

    /** Like {@link #runOnNew}, but needs no access to the tier. */
    public void runOnFilesOfNew(Backup backup, BackupJob.Inherited inherited) throws IOException {
        verifyNew(backup, inherited, false);
    }

    private void verifyNew(Backup backup, BackupJob.Inherited inherited, boolean checksTier) throws IOException {
        Optional<Integer> last =
                inherited.files().isEmpty() ? Optional.empty() : round(backup.place(), inherited.folder());
        int round = last.map(before -> (before + 1) % ROUNDS).orElse(0);
        verify(
                backup,
                backup.files().stream()
                        .filter(file -> last.isEmpty()
                                || !inherited.files().contains(file.name())
                                || Math.floorMod(file.sha256().hashCode(), ROUNDS) == round)
                        .toList(),
                checksTier);
        backup.place().mark(backup.folder() + VERIFIED, round + "\n");
    }

    private static Optional<Integer> round(BackupPlace place, String folder) throws IOException {
        return Backup.bytes(place, folder + VERIFIED)
                .map(bytes -> new String(bytes, StandardCharsets.UTF_8).strip())
                .filter(text -> text.matches("\\d{1,2}"))
                .map(Integer::valueOf);
    }

    private void verify(Backup backup, List<StoredFile> files, boolean checksTier) throws IOException {
        long total = files.stream().mapToLong(StoredFile::bytes).sum();
        long done = 0;
        try (ProgressDisplay progress = narrator.bytes("verifying")) {
            for (StoredFile file : files) {
                Optional<String> defect = backup.defectOf(file);
                if (defect.isPresent()) {
                    if (marks) {
                        CorruptBackups.markAllWith(file, backup.place());
                    }
                    throw Backup.corrupt(defect.get() + (marks ? ". The next backup fetches every file again" : ""));
                }
                done += file.bytes();
                progress.update(done, total, "");
            }
        }
        BackupManifest.Tier tier = backup.manifest().tier();
        if (checksTier && tier != null && tier.lacksCopies()) {
            verifyTier(backup, tier);
        }
        int others = backup.files().size() - files.size();
        narrator.result(Human.count(files.size(), "file") + " of " + backup.location() + " verified, "
                + Human.bytes(total) + ", created " + backup.manifest().created()
                + (others > 0 ? "; the other " + others + " were verified with earlier backups" : ""));
    }

    private void verifyTier(Backup backup, BackupManifest.Tier tier) throws IOException {
        Place place = tierPlace.orElseGet(() -> named(tier));
        TierComparison found = new TierBackup(narrator).compare(backup, tier, place, readTier);
        if (!found.faults().isEmpty()) {
            throw CommandFailure.refused(found.faults().size() + " of " + Human.count(found.objects(), "tiered object")
                    + " are missing or corrupt in " + place + ", where they were to be kept until " + tier.keptUntil()
                    + ". " + found.faults().get(0));
        }
        narrator.result(Human.count(found.objects(), "tiered object") + " found in " + place
                + ", where they are kept at least until " + tier.keptUntil()
                + "; the backup cannot be restored without them");
    }

    private static Place named(BackupManifest.Tier tier) {
        try {
            return Place.parse(tier.place());
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage("--tier-place: " + e.getMessage());
        }
    }
}
