package io.millrace.delivery.destination.iceberg;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;

/**
 * Chooses the files of a table to merge. Apart from a partition's last merge, a row is rewritten only into a file that is several times
 * as large, or from one of which a third is deleted, so the work grows little faster than the data. Pure.
 */
final class MergePlan {

    /** This many files of similar size are merged. */
    static final int MIN_FILES = 10;

    private static final int MAX_FILES = 200;
    private static final Duration IDLE = Duration.ofHours(1);

    /** For this long, a merge is left to the server whose file has completed it, so that the others do not repeat its work. */
    private static final Duration RESERVATION = Duration.ofMinutes(10);

    /** Rewriting a smaller file alone would save less than its commit costs. */
    private static final long MIN_REWRITE_BYTES = 64 << 10;

    /**
     * A file that may be merged.
     *
     * @param millis when it was written
     * @param isMine whether this server has written it
     */
    record Candidate<T>(T file, long bytes, long rows, long deletedRows, long millis, boolean isMine) {
        long liveBytes() {
            return (long) (bytes * (1 - Math.min(1, (double) deletedRows / Math.max(1, rows))));
        }
    }

    private final long maxBytes;
    private final long nowMillis;

    /** @param maxBytes the size of the largest merged file */
    MergePlan(long maxBytes, long nowMillis) {
        this.maxBytes = maxBytes;
        this.nowMillis = nowMillis;
    }

    /** Returns whether a file can become part of a merge. */
    boolean concerns(Candidate<?> file) {
        return isSmall(file) || isSparse(file);
    }

    private boolean isSmall(Candidate<?> file) {
        return file.liveBytes() < maxBytes / 4;
    }

    private boolean isSparse(Candidate<?> file) {
        return file.deletedRows() >= file.rows()
                || (file.bytes() >= MIN_REWRITE_BYTES && 3 * file.deletedRows() >= file.rows());
    }

    /** Returns the files of the next merge among those of one partition and layout, oldest first, or none. */
    <T> List<Candidate<T>> next(List<Candidate<T>> files) {
        List<Candidate<T>> small = files.stream()
                .filter(this::isSmall)
                .sorted(Comparator.comparingLong(Candidate::liveBytes))
                .toList();
        boolean isIdle = files.stream().allMatch(file -> nowMillis - file.millis() >= IDLE.toMillis());
        int count = 0;
        long sum = 0;
        for (int i = 0; i < Math.min(small.size(), MAX_FILES) && sum < maxBytes * 3 / 4; i++) {
            long largest = small.get(i).liveBytes();
            sum += largest;
            if (i > 0 && (isIdle || sum >= maxBytes * 3 / 4 || (i + 1 >= MIN_FILES && 3 * largest <= sum))) {
                count = i + 1;
            }
        }
        List<Candidate<T>> chosen = small.subList(0, count).stream()
                .sorted(Comparator.comparingLong(Candidate::millis))
                .toList();
        if (count > 0 && isDue(chosen.get(Math.min(count, MIN_FILES) - 1))) {
            return chosen;
        }
        return files.stream()
                .filter(file -> isSparse(file) && (isIdle || file.bytes() >= MIN_REWRITE_BYTES) && isDue(file))
                .limit(1)
                .toList();
    }

    private boolean isDue(Candidate<?> file) {
        return file.isMine() || nowMillis - file.millis() >= RESERVATION.toMillis();
    }
}
