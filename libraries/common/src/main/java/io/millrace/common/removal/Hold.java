package io.millrace.common.removal;

/** A state in which some removals would lose records. If several apply, the first one is reported. */
public enum Hold {
    /** The copy takes no records, because the shard is leaving this group or has not been switched to it yet. */
    FROZEN("the shard is moving to another replica group"),
    /** The copy is frozen in the source of a move, which has not handed over its objects yet. */
    TIERING_SOURCE("the shard is moving to another replica group"),
    /** The copy is in the target of a move, which still lacks old records. */
    ARRIVING("the shard is arriving from another replica group"),
    /** A backup is being taken. */
    BACKUP("a backup is running"),
    /** The range reaches beyond the stable offset. */
    OPEN_TRANSACTION("a transaction is open there"),
    /** Some of the range is in stored objects. */
    TIERED_RANGE("they have been uploaded to tier.place"),
    /** Some of the range is in no stored object. */
    UNTIERED_RANGE("they have not been uploaded to tier.place");

    private final String reason;

    Hold(String reason) {
        this.reason = reason;
    }

    /** Returns a clause about some records, which can follow "because". */
    public String reason() {
        return reason;
    }
}
