package io.millrace.node.partition;

import io.millrace.common.batch.InvalidBatchException;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.proto.api.v1.InvalidRecord;
import io.millrace.proto.api.v1.PartitionError;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The failure of one partition of a request, which does not affect the others. */
public final class PartitionException extends RuntimeException {
    private static final long serialVersionUID = 1;
    private static final Logger LOG = LoggerFactory.getLogger(PartitionException.class);

    private final PartitionError error;
    private final transient List<InvalidRecord> invalidRecords;

    public PartitionException(PartitionError error, String message) {
        this(error, message, List.of());
    }

    /** @param invalidRecords the records because of which a batch is rejected */
    PartitionException(PartitionError error, String message, List<InvalidRecord> invalidRecords) {
        super(message, null, false, false);
        this.invalidRecords = List.copyOf(invalidRecords);
        this.error = error;
    }

    /** Returns the error after which a client asks for the leader again and repeats its request. */
    public static PartitionException retry(String message) {
        return new PartitionException(PartitionError.PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER, message);
    }

    public static PartitionException of(Throwable failure) {
        Throwable cause = GrpcErrors.unwrap(failure);
        if (cause instanceof PartitionException known) {
            return known;
        }
        if (cause instanceof InvalidBatchException invalid) {
            return new PartitionException(errorOf(invalid.reason()), String.valueOf(invalid.getMessage()));
        }
        if (cause instanceof MillraceException refusal) {
            return of(refusal.code(), String.valueOf(refusal.getMessage()));
        }
        LOG.error("A request for a partition failed", cause);
        return of(ErrorCode.INTERNAL, "internal error: " + cause);
    }

    static PartitionException of(ErrorCode code, String message) {
        PartitionError error = switch (code) {
            case OUT_OF_ORDER_SEQUENCE -> PartitionError.PARTITION_ERROR_OUT_OF_ORDER_SEQUENCE_NUMBER;
            case PRODUCER_FENCED -> PartitionError.PARTITION_ERROR_INVALID_PRODUCER_EPOCH;
            case INVALID_TRANSACTION_STATE -> PartitionError.PARTITION_ERROR_INVALID_TXN_STATE;
            case UNKNOWN_TRANSACTIONAL_ID -> PartitionError.PARTITION_ERROR_INVALID_PRODUCER_ID_MAPPING;
            case CONCURRENT_TRANSACTIONS -> PartitionError.PARTITION_ERROR_NOT_ENOUGH_REPLICAS;
            case STORAGE_FULL,
                    CORRUPT,
                    KEY_NOT_FOUND,
                    KEY_ACCESS_DENIED,
                    KEY_DISABLED,
                    KEY_INVALID,
                    KEY_SERVICE_UNAVAILABLE,
                    KEY_THROTTLED -> PartitionError.PARTITION_ERROR_KAFKA_STORAGE_ERROR;
            case VALIDATION, INVALID_ARGUMENT, UNSUPPORTED -> PartitionError.PARTITION_ERROR_INVALID_REQUEST;
            case NOT_LEADER, NO_LEADER, SHARD_CLOSED, RESOURCE_NOT_FOUND, UNAVAILABLE, OVERLOADED ->
                PartitionError.PARTITION_ERROR_NOT_LEADER_OR_FOLLOWER;
            // Only this error tells a producer that its batch may have been stored.
            default -> PartitionError.PARTITION_ERROR_REQUEST_TIMED_OUT;
        };
        return new PartitionException(error, message);
    }

    private static PartitionError errorOf(InvalidBatchException.Reason reason) {
        return switch (reason) {
            case CORRUPT -> PartitionError.PARTITION_ERROR_CORRUPT_MESSAGE;
            case INVALID -> PartitionError.PARTITION_ERROR_INVALID_RECORD;
            case TOO_LARGE -> PartitionError.PARTITION_ERROR_MESSAGE_TOO_LARGE;
            case UNSUPPORTED_COMPRESSION -> PartitionError.PARTITION_ERROR_UNSUPPORTED_COMPRESSION_TYPE;
        };
    }

    public PartitionError error() {
        return error;
    }

    List<InvalidRecord> invalidRecords() {
        return invalidRecords;
    }

    public String text() {
        return String.valueOf(getMessage());
    }

    /** Returns whether clients take the error as final, although newer metadata could remove its cause. */
    boolean dependsOnMetadata() {
        return error == PartitionError.PARTITION_ERROR_UNKNOWN_TOPIC_OR_PARTITION
                || error == PartitionError.PARTITION_ERROR_OFFSET_OUT_OF_RANGE
                || error == PartitionError.PARTITION_ERROR_POLICY_VIOLATION;
    }
}
