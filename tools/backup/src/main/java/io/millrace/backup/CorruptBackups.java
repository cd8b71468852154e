package io.millrace.backup;

import io.millrace.backup.place.BackupPlace;
import io.millrace.backup.place.StoredFile;
import java.io.IOException;
import java.util.Optional;

/** Marks the backups that are known to be corrupt. They do not count among those to keep, and no later backup reuses their files. */
final class CorruptBackups {

    private static final String MARK = "/corrupt";

    private CorruptBackups() {}

    static boolean isMarked(BackupPlace place, String folder) {
        return place.exists(folder + MARK);
    }

    /** Marks every backup of a place whose copy of a file is corrupt. A backup usually inherits that from earlier ones. */
    static void markAllWith(StoredFile file, BackupPlace place) throws IOException {
        for (String folder : place.folders()) {
            if (place.isArchived(folder + "/" + BackupManifest.FILE)) {
                continue;
            }
            Optional<Backup> backup =
                    Backup.read(place, folder).filter(it -> it.files().contains(file));
            Optional<String> defect = backup.isPresent() ? backup.get().defectOf(file) : Optional.empty();
            defect.ifPresent(text -> place.mark(folder + MARK, text + "\n"));
        }
    }
}
