package io.millrace.controller.group;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.controller.coordination.job.GroupBackend;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.controller.kafkagroup.state.GroupException;
import io.millrace.controller.transaction.state.TransactionLimits;
import io.millrace.proto.api.v1.BeginOutputRequest;
import io.millrace.proto.api.v1.CommitOutputRequest;
import io.millrace.proto.api.v1.LeaseToken;
import io.millrace.proto.api.v1.OutputProducer;
import io.millrace.proto.storage.v1.TransactionCommand;
import io.millrace.proto.storage.v1.TransactionLease;
import java.util.concurrent.CompletableFuture;

/** Turns the commits of a consumer group's workers into transactions that their leases fence (ADR 0096). */
record GroupOutputs(GroupBackend backend) {

    /** Twice the time for which the SDK tries to write a record. */
    private static final int TIMEOUT_MILLIS = 60_000;

    CompletableFuture<OutputProducer> begin(BeginOutputRequest request) {
        return submit(command(request.getGroupName(), request.getLease())
                .setProducerId(-1)
                .setInit(TIMEOUT_MILLIS)
                .build());
    }

    CompletableFuture<OutputProducer> commit(CommitOutputRequest request) {
        if (!request.getPosition().hasRecord()) {
            throw new MillraceException(ErrorCode.VALIDATION, "The position of a commit must be a record.");
        }
        TransactionCommand.Builder command = command(request.getGroupName(), request.getLease())
                .setProducerId(request.getProducerId())
                .setEpoch(request.getEpoch());
        command.getEndBuilder().setCommit(true).setNextEpoch(true);
        command.getLeaseBuilder()
                .setCheckpoint(GroupRequests.position(request.getPosition()).toByteString());
        return submit(command.build());
    }

    private static TransactionCommand.Builder command(String group, LeaseToken lease) {
        return TransactionCommand.newBuilder()
                .setTransactionalId(TransactionLimits.GROUP_ID_PREFIX + GroupRequests.groupName(group) + "/"
                        + Long.toUnsignedString(lease.getShardUid()))
                .setLease(TransactionLease.newBuilder()
                        .setGroup(group)
                        .setShardUid(lease.getShardUid())
                        .setEpoch(lease.getEpoch()));
    }

    private CompletableFuture<OutputProducer> submit(TransactionCommand command) {
        return backend.askTransactions(coordinator -> coordinator.submit(command))
                .thenApply(result -> OutputProducer.newBuilder()
                        .setTransactionalId(command.getTransactionalId())
                        .setProducerId(result.state().getProducerId())
                        .setEpoch(result.state().getEpoch())
                        .build())
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(translate(GrpcErrors.unwrap(failure))));
    }

    private static Throwable translate(Throwable failure) {
        if (failure instanceof GroupException rejection) {
            return new MillraceException(code(rejection.error()), String.valueOf(rejection.getMessage()));
        }
        // The leadership may have ended after the commit was decided. The SDK would repeat such a call unnoticed, take
        // a rejection of the repetition for definite, and write the output again.
        return failure instanceof MillraceException known && known.code().deniesLeadership()
                ? new MillraceException(ErrorCode.OUTCOME_UNKNOWN, String.valueOf(known.getMessage()), known)
                : failure;
    }

    private static ErrorCode code(GroupError error) {
        return switch (error) {
            case UNKNOWN_MEMBER_ID -> ErrorCode.LEASE_LOST;
            case INVALID_REQUEST -> ErrorCode.INVALID_ARGUMENT;
            case CONCURRENT_TRANSACTIONS, COORDINATOR_NOT_AVAILABLE -> ErrorCode.UNAVAILABLE;
            default -> ErrorCode.PRODUCER_FENCED;
        };
    }
}
