package io.millrace.access.service;

import java.util.List;

/**
 * What a method or a config can do to records or to access. The action of a call may have nothing to do with the stream that it
 * reaches, so a Deny on that stream would not match it. The declared effect closes that gap.
 */
public enum Effect {
    /** The caller gets a stream's records or keys, or has them copied. It must not be denied reading the stream. */
    READS("kinesis:GetRecords", "kinesis:SubscribeToShard"),

    /** Records of a stream are removed or replaced. The caller must not be denied that. */
    DESTROYS("kinesis:DecreaseStreamRetentionPeriod", "kinesis:DeleteStream"),

    /** Records are added, which displace older ones by compaction or by the limit on size. Such a call needs one of these actions. */
    WRITES("kinesis:PutRecords", "kinesis:PutRecord"),

    /** The tags of a stream change. That must not lift the caller's Deny of any of the actions above. */
    RETAGS,

    /** The response has keys, or error messages that may quote records. A caller who is denied reading their stream does not get them. */
    QUOTES,

    /** It concerns the records that a standalone queue or a delivery stream owns, which only their own actions protect. */
    OWNED_RECORDS,

    /** It confers an identity or changes permissions, so it can lift any Deny. */
    GRANTS_ACCESS;

    @SuppressWarnings("ImmutableEnumChecker") // The list is immutable.
    private final List<String> actions;

    Effect(String... actions) {
        this.actions = List.of(actions);
    }

    /** Returns the actions that have this effect on a stream directly. The first stands for all indirect ways. */
    public List<String> actions() {
        return actions;
    }
}
