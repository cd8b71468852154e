package io.millrace.backup.place;

import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.objectstore.Problem;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Gives the files that a backup shares with earlier ones the protection of its own. A bucket with Object Lock counts the retention
 * period from the time when an object was written, so an old shared file would be unprotected long before the backup that names it.
 * The backup's first file shows which lock the bucket gives now, and each shared file is locked at least as long. Not thread-safe.
 */
final class SharedLocks {

    private final BackupPlace place;
    private final String firstFile;
    private final Consumer<String> warnings;
    private Optional<ObjectStore.Lock> lock = Optional.empty();
    private boolean isKnown;
    private boolean isDenied;

    SharedLocks(BackupPlace place, String firstFile, Consumer<String> warnings) {
        this.place = place;
        this.firstFile = firstFile;
        this.warnings = warnings;
    }

    /** Extends the lock of a shared file if necessary. Returns false if that is denied, so that only a new copy is protected. */
    boolean protect(String file) {
        if (isDenied) {
            return false;
        }
        try {
            if (!isKnown) {
                lock = place.lock(firstFile);
                isKnown = true;
            }
            lock.ifPresent(wanted -> place.extendLock(file, wanted));
            return true;
        } catch (ObjectStoreException e) {
            if (e.problem() != Problem.DENIED) {
                throw BackupPlace.failure(e);
            }
            isDenied = true;
            warnings.accept("warning: unchanged files are copied within the store instead of being shared, because "
                    + e.getMessage());
            return false;
        }
    }
}
