package io.millrace.backup.place;

import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.objectstore.Problem;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Gives the files that a backup reuses the protection of its own. A bucket with Object Lock counts the retention period from the time
 * when an object was written, so an old shared file would be unprotected long before the backup that names it. Some stores also give a
 * copy the lock of its source. The backup's first file shows which lock the bucket gives now, and each reused file is locked at least as
 * long. Not thread-safe.
 */
final class ReusedLocks {

    private final BackupPlace place;
    private final String firstFile;
    private final Consumer<String> warnings;
    private boolean wasAsked;
    private Optional<ObjectStore.Lock> lock = Optional.empty();

    /** Why no file is shared, if none is. */
    private Optional<ObjectStoreException> denial = Optional.empty();

    private boolean hasWarned;
    private boolean copiesAreUnprotected;

    ReusedLocks(BackupPlace place, String firstFile, Consumer<String> warnings) {
        this.place = place;
        this.firstFile = firstFile;
        this.warnings = warnings;
    }

    /** Extends the lock of a shared file if necessary. Returns false if that is impossible, so that only a new object is protected. */
    boolean share(String file) {
        ask();
        Optional<ObjectStoreException> obstacle = denial.or(() -> extend(file));
        // A lock in another mode concerns only its own file.
        denial = obstacle.filter(e -> e.problem() == Problem.DENIED);
        if (obstacle.isPresent() && !hasWarned) {
            hasWarned = true;
            warnings.accept("warning: unchanged files are stored again instead of being shared, because "
                    + obstacle.get().getMessage());
        }
        return obstacle.isEmpty();
    }

    /** Copies a file within the store. Returns false if the source is missing or archived, or if the copy would be unprotected. */
    boolean copy(String source, String file) {
        ask();
        if (copiesAreUnprotected || !place.copy(source, file)) {
            return false;
        }
        copiesAreUnprotected = extend(file).isPresent();
        if (copiesAreUnprotected) {
            place.delete(file);
        }
        return !copiesAreUnprotected;
    }

    private void ask() {
        if (!wasAsked) {
            denial = unlessDenied(() -> lock = place.lock(firstFile));
            wasAsked = true;
        }
    }

    private Optional<ObjectStoreException> extend(String file) {
        return lock.flatMap(wanted -> unlessDenied(() -> place.extendLock(file, wanted)));
    }

    /** Returns the failure if a permission or an existing lock forbids the call. */
    private static Optional<ObjectStoreException> unlessDenied(Runnable call) {
        try {
            call.run();
            return Optional.empty();
        } catch (ObjectStoreException e) {
            if (e.problem() != Problem.DENIED && e.problem() != Problem.LOCKED) {
                throw BackupPlace.failure(e);
            }
            return Optional.of(e);
        }
    }
}
