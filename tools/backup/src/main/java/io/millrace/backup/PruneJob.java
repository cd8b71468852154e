package io.millrace.backup;

import io.millrace.backup.place.BackupName;
import io.millrace.backup.place.BackupPlace;
import io.millrace.backup.place.KeptFiles;
import io.millrace.backup.place.OldVersions;
import io.millrace.backup.place.StoredFile;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Deletes old backups, and then the shared files that no backup names (ADR 0131). It takes no lock, may run beside backups and other
 * pruners, and may be killed at any point.
 *
 * <p>It lists the shared files first, and the folders after that. If every folder has a manifest, a backup that it has missed began
 * later. Such a backup names only files of those manifests, and new files, which are not in the list. If a folder has no manifest, no
 * shared file is deleted. It lists the folders until it finds no further one, because another pruner may have deleted a listed backup
 * in favor of a new one that needs the same files.
 *
 * <p>It can also delete the unfinished backups that a complete one has overtaken. Their commands were usually killed, but one may still
 * run, and must then fail. The pruner marks the folder as abandoned, and then looks for the manifest. The backup writes the manifest, and
 * then looks for the mark. A manifest that arrives later has no hash, because that is deleted first, so nobody takes it for a backup.
 *
 * <p>What a retention policy keeps is left for a later run. In a bucket with versioning, it finally hands {@link OldVersions} what is
 * older than all backups to keep. It leaves newer versions alone, because somebody may have deleted those files by mistake or in malice.
 */
public final class PruneJob {

    /** The name of a file, with the folder of the backup that wrote it as its first group. */
    private static final Pattern FILE = Pattern.compile("(?:" + BackupPlace.SHARED + ")?(" + BackupName.FORM + ")/.+");

    /** Tells a partly deleted backup from an unfinished one. */
    private static final String PRUNED = "/" + BackupPlace.PRUNED;

    private static final String INTERRUPTED = "/" + BackupPlace.INTERRUPTED;

    private static final String MANIFEST = "/" + BackupManifest.FILE;

    private static final String HASH = "/" + BackupManifest.HASH_FILE;

    /** Makes an unfinished backup fail. */
    private static final String ABANDONED = "/abandoned";

    /** Followed by the name of the newest complete backup at a time when a pruner found the hash without the manifest. */
    private static final String NOTICED = "/noticed-after-";

    /** Among names without numbers, a backup that has written its hash gets until the names of the complete backups have twice advanced by this much. */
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
     * @param locked the folders and shared files that a retention policy keeps
     */
    public record Result(
            List<String> deleted,
            int deletedUnfinished,
            int sharedFiles,
            long sharedBytes,
            List<String> unfinished,
            boolean keptShared,
            boolean overtaken,
            List<String> locked,
            OldVersions.Swept versions) {

        public String summary(boolean dryRun) {
            return (dryRun ? "would delete " : "deleted ") + Human.count(deleted.size(), "backup")
                    + (deletedUnfinished > 0 ? ", " + Human.count(deletedUnfinished, "unfinished backup") : "")
                    + " and "
                    + Human.count(sharedFiles, "shared file") + " of " + Human.bytes(sharedBytes)
                    + (locked.isEmpty()
                            ? ""
                            : "; a retention policy keeps " + locked.get(0)
                                    + (locked.size() > 1 ? " and " + (locked.size() - 1) + " more" : "")
                                    + " for a later run")
                    + (versions.freedBytes() > 0
                            ? "; freed " + Human.bytes(versions.freedBytes()) + " of noncurrent versions"
                            : "")
                    + (versions.waitingBytes() > 0
                            ? "; " + Human.bytes(versions.waitingBytes())
                                    + " of noncurrent versions stay recoverable for " + OldVersions.GRACE.toDays()
                                    + " days after their pruning"
                            : "")
                    + (versions.lockedBytes() > 0
                            ? "; " + Human.bytes(versions.lockedBytes()) + " of noncurrent versions are still locked"
                            : "")
                    + (versions.obstacle().isEmpty()
                            ? ""
                            : "; if the bucket has versioning, no space was freed: " + versions.obstacle());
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

    /** Returns whether a pruner may delete a folder although it has a manifest. */
    static boolean isAbandoned(BackupPlace place, String folder) {
        return place.exists(folder + ABANDONED);
    }

    /** Returns whether pruning explains that a manifest has no hash. Otherwise such a backup is corrupt. */
    static boolean hasLostHash(BackupPlace place, String folder) {
        if (folder.isEmpty() || place.exists(folder + HASH)) {
            return false;
        }
        Set<String> files = place.files(folder + "/").keySet();
        return files.contains(folder + PRUNED)
                || Set.of(folder + MANIFEST, folder + ABANDONED).containsAll(files);
    }

    /** Deletes the unfinished backups before a complete one whose commands are known to have ended. Their shared files stay. */
    void deleteInterrupted(String complete) throws IOException {
        for (String folder : folders()) {
            if (BackupName.isBefore(folder, complete)
                    && place.exists(folder + INTERRUPTED)
                    && !place.exists(folder + MANIFEST)) {
                var unused = delete(folder);
            }
        }
        for (String draft : drafts()) {
            if (BackupName.isBefore(draft, complete) && place.exists(draft + INTERRUPTED)) {
                announce(draft);
                place.deleteDraft(draft);
            }
        }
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
     * @throws CommandFailure before anything is deleted, if one of those lacks a file, outlasts the tier or was made before one to delete
     */
    public Result run(int keep, boolean deleteUnfinished, Optional<String> verified) throws IOException {
        check(keep);
        List<String> others = new ArrayList<>();
        List<String> complete = new ArrayList<>();
        List<String> old = new ArrayList<>();
        for (String folder : folders()) {
            if (place.exists(folder + MANIFEST)) {
                (hasLostHash(place, folder) ? old : complete).add(folder);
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
                .filter(folder -> !CorruptBackups.isMarked(place, folder) && !isAbandoned(place, folder))
                .toList();
        List<String> kept = good.subList(Math.max(0, good.size() - keep), good.size());
        int firstKept = kept.size() < keep ? 0 : complete.indexOf(kept.get(0));
        String newest = complete.get(complete.size() - 1);
        if (verified.isPresent() && complete.indexOf(verified.get()) < firstKept) {
            throw CommandFailure.refused("nothing was deleted, because the new backup " + verified.get()
                    + " is not among the newest " + keep + ", which end with " + newest
                    + (BackupName.isNumbered(newest) ? "" : "; check the clocks of the machines that make backups"));
        }
        List<Backup> staying = new ArrayList<>();
        for (String folder : kept) {
            Backup backup = Backup.open(place, folder);
            checkFiles(backup, shared);
            staying.add(backup);
        }
        KeptTiers.check(staying).ifPresent(progress);
        staying.removeIf(Backup::followsEarlierNames);
        for (String folder : good.subList(0, staying.isEmpty() ? 0 : good.size() - kept.size())) {
            Backup.readable(place, folder, progress)
                    .ifPresent(displaced -> staying.forEach(backup -> checkOrder(displaced, backup)));
        }
        old.addAll(complete.subList(0, firstKept));
        List<String> deleted = new ArrayList<>(old);
        for (String folder : others) {
            if (BackupName.isBefore(folder, newest)
                    && (place.exists(folder + INTERRUPTED) || (deleteUnfinished && abandon(folder, newest)))) {
                old.add(folder);
            }
        }
        List<String> left = new ArrayList<>(others);
        left.removeAll(old);
        List<String> locked = new ArrayList<>();
        Set<String> gone = new HashSet<>();
        for (String folder : old) {
            Deletion deletion = delete(folder);
            if (deletion != Deletion.REFUSED) {
                gone.add(folder);
            }
            if (deletion == Deletion.REFUSED || deletion == Deletion.BEGUN) {
                locked.add(folder);
            }
            if (deletion == Deletion.ENDED_EARLIER) {
                deleted.remove(folder);
            }
        }
        deleted.removeAll(locked);
        int deletedUnfinished = (int) others.stream()
                .filter(folder -> gone.contains(folder) && !locked.contains(folder))
                .count();
        for (String draft : drafts()) {
            if (BackupName.isBefore(draft, newest) && (deleteUnfinished || place.exists(draft + INTERRUPTED))) {
                announce(draft);
                if (!dryRun) {
                    place.deleteDraft(draft);
                }
                deletedUnfinished++;
            } else {
                left.add(draft);
            }
        }

        List<String> unfinished = new ArrayList<>();
        Set<String> named = new HashSet<>();
        Set<String> seen = new HashSet<>(gone);
        for (boolean foundMore = !shared.isEmpty(); foundMore; ) {
            List<String> unseen =
                    folders().stream().filter(folder -> !seen.contains(folder)).toList();
            foundMore = seen.addAll(unseen);
            for (String folder : unseen) {
                Optional<Backup> backup = Backup.read(place, folder);
                if (backup.isPresent()) {
                    named.addAll(backup.get().manifest().shared().values());
                } else if (!isEmpty(folder)) {
                    unfinished.add(folder);
                }
            }
        }
        shared.keySet().removeIf(file -> !unfinished.isEmpty() || named.contains(file));
        if (!dryRun) {
            deleteShared(shared, locked);
        }
        SavedLedger erasures = SavedLedger.in(place);
        if (!dryRun) {
            erasures.prune();
        }
        OldVersions.Swept versions = dryRun || kept.size() < keep
                ? OldVersions.Swept.NOTHING
                : place.oldVersions().sweep(file -> isUnwanted(file, kept.get(0), named) || erasures.isReplaced(file));
        return new Result(
                deleted,
                deletedUnfinished,
                shared.size(),
                shared.values().stream().mapToLong(Long::longValue).sum(),
                unfinished.isEmpty() ? left : unfinished,
                !unfinished.isEmpty(),
                !unfinished.isEmpty() && BackupName.isBefore(unfinished.get(0), newest),
                locked,
                versions);
    }

    /** Moves the files that a retention policy keeps from the map to the list. */
    private void deleteShared(Map<String, Long> shared, List<String> locked) {
        if (!shared.isEmpty()) {
            progress.accept("deleting " + Human.count(shared.size(), "shared file"));
        }
        for (String file : List.copyOf(shared.keySet())) {
            if (!place.deleteUnlessLocked(file)) {
                shared.remove(file);
                locked.add(file);
            }
        }
        shared.keySet().stream()
                .map(file -> file.substring(0, file.indexOf('/', BackupPlace.SHARED.length()) + 1))
                .filter(folder -> !folder.isEmpty())
                .distinct()
                .forEach(place::deleteEmptyFolders);
    }

    /** Returns whether no backup to keep can need an old version of a file, even if its current one is forged. */
    private static boolean isUnwanted(String file, String oldestKept, Set<String> named) {
        Matcher name = FILE.matcher(file);
        return name.matches() && BackupName.isBefore(name.group(1), oldestKept) && !named.contains(file);
    }

    /** Makes sure that an unfinished backup stays so, and returns whether that has succeeded. */
    private boolean abandon(String folder, String newest) {
        // Without numbers, the backup that seems to be overtaken may be the later one, and may not look for the mark.
        // It gets the mark once the wait is over, because jumps of the clocks can end that early.
        boolean mayWait = !BackupName.isNumbered(newest) && !isOverdue(folder, newest);
        if (!dryRun && !(mayWait && place.exists(folder + HASH))) {
            place.mark(folder + ABANDONED, "");
        }
        if (mayWait && place.exists(folder + HASH)) {
            if (!dryRun && !place.exists(folder + MANIFEST)) {
                place.mark(folder + NOTICED + newest, "");
            }
            return false;
        }
        return !place.exists(folder + MANIFEST);
    }

    /**
     * The folder's own name does not tell how long it has had its hash, because a backup may take days, and a clock may be wrong. Nor does
     * one step between {@link #NOTICED} names, which may be the jump of a clock. Of two steps, one jump explains only one.
     */
    private boolean isOverdue(String folder, String newest) {
        List<String> noticed = place.files(folder + NOTICED).keySet().stream()
                .map(mark -> mark.substring((folder + NOTICED).length()))
                .filter(name -> BackupName.isBackup(name) && !BackupName.isNumbered(name))
                .toList();
        return noticed.stream()
                .filter(second -> isDelayApart(second, newest))
                .anyMatch(second -> noticed.stream().anyMatch(first -> isDelayApart(first, second)));
    }

    private static boolean isDelayApart(String earlier, String later) {
        return Duration.between(BackupName.time(earlier), BackupName.time(later))
                        .compareTo(MANIFEST_DELAY)
                >= 0;
    }

    /** Some stores keep listing a folder whose objects are deleted. */
    private boolean isEmpty(String folder) {
        return place.files(folder + "/").isEmpty();
    }

    private List<String> folders() throws IOException {
        return place.folders().stream().filter(BackupName::isBackup).toList();
    }

    private List<String> drafts() throws IOException {
        return place.drafts().stream().filter(BackupName::isBackupOrDraft).toList();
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

    private static void checkOrder(Backup displaced, Backup kept) {
        if (displaced.hasNewerMetadataThan(kept)) {
            throw CommandFailure.refused("nothing was deleted, because " + displaced.folder()
                    + " has newer metadata than " + kept.folder() + ", which would be kept for its later name; "
                    + kept.whyOutOfOrder());
        }
    }

    private void announce(String folder) {
        progress.accept((dryRun ? "would delete " : "deleting ") + place.locate(folder));
    }

    /** How far a retention policy has let the deletion of a folder get. */
    private enum Deletion {
        /** The backup is still complete. */
        REFUSED,
        /** Some of its files are left. */
        BEGUN,
        /** At most its mark is left. */
        ENDED,
        /** Only its mark was left before. */
        ENDED_EARLIER
    }

    /** The files of a folder have about the same age, so this ends at the first one that is locked. */
    private Deletion delete(String folder) throws IOException {
        Set<String> files = place.files(folder + "/").keySet();
        if (files.equals(Set.of(folder + PRUNED))) {
            if (!dryRun) {
                place.deleteFolder(folder);
            }
            return Deletion.ENDED_EARLIER;
        }
        announce(folder);
        if (dryRun) {
            return Deletion.ENDED;
        }
        place.mark(folder + PRUNED, "");
        if (files.contains(folder + ABANDONED)
                && files.contains(folder + HASH)
                && !place.deleteUnlessLocked(folder + HASH)) {
            return Deletion.REFUSED;
        }
        if (!place.deleteUnlessLocked(folder + MANIFEST)) {
            return Deletion.REFUSED;
        }
        for (String file : place.files(folder + "/").keySet()) {
            if (!file.equals(folder + PRUNED) && !place.deleteUnlessLocked(file)) {
                return Deletion.BEGUN;
            }
        }
        place.deleteFolder(folder);
        return Deletion.ENDED;
    }
}
