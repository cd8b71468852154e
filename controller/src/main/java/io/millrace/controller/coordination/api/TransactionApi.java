package io.millrace.controller.coordination.api;

import io.grpc.MethodDescriptor;
import io.grpc.stub.StreamObserver;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.controller.calls.AdminCalls;
import io.millrace.controller.coordination.kafkastate.GroupError;
import io.millrace.controller.coordination.kafkastate.GroupException;
import io.millrace.controller.coordination.transactionstate.TransactionRejections;
import io.millrace.controller.coordination.transactionstate.TransactionResult;
import io.millrace.controller.coordination.transactionstate.TransactionScopes;
import io.millrace.controller.coordination.transactionstate.Transactions;
import io.millrace.proto.api.v1.AbortTransactionRequest;
import io.millrace.proto.api.v1.AddOffsetsToTransactionRequest;
import io.millrace.proto.api.v1.AddPartitionsToTransactionRequest;
import io.millrace.proto.api.v1.CommitOffsetsInTransactionRequest;
import io.millrace.proto.api.v1.DescribeTransactionRequest;
import io.millrace.proto.api.v1.EndTransactionRequest;
import io.millrace.proto.api.v1.InitTransactionsRequest;
import io.millrace.proto.api.v1.ListTransactionsRequest;
import io.millrace.proto.api.v1.ListTransactionsResponse;
import io.millrace.proto.api.v1.TransactionDescription;
import io.millrace.proto.api.v1.TransactionError;
import io.millrace.proto.api.v1.TransactionResponse;
import io.millrace.proto.api.v1.TransactionServiceGrpc;
import io.millrace.proto.storage.v1.TransactionAbort;
import io.millrace.proto.storage.v1.TransactionCommand;
import io.millrace.proto.storage.v1.TransactionState;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** TransactionService on a controller. The leader responds, and the others forward calls to it. Handlers do not block. */
public final class TransactionApi extends TransactionServiceGrpc.TransactionServiceImplBase {
    private final GroupBackend backend;
    private final AdminCalls calls;
    private final GrpcShardMeter nodes;
    private final TimeSource time;
    private final Duration maxTimeout;

    /** @param maxTimeout the longest timeout that a producer may ask for */
    public TransactionApi(
            GroupBackend backend, AdminCalls calls, GrpcShardMeter nodes, TimeSource time, Duration maxTimeout) {
        this.backend = backend;
        this.calls = calls;
        this.nodes = nodes;
        this.time = time;
        this.maxTimeout = maxTimeout;
    }

    @Override
    public void initTransactions(InitTransactionsRequest request, StreamObserver<TransactionResponse> caller) {
        respond(
                TransactionServiceGrpc.getInitTransactionsMethod(),
                request,
                caller,
                () -> submit(TransactionRequests.init(request, maxTimeout)));
    }

    @Override
    public void addPartitionsToTransaction(
            AddPartitionsToTransactionRequest request, StreamObserver<TransactionResponse> caller) {
        respond(TransactionServiceGrpc.getAddPartitionsToTransactionMethod(), request, caller, () -> add(request));
    }

    private CompletableFuture<TransactionResponse> add(AddPartitionsToTransactionRequest request) {
        List<Optional<Integer>> groups = TransactionRequests.groups(request, backend.image());
        TransactionCommand command = TransactionRequests.add(
                request, groups.stream().flatMap(Optional::stream).toList(), backend.image());
        if (groups.contains(Optional.<Integer>empty())) {
            TransactionResponse.Builder response = TransactionResponse.newBuilder();
            groups.forEach(group -> response.addResults(
                    (group.isPresent() ? GroupError.OPERATION_NOT_ATTEMPTED : GroupError.UNKNOWN_TOPIC_OR_PARTITION)
                            .name()));
            return CompletableFuture.completedFuture(response.build());
        }
        return submit(command)
                .thenApply(added -> added.toBuilder()
                        .addAllResults(Collections.nCopies(groups.size(), GroupError.NONE.name()))
                        .build());
    }

    @Override
    public void addOffsetsToTransaction(
            AddOffsetsToTransactionRequest request, StreamObserver<TransactionResponse> caller) {
        respond(
                TransactionServiceGrpc.getAddOffsetsToTransactionMethod(),
                request,
                caller,
                () -> submit(TransactionRequests.add(request, backend.image())));
    }

    @Override
    public void commitOffsetsInTransaction(
            CommitOffsetsInTransactionRequest request, StreamObserver<TransactionResponse> caller) {
        respond(
                TransactionServiceGrpc.getCommitOffsetsInTransactionMethod(),
                request,
                caller,
                () -> commitOffsets(request));
    }

    /** The check and the submission are one step of the coordinator, so no later transaction can begin in between. */
    private CompletableFuture<TransactionResponse> commitOffsets(CommitOffsetsInTransactionRequest request) {
        TransactionCommand command = TransactionRequests.offsets(request, backend.image());
        return backend.askTransactions(coordinator -> backend.state()
                .transactions()
                .find(command.getTransactionalId())
                .filter(state -> request.hasConfirmedAbort() && !request.getMayBegin())
                .flatMap(state -> unconfirmed(state, command, request.getConfirmedAbort()))
                .map(CompletableFuture::completedFuture)
                .orElseGet(() -> coordinator.submit(command).thenApply(TransactionApi::response)));
    }

    private static Optional<TransactionResponse> unconfirmed(
            TransactionState state, TransactionCommand command, long confirmed) {
        long abort = TransactionScopes.unconfirmedAbort(state, command.getPosition());
        return abort <= confirmed
                ? Optional.empty()
                : Optional.of(rejected(TransactionRejections.unconfirmed(state)).toBuilder()
                        .setUnconfirmedAbort(abort)
                        .build());
    }

    @Override
    public void endTransaction(EndTransactionRequest request, StreamObserver<TransactionResponse> caller) {
        respond(
                TransactionServiceGrpc.getEndTransactionMethod(),
                request,
                caller,
                () -> submit(TransactionRequests.end(request)));
    }

    @Override
    public void listTransactions(ListTransactionsRequest request, StreamObserver<ListTransactionsResponse> caller) {
        calls.readLater(
                TransactionServiceGrpc.getListTransactionsMethod(),
                request,
                caller,
                it -> view().thenApply(all -> TransactionDescriptions.list(all, it, time.wallMillis())));
    }

    @Override
    public void describeTransaction(DescribeTransactionRequest request, StreamObserver<TransactionDescription> caller) {
        calls.readLater(
                TransactionServiceGrpc.getDescribeTransactionMethod(),
                request,
                caller,
                it -> view().thenApply(all -> describe(
                                all.find(it.getTransactionalId()).orElseThrow(() -> notFound(it.getTransactionalId()))))
                        .thenCompose(found -> it.getWithPartitions()
                                ? withPartitions(found)
                                : CompletableFuture.completedFuture(found)));
    }

    /** The coordinator knows only the replica groups of a transaction. */
    private CompletableFuture<TransactionDescription> withPartitions(TransactionDescription found) {
        Set<Long> shards = ConcurrentHashMap.newKeySet();
        return CompletableFuture.allOf(found.getReplicaGroupsList().stream()
                        .map(group -> nodes.shardsOfTransaction(group, found.getNumber())
                                .thenAccept(shards::addAll))
                        .toArray(CompletableFuture<?>[]::new))
                .thenApply(all -> shards.isEmpty()
                        ? found
                        : found.toBuilder()
                                .addAllPartitions(TransactionDescriptions.partitions(shards, backend.image()))
                                .build());
    }

    @Override
    public void abortTransaction(AbortTransactionRequest request, StreamObserver<TransactionDescription> caller) {
        calls.readLater(TransactionServiceGrpc.getAbortTransactionMethod(), request, caller, this::abort);
    }

    private CompletableFuture<TransactionDescription> abort(AbortTransactionRequest request) {
        requireLevel(backend);
        String id = request.getTransactionalId();
        if (backend.state().transactions().find(id).isEmpty()) {
            throw notFound(id);
        }
        TransactionCommand command = TransactionCommand.newBuilder()
                .setTransactionalId(id)
                .setAbort(TransactionAbort.newBuilder().setNumber(request.getNumber()))
                .build();
        return KafkaGroupApi.withMillraceErrors(() -> backend.askTransactions(it -> it.submit(command)))
                .thenApply(result -> describe(Transactions.completed(result.state())));
    }

    private TransactionDescription describe(TransactionState state) {
        return TransactionDescriptions.describe(state, time.wallMillis());
    }

    private static MillraceException notFound(String id) {
        return new MillraceException(
                ErrorCode.RESOURCE_NOT_FOUND,
                "The transactional ID '" + KafkaGroupRequests.printable(id) + "' does not exist.");
    }

    private CompletableFuture<Transactions> view() {
        requireLevel(backend);
        return backend.ask(() -> backend.transactions().view());
    }

    static void requireLevel(GroupBackend backend) {
        backend.image().cluster().require(FeatureLevels.TRANSACTIONS, "Transactions");
    }

    private CompletableFuture<TransactionResponse> submit(TransactionCommand command) {
        return backend.askTransactions(coordinator -> coordinator.submit(command))
                .thenApply(TransactionApi::response);
    }

    private static TransactionResponse response(TransactionResult result) {
        return TransactionResponse.newBuilder()
                .setProducerId(result.state().getProducerId())
                .setEpoch(result.state().getEpoch())
                .addAllResults(result.command().offsets().stream()
                        .map(GroupError::name)
                        .toList())
                .build();
    }

    /** Runs a producer's request, and turns a rejection by the protocol into a response. */
    private <Q> void respond(
            MethodDescriptor<Q, TransactionResponse> method,
            Q request,
            StreamObserver<TransactionResponse> caller,
            Supplier<CompletableFuture<TransactionResponse>> work) {
        calls.later(method, request, caller, it -> {
            requireLevel(backend);
            return KafkaGroupApi.attempt(work)
                    .exceptionallyCompose(failure -> GrpcErrors.unwrap(failure) instanceof GroupException rejection
                            ? CompletableFuture.completedFuture(rejected(rejection))
                            : CompletableFuture.failedFuture(failure));
        });
    }

    private static TransactionResponse rejected(GroupException rejection) {
        return TransactionResponse.newBuilder()
                .setError(TransactionError.newBuilder()
                        .setCode(rejection.error().name())
                        .setMessage(String.valueOf(rejection.getMessage())))
                .build();
    }
}
