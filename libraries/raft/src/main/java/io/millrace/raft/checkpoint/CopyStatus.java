package io.millrace.raft.checkpoint;

/**
 * How far a replica has come with copying a checkpoint.
 *
 * @param activity the predicate of a sentence about the replica
 * @param remainingBytes the bytes that it has yet to receive, or 0 if that is not known
 * @param stalled whether it makes no progress, in which case the activity says why
 */
public record CopyStatus(String activity, long remainingBytes, boolean stalled) {

    /** The status before the sender has listed its files. */
    public static final CopyStatus STARTING = new CopyStatus("is starting to copy what it has missed", 0, false);

    static final CopyStatus INSTALLING = new CopyStatus("is installing what it has copied", 0, false);

    static final String OUTPACED =
            "but writers add records as fast as it copies them; raise raft.copy-rate on the other servers, or slow the writers";

    private static final long MB = 1_000_000;

    /** Adds a clause that says why the copy will not end, unless this status has a reason already. */
    public CopyStatus stalledBecause(String clause) {
        return stalled ? this : new CopyStatus(activity + ", " + clause, remainingBytes, true);
    }

    static CopyStatus copying(long received, long total) {
        return new CopyStatus(
                "is copying what it has missed (" + received / MB + " of " + (total + MB - 1) / MB + " MB)",
                total - received,
                false);
    }
}
