package io.millrace.backup;

import io.millrace.backup.place.BackupPlace;
import io.millrace.backup.place.KeptFiles;
import io.millrace.backup.place.StoredFile;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import io.millrace.objectstore.Content;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * Deletes old backups, and then the shared files that no backup names (ADR 0131). It takes no lock, may run beside backups and other
 * pruners, and may be killed at any point.
 *
 * <p>It lists the shared files first, and the folders after that. If every folder has a manifest, a backup that it has missed began
 * later. Such a backup names only files of those manifests, and new files, which are not in the list. If a folder has no manifest, no
 * shared file is deleted.
 */
public final class PruneJob {

    private static final Pattern FOLDER = Pattern.compile("\\d{8}T\\d{6}Z");

    /** Tells a partly deleted backup from an unfinished one. */
    private static final String PRUNED = "/pruned";

    private static final String MANIFEST = "/" + BackupManifest.FILE;

    private final BackupPlace place;
    private final boolean dryRun;
    private final Consumer<String> progress;

    /**
     * What was deleted, or would be in a dry run.
     *
     * @param unfinished the folders without a manifest, because of which all shared files were kept
     * @param overtaken whether one of those is older than a complete backup, so that its command has probably been killed
     */
    public record Result(
            List<String> deleted, int sharedFiles, long sharedBytes, List<String> unfinished, boolean overtaken) {}

    public PruneJob(BackupPlace place, boolean dryRun, Consumer<String> progress) {
        this.place = place;
        this.dryRun = dryRun;
        this.progress = progress;
    }

    /**
     * Keeps the newest backups.
     *
     * @throws CommandFailure before anything is deleted, if one of those lacks a file
     */
    public Result run(int keep) throws IOException {
        if (keep < 1) {
            throw CommandFailure.usage("--keep is " + keep + ", but must be at least 1");
        }
        List<String> complete = new ArrayList<>();
        List<String> old = new ArrayList<>();
        for (String folder : folders()) {
            if (place.exists(folder + MANIFEST)) {
                complete.add(folder);
            } else if (place.exists(folder + PRUNED)) {
                old.add(folder);
            }
        }
        if (complete.isEmpty()) {
            throw CommandFailure.refused("there is no complete backup in the folders of " + place.locate("")
                    + "; name the place that the backups were made to");
        }
        Map<String, Long> shared = new HashMap<>(place.files(BackupPlace.SHARED));
        int firstKept = Math.max(0, complete.size() - keep);
        for (String folder : complete.subList(firstKept, complete.size())) {
            checkFiles(Backup.open(place, folder), shared);
        }
        old.addAll(complete.subList(0, firstKept));
        for (String folder : old) {
            delete(folder);
        }
        List<String> unfinished = new ArrayList<>();
        for (String folder : shared.isEmpty() ? List.<String>of() : folders()) {
            if (!old.contains(folder)) {
                Backup.read(place, folder)
                        .ifPresentOrElse(
                                backup -> backup.manifest().shared().values().forEach(shared::remove),
                                () -> unfinished.add(folder));
            }
        }
        if (!unfinished.isEmpty()) {
            return new Result(
                    old, 0, 0, unfinished, unfinished.get(0).compareTo(complete.get(complete.size() - 1)) < 0);
        }
        if (!dryRun && !shared.isEmpty()) {
            progress.accept("deleting " + Human.count(shared.size(), "shared file"));
            shared.keySet().forEach(place::delete);
        }
        return new Result(
                old,
                shared.size(),
                shared.values().stream().mapToLong(Long::longValue).sum(),
                List.of(),
                false);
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

    private void delete(String folder) throws IOException {
        progress.accept((dryRun ? "would delete " : "deleting ") + place.locate(folder));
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
