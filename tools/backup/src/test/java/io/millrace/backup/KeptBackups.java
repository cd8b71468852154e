package io.millrace.backup;

import io.millrace.backup.place.BackupName;
import io.millrace.backup.place.BackupPlace;
import io.millrace.backup.place.KeptFiles;
import io.millrace.backup.place.MemoryPlace;
import io.millrace.backup.place.StoredFile;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.testkit.explore.Run;
import io.millrace.testkit.explore.Violation;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * Judges a place after each change, because a restore may be needed at any moment. Every backup has its files, there are as many as
 * pruning keeps, and one has all that was acknowledged before any successful backup started.
 */
final class KeptBackups {
    private final Run run;
    private final NavigableMap<String, byte[]> objects;
    private final int keep;
    private final BackupPlace place;
    private final Map<String, Backup> complete = new TreeMap<>();
    /** The folders that had a manifest before any pruner began to delete them. */
    private final Set<String> finished = new HashSet<>();

    private int reported;
    private long promisedVersion;

    KeptBackups(Run run, NavigableMap<String, byte[]> objects, int keep, Path scratch) {
        this.run = run;
        this.objects = objects;
        this.keep = keep;
        place = new MemoryPlace(objects, () -> {}, scratch);
    }

    /** @param acknowledged the cluster's version when the command started */
    void reported(Backup backup, long acknowledged) {
        run.note("reports " + backup.folder() + " with version "
                + backup.manifest().metadataVersion());
        reported++;
        promisedVersion = Math.max(promisedVersion, acknowledged);
        if (backup.manifest().metadataVersion() < acknowledged) {
            run.violate(Violation.FALSE_REPORT, backup.folder() + " is older than its command");
        } else if (!finished.contains(backup.folder())) {
            run.violate(Violation.FALSE_REPORT, backup.folder() + " is being deleted as unfinished");
        }
        check();
    }

    void changed(String key) {
        String folder = key.substring(0, key.indexOf('/'));
        if (key.equals(folder + "/" + BackupPlace.MANIFEST)
                && !objects.containsKey(folder + "/" + BackupPlace.PRUNED)) {
            finished.add(folder);
        }
        // Reading a manifest is the slowest step of a run.
        if (key.startsWith(folder + "/" + BackupPlace.MANIFEST)
                || (!complete.containsKey(folder) && objects.containsKey(folder + "/" + BackupPlace.MANIFEST))) {
            complete.remove(folder);
            try {
                Backup.read(place, folder).ifPresent(backup -> complete.put(folder, backup));
            } catch (IOException | CommandFailure e) {
                run.violate(Violation.DAMAGED, String.valueOf(e.getMessage()));
            }
        }
        complete.values().forEach(backup -> checkFiles(backup, key));
        check();
    }

    private void checkFiles(Backup backup, String changed) {
        KeptFiles kept = backup.kept();
        boolean isNew = changed.startsWith(backup.folder() + "/" + BackupPlace.MANIFEST);
        for (StoredFile file : kept.files()) {
            String key = kept.locate(file);
            if ((isNew || key.equals(changed))
                    && !(objects.containsKey(key)
                            && Backup.hash(objects.get(key)).equals(file.sha256()))) {
                run.violate(Violation.DAMAGED, backup.folder() + " lacks " + key);
            }
        }
    }

    private void check() {
        if (complete.size() < Math.min(keep, reported)) {
            run.violate(Violation.DISAPPEARED, "only " + complete.keySet() + " are left");
        } else if (reported > 0
                && complete.values().stream().allMatch(it -> it.manifest().metadataVersion() < promisedVersion)) {
            run.violate(Violation.LOST, "none of " + complete.keySet() + " has version " + promisedVersion);
        }
    }

    /** Checks the backup that a restore takes if it is given no folder. */
    void checkLatest() throws IOException {
        Backup latest = Backup.open(place);
        if (latest.manifest().metadataVersion() < promisedVersion) {
            run.violate(
                    Violation.LOST, "a restore takes " + latest.folder() + ", which lacks version " + promisedVersion);
        }
    }

    void checkNothingElseIsLeft() {
        Set<String> rest = new HashSet<>(objects.keySet());
        rest.remove(BackupName.GUARD + "/README");
        for (Backup backup : complete.values()) {
            rest.removeIf(key -> key.startsWith(backup.folder() + "/"));
            rest.removeAll(Set.copyOf(backup.manifest().shared().values()));
        }
        if (!rest.isEmpty()) {
            run.violate(Violation.STUCK, "pruning leaves " + rest);
        }
    }
}
