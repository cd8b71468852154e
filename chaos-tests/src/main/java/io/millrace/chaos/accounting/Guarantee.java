package io.millrace.chaos.accounting;

/** What an output promises in addition to showing only committed and unchanged records. */
public enum Guarantee {
    /** It has every record. In a compacted stream, a later record of the same key may take its place. */
    COMPLETE,
    /** It has no record more often than the stream can have it. */
    UNIQUE,
    /** The acknowledged records of a key first appear in the order in which they were written. */
    ORDERED,
    /** It lies outside the cluster and keeps its own positions, so a restore does not rewind it. */
    SURVIVES_RESTORE,
    /** It is the stream itself after the last write, so it decides the writes whose outcome is unknown. */
    REFERENCE
}
