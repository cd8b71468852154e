package io.millrace.common.metadata;

import io.millrace.common.error.QuotedText;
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

    private static final int MAX_PLACE_CHARACTERS = 512;

    /** Returns the name of the place that has a backup's folder, or nothing if it was forgotten. */
    public static String placeOf(SuccessfulBackup backup) {
        return backup.getPlace().replaceFirst("(?<=.)/\\d{8}T\\d{6}Z[^/]*$|(?<=^/)\\d{8}T\\d{6}Z[^/]*$", "");
    }

    /** Returns whether a backup was made to the place with a name. */
    public static boolean isIn(SuccessfulBackup backup, String place) {
        return !place.isEmpty() && placeOf(backup).equals(printable(place));
    }

    /** The caller should send no credentials. The parts of a URL that could hold some are dropped all the same. */
    public static String printable(String place) {
        String text = place.replaceAll("\\p{Cntrl}", " ");
        if (text.contains("://")) {
            text = text.replaceFirst("[?#].*", "").replaceFirst("://.*@", "://");
        }
        return QuotedText.shortened(text, MAX_PLACE_CHARACTERS);
    }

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
