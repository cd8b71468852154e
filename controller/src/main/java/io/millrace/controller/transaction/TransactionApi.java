package io.millrace.controller.transaction;

import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import io.millrace.common.clock.ClusterTime;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.controller.calls.AdminCalls;
import io.millrace.controller.coordination.job.GroupBackend;
import io.millrace.controller.kafkagroup.KafkaGroupApi;
import io.millrace.controller.kafkagroup.KafkaGroupRequests;
import io.millrace.controller.kafkagroup.KafkaGroupStarts;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.controller.kafkagroup.state.GroupException;
import io.millrace.controller.position.GrpcShardMeter;
import io.millrace.controller.transaction.state.TransactionRejections;
import io.millrace.controller.transaction.state.TransactionResult;
import io.millrace.controller.transaction.state.TransactionScopes;
import io.millrace.controller.transaction.state.Transactions;
import io.millrace.proto.api.v1.AbortTransactionRequest;
import io.millrace.proto.api.v1.AddPartitionsToTransactionRequest;
import io.millrace.proto.api.v1.CommitOffsetsInTransactionRequest;
import io.millrace.proto.api.v1.DescribeTransactionRequest;
import io.millrace.proto.api.v1.RequestOrder;
import io.millrace.proto.api.v1.TransactionDescription;
import io.millrace.proto.api.v1.TransactionError;
import io.millrace.proto.api.v1.TransactionResponse;
import io.millrace.proto.api.v1.TransactionServiceGrpc;
import io.millrace.proto.api.v1.TransactionalProducer;
import io.millrace.proto.storage.v1.TransactionAbort;
import io.millrace.proto.storage.v1.TransactionCommand;
import io.millrace.proto.storage.v1.TransactionOffsetCommit;
import io.millrace.proto.storage.v1.TransactionState;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** TransactionService on a controller. The leader responds, and the others forward calls to it. Handlers do not block. */
public final class TransactionApi implements BindableService {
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
    public ServerServiceDefinition bindService() {
        return calls.bind(TransactionServiceGrpc.getServiceDescriptor())
                .later(
                        TransactionServiceGrpc.getInitTransactionsMethod(),
                        rejecting(request -> submit(TransactionRequests.init(request, maxTimeout))))
                .later(TransactionServiceGrpc.getAddPartitionsToTransactionMethod(), rejecting(this::add))
                .later(
                        TransactionServiceGrpc.getAddOffsetsToTransactionMethod(),
                        rejecting(request -> submit(request.getProducer(), TransactionRequests.add(request))))
                .later(TransactionServiceGrpc.getCommitOffsetsInTransactionMethod(), rejecting(this::commitOffsets))
                .later(
                        TransactionServiceGrpc.getEndTransactionMethod(),
                        rejecting(request -> submit(request.getProducer(), TransactionRequests.end(request))))
                .readLater(
                        TransactionServiceGrpc.getListTransactionsMethod(),
                        request ->
                                view().thenApply(all -> TransactionDescriptions.list(all, request, time.wallMillis())))
                .readLater(TransactionServiceGrpc.getDescribeTransactionMethod(), this::describeTransaction)
                .readLater(TransactionServiceGrpc.getAbortTransactionMethod(), this::abort)
                .build();
    }

    private CompletableFuture<TransactionResponse> add(AddPartitionsToTransactionRequest request) {
        List<Optional<Integer>> groups = TransactionRequests.groups(request, backend.image());
        TransactionCommand command = TransactionRequests.add(
                request, groups.stream().flatMap(Optional::stream).toList());
        if (groups.contains(Optional.<Integer>empty())) {
            TransactionResponse.Builder response = TransactionResponse.newBuilder();
            groups.forEach(group -> response.addResults(
                    (group.isPresent() ? GroupError.OPERATION_NOT_ATTEMPTED : GroupError.UNKNOWN_TOPIC_OR_PARTITION)
                            .name()));
            return CompletableFuture.completedFuture(response.build());
        }
        return submit(request.getProducer(), command)
                .thenApply(added -> added.toBuilder()
                        .addAllResults(Collections.nCopies(groups.size(), GroupError.NONE.name()))
                        .build());
    }

    /** The check and the submission are one step of the coordinator, so no later transaction can begin in between. */
    private CompletableFuture<TransactionResponse> commitOffsets(CommitOffsetsInTransactionRequest request) {
        TransactionCommand command = TransactionRequests.offsets(request, backend.image());
        KafkaGroupStarts starts = new KafkaGroupStarts(backend);
        requireComparable(request.getProducer().getOrder(), command);
        return backend.askTransactions(coordinator -> backend.state()
                .transactions()
                .find(command.getTransactionalId())
                .filter(state -> request.hasConfirmedAbort() && !request.getMayBegin())
                .flatMap(state -> unconfirmed(state, command, request.getConfirmedAbort()))
                .map(CompletableFuture::completedFuture)
                .orElseGet(() -> coordinator.submit(withStarts(command, starts)).thenApply(TransactionApi::response)));
    }

    private static TransactionCommand withStarts(TransactionCommand command, KafkaGroupStarts starts) {
        TransactionOffsetCommit offsets = command.getOffsets();
        return command.toBuilder()
                .setOffsets(offsets.toBuilder()
                        .setCommit(starts.addTo(offsets.getGroup(), offsets.getCommit(), Optional.empty())))
                .build();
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

    private CompletableFuture<TransactionDescription> describeTransaction(DescribeTransactionRequest request) {
        return view().thenApply(all -> describe(all.find(request.getTransactionalId())
                        .orElseThrow(() -> notFound(request.getTransactionalId()))))
                .thenCompose(found ->
                        request.getWithPartitions() ? withPartitions(found) : CompletableFuture.completedFuture(found));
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

    private CompletableFuture<TransactionDescription> abort(AbortTransactionRequest request) {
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
        return backend.ask(() -> backend.transactions().view());
    }

    /**
     * A connection from before a jump back can have a later time than one from after it. It therefore cannot succeed another
     * connection, unless that one is still ahead of the time. A producer that is alive connects again.
     */
    private void requireComparable(RequestOrder order, TransactionCommand command) {
        ClusterTime now = time.clusterTime();
        if (!command.hasPosition() || !order.hasTimeEra() || !now.isKnown() || order.getTimeEra() == now.era()) {
            return;
        }
        backend.state().transactions().find(command.getTransactionalId()).ifPresent(state -> {
            long last = (command.hasOffsets() ? state.getOffsetsPosition() : state.getPosition()).getConnectionMicros();
            if (last > 0 && last < order.getConnectionMicros() && last / 1000 <= now.millis()) {
                throw TransactionRejections.overtaken(state);
            }
        });
    }

    private CompletableFuture<TransactionResponse> submit(TransactionalProducer producer, TransactionCommand command) {
        requireComparable(producer.getOrder(), command);
        return submit(command);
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

    /** Returns a producer's handler that turns a rejection by the protocol into a response. */
    private static <Q> Function<Q, CompletableFuture<TransactionResponse>> rejecting(
            Function<Q, CompletableFuture<TransactionResponse>> handler) {
        return request -> KafkaGroupApi.attempt(() -> handler.apply(request))
                .exceptionallyCompose(failure -> GrpcErrors.unwrap(failure) instanceof GroupException rejection
                        ? CompletableFuture.completedFuture(rejected(rejection))
                        : CompletableFuture.failedFuture(failure));
    }

    private static TransactionResponse rejected(GroupException rejection) {
        return TransactionResponse.newBuilder()
                .setError(TransactionError.newBuilder()
                        .setCode(rejection.error().name())
                        .setMessage(String.valueOf(rejection.getMessage())))
                .build();
    }
}
