package io.millrace.controller.transaction.state;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.controller.kafkagroup.state.GroupException;
import io.millrace.proto.storage.v1.TransactionCommand;
import io.millrace.proto.storage.v1.TransactionOutcome;
import io.millrace.proto.storage.v1.TransactionState;

/** The rejections of transaction requests, with their messages. */
public final class TransactionRejections {
    private TransactionRejections() {}

    public static GroupException unknown(String id) {
        return GroupError.INVALID_PRODUCER_ID_MAPPING.because(
                "The transactional ID '" + id + "' does not exist or has expired. Initialize the producer again.");
    }

    public static GroupException otherProducer(TransactionState state, TransactionCommand command) {
        return GroupError.INVALID_PRODUCER_ID_MAPPING.because(subject(state) + " has the producer ID "
                + state.getProducerId() + ", not " + command.getProducerId() + ". Initialize the producer again.");
    }

    public static GroupException fenced(TransactionState state, TransactionCommand command) {
        String cause;
        if (state.getEpoch() == TransactionLimits.RESTORED_EPOCH) {
            cause = "the cluster was restored from a backup. Start a new producer.";
        } else if (state.getOutcome() == TransactionOutcome.TRANSACTION_TIMED_OUT) {
            cause = "its transaction was open for more than " + state.getTimeoutMillis()
                    + " ms and was aborted. Commit sooner, or raise transaction.timeout.ms.";
        } else if (state.getOutcome() == TransactionOutcome.TRANSACTION_ABORTED_BY_OPERATOR) {
            cause = "an operator has aborted its transaction. Start a new producer.";
        } else {
            cause = "it has the epoch " + state.getEpoch() + " now. Give each producer its own transactional ID.";
        }
        return GroupError.PRODUCER_FENCED.because(
                subject(state) + " no longer accepts the epoch " + command.getEpoch() + ", because " + cause);
    }

    public static GroupException notOpen(TransactionState state) {
        String last = switch (state.getOutcome()) {
            case TRANSACTION_REPLACED -> "";
            case TRANSACTION_COMMITTED -> " Its last one was committed.";
            default -> " Its last one was aborted.";
        };
        return GroupError.INVALID_TXN_STATE.because(subject(state) + " has no open transaction." + last);
    }

    public static GroupException notAdded(TransactionState state) {
        return GroupError.INVALID_TXN_STATE.because(
                subject(state) + " has not added the partition to its transaction. Add it before writing to it.");
    }

    public static GroupException groupNotAdded(TransactionState state) {
        return GroupError.INVALID_TXN_STATE.because(
                subject(state) + " has not added the group to its transaction. Add it before committing its offsets.");
    }

    public static GroupException unconfirmed(TransactionState state) {
        return GroupError.CONCURRENT_TRANSACTIONS.because(
                subject(state) + " has aborted a transaction, to which this request may belong. Send it again.");
    }

    public static GroupException otherNumber(TransactionState state, long number) {
        return GroupError.INVALID_TXN_STATE.because(
                subject(state) + " has the open transaction " + state.getNumber() + ", not " + number + ".");
    }

    public static GroupException ending(TransactionState state) {
        return GroupError.CONCURRENT_TRANSACTIONS.because(
                subject(state) + " has a transaction that has not ended in all replica groups yet. Try again.");
    }

    public static GroupException overtaken(TransactionState state) {
        return GroupError.STALE_CONNECTION.because(
                subject(state) + " was used by a later request or connection. Connect again.");
    }

    public static GroupException timeWentBack(TransactionState state) {
        return GroupError.PRODUCER_FENCED.because(subject(state) + " no longer accepts the epoch " + state.getEpoch()
                + ", because the cluster's time has gone back. Initialize the producer again.");
    }

    /** Returns the error for a caller that does not speak Kafka's protocol. */
    public static MillraceException asError(GroupException rejection) {
        ErrorCode code = switch (rejection.error()) {
            case PRODUCER_FENCED -> ErrorCode.PRODUCER_FENCED;
            case INVALID_PRODUCER_ID_MAPPING -> ErrorCode.UNKNOWN_TRANSACTIONAL_ID;
            case INVALID_TXN_STATE -> ErrorCode.INVALID_TRANSACTION_STATE;
            case CONCURRENT_TRANSACTIONS -> ErrorCode.CONCURRENT_TRANSACTIONS;
            case COORDINATOR_NOT_AVAILABLE -> ErrorCode.UNAVAILABLE;
            default -> ErrorCode.INVALID_ARGUMENT;
        };
        return new MillraceException(code, String.valueOf(rejection.getMessage()));
    }

    private static String subject(TransactionState state) {
        return "The transactional ID '" + state.getTransactionalId() + "'";
    }
}
