package io.millrace.common.error;

/**
 * The single table of error codes. Each code defines its gRPC status, its Kinesis exception, whether the request should
 * be retried, and who caused the error. The constants are part of the protocol and must never be renamed.
 */
public enum ErrorCode {
    /** A request field is malformed or violates a constraint. */
    VALIDATION("INVALID_ARGUMENT", "ValidationException", Retry.NEVER, Blame.CALLER),
    /** The request is well-formed, but its values are not valid for the resource. */
    INVALID_ARGUMENT("INVALID_ARGUMENT", "InvalidArgumentException", Retry.NEVER, Blame.CALLER),
    /** The resource, such as a stream, shard or consumer, does not exist. */
    RESOURCE_NOT_FOUND("NOT_FOUND", "ResourceNotFoundException", Retry.NEVER, Blame.CALLER),
    /** The resource already exists, or its state does not allow the operation. */
    RESOURCE_IN_USE("FAILED_PRECONDITION", "ResourceInUseException", Retry.NEVER, Blame.CALLER),
    /** The request would exceed a limit of the active profile. */
    LIMIT_EXCEEDED("RESOURCE_EXHAUSTED", "LimitExceededException", Retry.NEVER, Blame.CALLER),
    /** The provisioned throughput of the shard is exceeded. Nothing was stored. */
    THROUGHPUT_EXCEEDED("RESOURCE_EXHAUSTED", "ProvisionedThroughputExceededException", Retry.BACKOFF, Blame.CAPACITY),
    /** The shard iterator is older than 5 minutes. */
    EXPIRED_ITERATOR("FAILED_PRECONDITION", "ExpiredIteratorException", Retry.NEVER, Blame.CALLER),
    /** The pagination token is older than 5 minutes. */
    EXPIRED_NEXT_TOKEN("FAILED_PRECONDITION", "ExpiredNextTokenException", Retry.NEVER, Blame.CALLER),
    /** The caller does not have permission to perform the operation. */
    ACCESS_DENIED("PERMISSION_DENIED", "AccessDeniedException", Retry.NEVER, Blame.CALLER),
    /** The caller did not provide valid credentials. */
    UNAUTHENTICATED("UNAUTHENTICATED", "UnrecognizedClientException", Retry.NEVER, Blame.CALLER),
    /** The shard is closed, and its children now accept the records. Nothing was stored. */
    SHARD_CLOSED("FAILED_PRECONDITION", "ResourceNotFoundException", Retry.REDIRECT, Blame.CALLER),
    /** The hash key of a record is outside the range of the specified shard. Nothing was stored. */
    WRONG_SHARD("FAILED_PRECONDITION", "InvalidArgumentException", Retry.REDIRECT, Blame.CALLER),
    /** This server is not the leader of the group. Nothing was stored. */
    NOT_LEADER("UNAVAILABLE", "InternalFailureException", Retry.REDIRECT, Blame.SERVICE),
    /** The group currently has no leader. Nothing was stored. */
    NO_LEADER("UNAVAILABLE", "InternalFailureException", Retry.BACKOFF, Blame.SERVICE),
    /** The record may or may not be stored (leadership was lost). A retry with the same producer sequence is safe. */
    OUTCOME_UNKNOWN("UNAVAILABLE", "InternalFailureException", Retry.BACKOFF, Blame.SERVICE),
    /** The queues are full. Nothing was stored. */
    OVERLOADED("RESOURCE_EXHAUSTED", "ProvisionedThroughputExceededException", Retry.BACKOFF, Blame.CAPACITY),
    /** A producer's block arrived before its predecessor. Send the predecessor first. Nothing was stored. */
    OUT_OF_ORDER_SEQUENCE("ABORTED", "InternalFailureException", Retry.BACKOFF, Blame.CALLER),
    /** The shard has evicted this producer. Continue with a new producer ID from sequence 0. Nothing was stored. */
    UNKNOWN_PRODUCER("ABORTED", "InternalFailureException", Retry.REDIRECT, Blame.CALLER),
    /** The lease is held under a newer epoch or not at all. Stop processing the shard. Nothing was stored. */
    LEASE_LOST("ABORTED", "InvalidArgumentException", Retry.NEVER, Blame.CALLER),
    /** The worker sent no heartbeat within the failover time and lost its leases. Rejoin the group. */
    SESSION_EXPIRED("ABORTED", "InvalidArgumentException", Retry.REDIRECT, Blame.CALLER),
    /** The server cannot serve requests, for example because it is starting or stopping, or its disk has failed. */
    UNAVAILABLE("UNAVAILABLE", "InternalFailureException", Retry.BACKOFF, Blame.SERVICE),
    /** A disk that the write needs is nearly full, so writers are throttled or all writes are rejected. */
    STORAGE_FULL("RESOURCE_EXHAUSTED", "InternalFailureException", Retry.BACKOFF, Blame.CAPACITY),
    /** The request timed out, and its outcome is unknown. */
    TIMEOUT("DEADLINE_EXCEEDED", "InternalFailureException", Retry.BACKOFF, Blame.SERVICE),
    /** Stored data failed checksum verification, and no other replica could serve it. */
    CORRUPT("DATA_LOSS", "InternalFailureException", Retry.BACKOFF, Blame.SERVICE),
    /** This version does not support the operation or option. */
    UNSUPPORTED("UNIMPLEMENTED", "InvalidArgumentException", Retry.NEVER, Blame.CALLER),
    /** The service failed with an internal error that has no more specific code. */
    INTERNAL("INTERNAL", "InternalFailureException", Retry.BACKOFF, Blame.SERVICE),
    /** The stream's master key does not exist, or the server lacks its passphrase. Nothing was stored. */
    KEY_NOT_FOUND("FAILED_PRECONDITION", "KMSNotFoundException", Retry.NEVER, Blame.SERVICE),
    /** The key service does not let the server use the stream's master key. Nothing was stored. */
    KEY_ACCESS_DENIED("FAILED_PRECONDITION", "KMSAccessDeniedException", Retry.NEVER, Blame.SERVICE),
    /** The stream's master key is disabled. Nothing was stored. */
    KEY_DISABLED("FAILED_PRECONDITION", "KMSDisabledException", Retry.NEVER, Blame.SERVICE),
    /** The master key cannot be used, for example because it is not the one that wrapped the data key. Nothing was stored. */
    KEY_INVALID("FAILED_PRECONDITION", "KMSInvalidStateException", Retry.NEVER, Blame.SERVICE),
    /** The key service is unreachable or sealed. Nothing was stored. */
    KEY_SERVICE_UNAVAILABLE("UNAVAILABLE", "KMSInvalidStateException", Retry.BACKOFF, Blame.SERVICE),
    /** The key service limits the server's calls. Nothing was stored. */
    KEY_THROTTLED("RESOURCE_EXHAUSTED", "KMSThrottlingException", Retry.BACKOFF, Blame.CAPACITY),
    /** The transactional ID has a newer producer or epoch, or its transaction was aborted. Nothing was stored. */
    PRODUCER_FENCED("ABORTED", "InvalidArgumentException", Retry.NEVER, Blame.CALLER),
    /** The producer has no open transaction. Nothing was stored. */
    INVALID_TRANSACTION_STATE("FAILED_PRECONDITION", "InvalidArgumentException", Retry.NEVER, Blame.CALLER),
    /** The transactional ID is unknown, has expired, or belongs to another producer ID. Nothing was stored. */
    UNKNOWN_TRANSACTIONAL_ID("FAILED_PRECONDITION", "InvalidArgumentException", Retry.NEVER, Blame.CALLER),
    /** The producer's previous transaction has not ended in all replica groups yet. Nothing was stored. */
    CONCURRENT_TRANSACTIONS("UNAVAILABLE", "InternalFailureException", Retry.BACKOFF, Blame.SERVICE);

    private final String grpcStatus;
    private final String kinesisException;
    private final Retry retry;
    private final Blame blame;

    ErrorCode(String grpcStatus, String kinesisException, Retry retry, Blame blame) {
        this.grpcStatus = grpcStatus;
        this.kinesisException = kinesisException;
        this.retry = retry;
        this.blame = blame;
    }

    /** {@return the name of the corresponding {@code io.grpc.Status.Code}} */
    public String grpcStatus() {
        return grpcStatus;
    }

    /** {@return the name of the corresponding exception in the Kinesis protocol} */
    public String kinesisException() {
        return kinesisException;
    }

    /** {@return whether and how the request should be retried} */
    public Retry retry() {
        return retry;
    }

    /** {@return who caused the error} */
    public Blame blame() {
        return blame;
    }

    /**
     * {@return whether this code means that the replica is not the leader of its group} The replica may or may not know
     * the leader. The request had no effect.
     */
    public boolean deniesLeadership() {
        return this == NOT_LEADER || this == NO_LEADER;
    }
}
