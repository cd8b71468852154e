package io.millrace.common.removal;

/** A step that takes records, or a copy of them, away from a shard. */
public enum Removal {
    /** Raises the first offset, for retention, DeleteRecords, a queue or a mirror. */
    TRIM,
    /** Replaces blocks on the replicas, for the cleaner or an erasure. */
    REPLACE_BLOCKS,
    /** Replaces an object in the tier, for an erasure. */
    REPLACE_OBJECT,
    /** Deletes blocks from the replicas, because they are in the tier. */
    EVICT,
    /** Retires an object whose records have expired or are all on the replicas. Its deletion follows without another decision. */
    DELETE_OBJECT,
    /** Deletes the copy of a moved shard from its former group. */
    RELEASE
}
