package io.millrace.controller.transaction;

import io.millrace.common.grpc.GrpcErrors;
import io.millrace.controller.coordination.job.GroupBackend;
import io.millrace.controller.kafkagroup.state.GroupException;
import io.millrace.controller.transaction.state.TransactionRejections;
import io.millrace.controller.transaction.state.TransactionScopes;
import io.millrace.proto.internal.v1.JoinTransactionRequest;
import io.millrace.proto.internal.v1.JoinTransactionResponse;
import io.millrace.proto.internal.v1.ReportTransactionsRequest;
import io.millrace.proto.internal.v1.ReportTransactionsResponse;
import io.millrace.proto.storage.v1.TransactionAddition;
import io.millrace.proto.storage.v1.TransactionCommand;
import io.millrace.proto.storage.v1.TransactionState;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;

/** Serves the calls that the leaders of replica groups make to the transaction coordinator. Thread-safe. */
public final class NodeTransactionCalls {
    private final GroupBackend backend;

    public NodeTransactionCalls(GroupBackend backend) {
        this.backend = backend;
    }

    /** Returns the number of a producer's open transaction, whose outcome the replica group is then going to get. */
    public CompletableFuture<JoinTransactionResponse> join(JoinTransactionRequest request) {
        TransactionCommand command = TransactionCommand.newBuilder()
                .setTransactionalId(request.getTransactionalId())
                .setProducerId(request.getProducerId())
                .setEpoch(request.getEpoch())
                .setAdd(TransactionAddition.newBuilder()
                        .addReplicaGroups(request.getGroup())
                        .setVerifyOnly(!request.getMayAdd()))
                .build();
        return backend.askTransactions(coordinator -> coordinator.submit(command))
                .thenApply(result -> response(request, result.state()))
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        GrpcErrors.unwrap(failure) instanceof GroupException rejection
                                ? TransactionRejections.asError(rejection)
                                : failure));
    }

    private static JoinTransactionResponse response(JoinTransactionRequest request, TransactionState open) {
        JoinTransactionResponse.Builder response =
                JoinTransactionResponse.newBuilder().setNumber(open.getNumber());
        BiPredicate<String, Integer> allowed = TransactionScopes.allowedPartitions(open);
        for (int i = 0; i < request.getPartitionsCount(); i++) {
            if (!allowed.test(
                    request.getPartitions(i).getTopic(),
                    request.getPartitions(i).getPartition())) {
                response.addNotAdded(i);
            }
        }
        if (request.hasPosition()) {
            response.setUnconfirmedAbort(TransactionScopes.unconfirmedAbort(open, request.getPosition()));
        }
        return response.build();
    }

    /** Aborts those of the reported transactions that would otherwise stay open. */
    public CompletableFuture<ReportTransactionsResponse> report(ReportTransactionsRequest request) {
        List<Long> numbers = request.getTransactionsList().stream()
                .map(transaction -> transaction.getNumber())
                .toList();
        return backend.askTransactions(coordinator -> coordinator.reported(request.getGroup(), numbers))
                .thenApply(done -> ReportTransactionsResponse.getDefaultInstance());
    }
}
