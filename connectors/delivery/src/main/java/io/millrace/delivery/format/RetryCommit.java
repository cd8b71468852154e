package io.millrace.delivery.format;

import java.time.Instant;

/**
 * The last commit by which a table has taken records from the error output. The table stores it together with their rows.
 *
 * @param identity that of the table's positions
 * @param number counts such commits of the delivery, from 1
 * @param text tells users what the commit had, and tells it from other commits
 */
public record RetryCommit(String identity, long number, String text) {

    /** Returns the text of a commit. */
    public static String describe(long records, String errorFile, long millis) {
        return records + (records == 1 ? " record" : " records") + " of " + errorFile + " at "
                + Instant.ofEpochMilli(millis);
    }

    /** Reads the result of {@link #stored}. */
    public static RetryCommit parse(String identity, String stored) {
        String[] parts = stored.split("/", 2);
        return new RetryCommit(identity, Long.parseLong(parts[0]), parts[1]);
    }

    /** Returns the form in which a table has it. */
    public String stored() {
        return number + "/" + text;
    }
}
