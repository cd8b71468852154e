package io.millrace.backup;

import io.millrace.backup.place.BackupPlace;
import io.millrace.backup.place.KeptFiles;
import io.millrace.backup.place.StoredFile;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import io.millrace.objectstore.Content;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * Deletes old backups, and then the shared files that no backup names (ADR 0131). It takes no lock, may run beside backups and other
 * pruners, and may be killed at any point.
 *
 * <p>It lists the shared files first, and the folders after that. If every folder has a manifest, a backup that it has missed began
 * later. Such a backup names only files of those manifests, and new files, which are not in the list. If a folder has no manifest, no
 * shared file is deleted.
 *
 * <p>It can also delete the unfinished backups that a complete one has overtaken. Their commands were usually killed, but one may still
 * run, and must then fail. A backup writes the hash of its manifest, checks that its folder has exactly its own files, and writes the
 * manifest. The pruner first adds a file to the folder, and then looks for the hash. If there is none, that check is yet to come, and fails.
 */
public final class PruneJob {

    private static final Pattern FOLDER = Pattern.compile("\\d{8}T\\d{6}Z");
    private static final Pattern DRAFT = Pattern.compile(FOLDER.pattern() + "\\..+");

    /** Tells a partly deleted backup from an unfinished one. */
    private static final String PRUNED = "/pruned";

    private static final String MANIFEST = "/" + BackupManifest.FILE;

    private static final String HASH = "/" + BackupManifest.HASH_FILE;

    /** Makes an unfinished backup fail. */
    private static final String ABANDONED = "/abandoned";

    /** A backup that has passed its check gets until a backup that began this much later is complete. */
    private static final Duration MANIFEST_DELAY = Duration.ofDays(1);

    private final BackupPlace place;
    private final boolean dryRun;
    private final Consumer<String> progress;

    /**
     * What was deleted, or would be in a dry run.
     *
     * @param unfinished the folders without a manifest that are left
     * @param keptShared whether all shared files were kept because of those
     * @param overtaken whether they were kept for a folder that is older than a complete backup, so that its command has probably been killed
     */
    public record Result(
            List<String> deleted,
            int deletedUnfinished,
            int sharedFiles,
            long sharedBytes,
            List<String> unfinished,
            boolean keptShared,
            boolean overtaken) {

        public String summary(boolean dryRun) {
            return (dryRun ? "would delete " : "deleted ") + Human.count(deleted.size(), "backup")
                    + (deletedUnfinished > 0 ? ", " + Human.count(deletedUnfinished, "unfinished backup") : "")
                    + " and "
                    + Human.count(sharedFiles, "shared file") + " of " + Human.bytes(sharedBytes);
        }

        /** Names the unfinished backups, of which there must be some. */
        public String leftovers() {
            return (keptShared ? "all shared files were kept for a later run, because " : "")
                    + "these backups are unfinished: " + String.join(", ", unfinished);
        }
    }

    public PruneJob(BackupPlace place, boolean dryRun, Consumer<String> progress) {
        this.place = place;
        this.dryRun = dryRun;
        this.progress = progress;
    }

    /** Rejects a number of backups to keep that is too small. */
    public static void check(int keep) {
        if (keep < 1) {
            throw CommandFailure.usage("--keep is " + keep + ", but must be at least 1");
        }
    }

    /**
     * Keeps the newest backups. Those that are known to be corrupt do not count.
     *
     * @param deleteUnfinished whether to delete the unfinished backups that are older than a complete one
     * @param verified the folder of a backup that must be among those to keep
     * @throws CommandFailure before anything is deleted, if one of those lacks a file
     */
    public Result run(int keep, boolean deleteUnfinished, Optional<String> verified) throws IOException {
        check(keep);
        List<String> others = new ArrayList<>();
        List<String> complete = new ArrayList<>();
        List<String> old = new ArrayList<>();
        for (String folder : folders()) {
            if (place.exists(folder + MANIFEST)) {
                complete.add(folder);
            } else if (place.exists(folder + PRUNED)) {
                old.add(folder);
            } else if (!isEmpty(folder)) {
                others.add(folder);
            } else if (!dryRun) {
                place.deleteEmptyFolders(folder + "/");
            }
        }
        if (complete.isEmpty()) {
            throw CommandFailure.refused("there is no complete backup in the folders of " + place.locate("")
                    + "; name the place that the backups were made to");
        }
        Map<String, Long> shared = new HashMap<>(place.files(BackupPlace.SHARED));
        List<String> good = complete.stream()
                .filter(folder -> !CorruptBackups.isMarked(place, folder))
                .toList();
        List<String> kept = good.subList(Math.max(0, good.size() - keep), good.size());
        int firstKept = kept.size() < keep ? 0 : complete.indexOf(kept.get(0));
        String newest = complete.get(complete.size() - 1);
        if (verified.isPresent() && complete.indexOf(verified.get()) < firstKept) {
            throw CommandFailure.refused("nothing was deleted, because the new backup " + verified.get()
                    + " is not among the newest " + keep + ", which end with " + newest
                    + "; check the clocks of the machines that make backups");
        }
        for (String folder : kept) {
            checkFiles(Backup.open(place, folder), shared);
        }
        old.addAll(complete.subList(0, firstKept));
        List<String> deleted = List.copyOf(old);
        for (String folder : others) {
            if (deleteUnfinished && folder.compareTo(newest) < 0 && abandon(folder, newest)) {
                old.add(folder);
            }
        }
        for (String folder : old) {
            delete(folder);
        }
        List<String> left = new ArrayList<>(others);
        left.removeAll(old);
        for (String draft :
                place.drafts().stream().filter(DRAFT.asMatchPredicate()).toList()) {
            if (deleteUnfinished && draft.compareTo(newest) < 0) {
                announce(draft);
                if (!dryRun) {
                    place.deleteDraft(draft);
                }
                old.add(draft);
            } else {
                left.add(draft);
            }
        }
        List<String> unfinished = new ArrayList<>();
        for (String folder : shared.isEmpty() ? List.<String>of() : folders()) {
            if (!old.contains(folder)) {
                Optional<Backup> backup = Backup.read(place, folder);
                if (backup.isPresent()) {
                    backup.get().manifest().shared().values().forEach(shared::remove);
                } else if (!isEmpty(folder)) {
                    unfinished.add(folder);
                }
            }
        }
        if (!unfinished.isEmpty()) {
            return new Result(
                    deleted,
                    old.size() - deleted.size(),
                    0,
                    0,
                    unfinished,
                    true,
                    unfinished.get(0).compareTo(newest) < 0);
        }
        if (!dryRun && !shared.isEmpty()) {
            progress.accept("deleting " + Human.count(shared.size(), "shared file"));
            shared.keySet().forEach(place::delete);
            shared.keySet().stream()
                    .map(file -> file.substring(0, file.indexOf('/', BackupPlace.SHARED.length()) + 1))
                    .filter(folder -> !folder.isEmpty())
                    .distinct()
                    .forEach(place::deleteEmptyFolders);
        }
        return new Result(
                deleted,
                old.size() - deleted.size(),
                shared.size(),
                shared.values().stream().mapToLong(Long::longValue).sum(),
                left,
                false,
                false);
    }

    /** Makes sure that an unfinished backup stays so, and returns whether that has succeeded. */
    private boolean abandon(String folder, String newest) {
        if (!dryRun && !place.exists(folder + HASH)) {
            place.write(folder + ABANDONED, Content.of(new byte[0]));
        }
        boolean mayFinish = place.exists(folder + HASH)
                && Duration.between(began(folder), began(newest)).compareTo(MANIFEST_DELAY) < 0;
        return !mayFinish && !place.exists(folder + MANIFEST);
    }

    /** Some stores keep listing a folder whose objects are deleted. */
    private boolean isEmpty(String folder) {
        return place.files(folder + "/").isEmpty();
    }

    private static Instant began(String folder) {
        return BackupJob.NAME.parse(folder, Instant::from);
    }

    private List<String> folders() throws IOException {
        return place.folders().stream().filter(FOLDER.asMatchPredicate()).toList();
    }

    private void checkFiles(Backup backup, Map<String, Long> shared) {
        Map<String, Long> own = place.files(backup.folder() + "/");
        KeptFiles kept = backup.kept();
        for (StoredFile file : kept.files()) {
            String name = kept.locate(file);
            if (own.getOrDefault(name, shared.getOrDefault(name, -1L)) != file.bytes()) {
                throw CommandFailure.refused("nothing was deleted, because " + backup.location()
                        + " cannot be restored: " + place.locate(name)
                        + " is missing or has the wrong size. Make new backups until it is not among those to keep");
            }
        }
    }

    private void announce(String folder) {
        progress.accept((dryRun ? "would delete " : "deleting ") + place.locate(folder));
    }

    private void delete(String folder) throws IOException {
        announce(folder);
        if (!dryRun) {
            place.write(folder + PRUNED, Content.of(new byte[0]));
            place.delete(folder + MANIFEST);
            place.files(folder + "/").keySet().stream()
                    .filter(file -> !file.equals(folder + PRUNED))
                    .forEach(place::delete);
            place.deleteFolder(folder);
        }
    }
}
