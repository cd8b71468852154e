package io.millrace.controller.kafkagroup.state;

/**
 * The outcome of a request about a group or a transaction. Each constant except the last has the name and the meaning of one
 * of Kafka's error codes.
 */
public enum GroupError {
    NONE,
    COORDINATOR_NOT_AVAILABLE,
    FENCED_INSTANCE_ID,
    FENCED_MEMBER_EPOCH,
    GROUP_ID_NOT_FOUND,
    GROUP_MAX_SIZE_REACHED,
    GROUP_SUBSCRIBED_TO_TOPIC,
    ILLEGAL_GENERATION,
    INCONSISTENT_GROUP_PROTOCOL,
    INVALID_COMMIT_OFFSET_SIZE,
    INVALID_CONFIG,
    INVALID_GROUP_ID,
    INVALID_REQUEST,
    INVALID_SESSION_TIMEOUT,
    MEMBER_ID_REQUIRED,
    NON_EMPTY_GROUP,
    OFFSET_METADATA_TOO_LARGE,
    POLICY_VIOLATION,
    REBALANCE_IN_PROGRESS,
    STALE_MEMBER_EPOCH,
    UNKNOWN_MEMBER_ID,
    UNKNOWN_TOPIC_OR_PARTITION,
    UNRELEASED_INSTANCE_ID,
    UNSUPPORTED_ASSIGNOR,
    CONCURRENT_TRANSACTIONS,
    INVALID_PRODUCER_ID_MAPPING,
    INVALID_TRANSACTION_TIMEOUT,
    INVALID_TXN_STATE,
    OPERATION_NOT_ATTEMPTED,
    PRODUCER_FENCED,
    /** A later request of the producer or member has overtaken this one. */
    STALE_CONNECTION,
    /** The connection of a commit from outside the group is older than an offset that it would replace. */
    OLDER_THAN_OFFSET;

    /** Returns the exception that rejects a request with this error. */
    public GroupException because(String message) {
        return new GroupException(this, message);
    }
}
