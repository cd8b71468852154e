package io.millrace.common.metadata;

import io.millrace.proto.storage.v1.SuccessfulBackup;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * What a cluster remembers of its backups. A restored cluster begins without a history.
 *
 * @param last the successful backup that began last
 * @param expectedMillis the cluster time at which a leading controller first had {@code backup.max-age}, or 0
 */
public record BackupHistory(Optional<SuccessfulBackup> last, long expectedMillis) {

    public static final BackupHistory NONE = new BackupHistory(Optional.empty(), 0);

    /** Adds a success. It does not replace a newer one, unless a correction of the cluster time has left that in the future. */
    public BackupHistory after(SuccessfulBackup success, long nowMillis) {
        boolean knowsNewer = last.map(SuccessfulBackup::getStartedMillis)
                .filter(started -> started > success.getStartedMillis() && started <= nowMillis)
                .isPresent();
        return knowsNewer ? this : new BackupHistory(Optional.of(success), expectedMillis);
    }

    /** Returns the time from which the wait for the next success counts, if it has begun. */
    public OptionalLong waitingSinceMillis() {
        if (last.isPresent()) {
            return OptionalLong.of(last.get().getStartedMillis());
        }
        return expectedMillis == 0 ? OptionalLong.empty() : OptionalLong.of(expectedMillis);
    }
}
