package io.millrace.backup;

import io.millrace.backup.place.BackupPlace;
import java.util.Comparator;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A file of {@link SavedLedger}. It has the entries of one cluster in a range of numbers, except those that no backup needs. Pure.
 *
 * @param after the range begins above this number
 * @param through the range ends with this number
 */
record LedgerFile(String clusterId, long after, long through, String sha256, long bytes) {

    /** A file comes before those that it makes redundant. Of two with the same range, the smaller one was pruned. */
    static final Comparator<LedgerFile> ORDER = Comparator.comparingLong(LedgerFile::after)
            .thenComparing(Comparator.comparingLong(LedgerFile::through).reversed())
            .thenComparingLong(LedgerFile::bytes)
            .thenComparing(LedgerFile::sha256);

    private static final Pattern NAME =
            Pattern.compile(BackupPlace.ERASURES + "/([^/.]+)\\.(\\d{1,18})-(\\d{1,18})\\.([0-9a-f]{64})");

    /** Returns empty for a file that something else has written. */
    static Optional<LedgerFile> parse(String name, long bytes) {
        Matcher parts = NAME.matcher(name);
        return parts.matches()
                ? Optional.of(new LedgerFile(
                        parts.group(1),
                        Long.parseLong(parts.group(2)),
                        Long.parseLong(parts.group(3)),
                        parts.group(4),
                        bytes))
                : Optional.empty();
    }

    String name() {
        return BackupPlace.ERASURES + "/" + clusterId + "." + after + "-" + through + "." + sha256;
    }

    /** Returns whether another file has no range that this one lacks. */
    boolean replaces(LedgerFile other) {
        return !name().equals(other.name())
                && clusterId.equals(other.clusterId)
                && after <= other.after
                && through >= other.through;
    }
}
