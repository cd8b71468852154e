package io.millrace.controller.status;

import io.millrace.common.metadata.BackupHistory;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.OptionalLong;

/** Decides whether a cluster has gone without a successful backup for too long. Pure. */
public final class OverdueBackup {

    private OverdueBackup() {}

    /** Returns the warning, if one is due. */
    public static Optional<Finding> of(BackupHistory history, Duration maxAge, long nowMillis) {
        OptionalLong since = history.waitingSinceMillis();
        if (since.isEmpty() || nowMillis - since.getAsLong() <= maxAge.toMillis()) {
            return Optional.empty();
        }
        Instant time = Instant.ofEpochMilli(since.getAsLong()).truncatedTo(ChronoUnit.SECONDS);
        String fact = history.last().isPresent()
                ? "The last successful backup began at " + time
                : "No backup has ever succeeded, and one has been expected since " + time;
        return Optional.of(Finding.Kind.BACKUP.of(fact
                + ", which is longer ago than backup.max-age. Check the job that runs 'millrace cluster backup'."));
    }
}
