package io.millrace.chaos.answers;

/** What a client has told its application about a record or a transaction. */
public enum Told {
    ACKNOWLEDGED,
    /** The record is not stored, and never will be. */
    REJECTED,
    IN_DOUBT,
    COMMITTED,
    /** The transaction was aborted, or its application never asked for a commit. */
    ABORTED;

    public boolean isStored() {
        return this == ACKNOWLEDGED || this == COMMITTED;
    }
}
