package io.millrace.delivery.format;

import java.util.Map;
import java.util.Optional;

/**
 * What became of the records of a request.
 *
 * @param left what must be given again; empty: nothing
 * @param refused lines for the bucket, with what is never taken
 * @param refusedCount how many those are
 * @param problem why records are left, as a sentence for the user; empty if none are
 * @param losses how many values were stored with each {@linkplain Losses loss}
 * @param retry for records from the error output, the last such commit, if the recipient keeps it. It has them, or follows the one that has.
 */
public record Receipt(
        ObjectBytes left,
        ObjectBytes refused,
        long refusedCount,
        String problem,
        Map<String, Integer> losses,
        Optional<RetryCommit> retry) {
    /** Creates a receipt without losses. */
    public Receipt(ObjectBytes left, ObjectBytes refused, long refusedCount, String problem) {
        this(left, refused, refusedCount, problem, Map.of(), Optional.empty());
    }
}
