package io.millrace.controller.status;

import io.millrace.common.metadata.BackupHistory;
import io.millrace.proto.storage.v1.SuccessfulBackup;
import java.util.Optional;

/** Decides whether old backups are piling up although new ones succeed. Pure. */
public final class FailedPruning {
    private FailedPruning() {}

    /** Returns the warning, if one is due. It does not name the place, which support bundles omit. */
    public static Optional<Finding> of(BackupHistory history) {
        return history.last()
                .filter(SuccessfulBackup::getPruningFailed)
                .map(last -> Finding.Kind.PRUNING.of(
                        "The last backup succeeded, but --keep then failed to delete the old ones."
                                + " Read the output of the job that runs 'millrace cluster backup'."));
    }
}
