package io.millrace.kafka.transaction;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.kafka.api.ControllerCalls;
import io.millrace.kafka.api.NamePatterns;
import io.millrace.kafka.api.RequestContext;
import io.millrace.kafka.group.CoordinatorLookup;
import io.millrace.proto.api.v1.DescribeTopicsRequest;
import io.millrace.proto.api.v1.DescribeTransactionRequest;
import io.millrace.proto.api.v1.ListTransactionsRequest;
import io.millrace.proto.api.v1.TopicServiceGrpc;
import io.millrace.proto.api.v1.TransactionDescription;
import io.millrace.proto.api.v1.TransactionServiceGrpc;
import io.millrace.proto.api.v1.WrittenPartitions;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Serves ListTransactions and DescribeTransactions. */
final class TransactionDescriptions {

    /** Kafka's states. No transactional ID is ever in one of the last two. */
    private static final Set<String> STATES = Set.of(
            "Empty",
            "Ongoing",
            "PrepareCommit",
            "PrepareAbort",
            "CompleteCommit",
            "CompleteAbort",
            "PrepareEpochFence",
            "Dead");

    private TransactionDescriptions() {}

    /**
     * Clients ask every broker and join the lists, so only the coordinator lists transactional IDs. A caller who may not list all
     * of them gets those that it may describe.
     */
    static CompletableFuture<ListTransactionsResponseData> list(
            RequestContext context, ListTransactionsRequestData request) {
        ListTransactionsRequest.Builder query = ListTransactionsRequest.newBuilder()
                .addAllStates(
                        request.stateFilters().stream().filter(STATES::contains).toList())
                .addAllProducerIds(request.producerIdFilters());
        if (request.durationFilter() >= 0) {
            query.setMinDurationMillis(request.durationFilter());
        }
        boolean all = context.authorize(TransactionServiceGrpc.getListTransactionsMethod(), query.build());
        Predicate<String> visible = id -> all
                || context.allows(
                        TransactionServiceGrpc.getDescribeTransactionMethod(),
                        DescribeTransactionRequest.newBuilder()
                                .setTransactionalId(id)
                                .build());
        ListTransactionsResponseData data = new ListTransactionsResponseData()
                .setUnknownStateFilters(request.stateFilters().stream()
                        .filter(state -> !STATES.contains(state))
                        .toList());
        if (query.getStatesCount() == 0 && !request.stateFilters().isEmpty()) {
            return CompletableFuture.completedFuture(data);
        }
        String pattern = Objects.requireNonNullElse(request.transactionalIdPattern(), "");
        return CoordinatorLookup.brokers(context)
                .thenCompose(brokers -> CoordinatorLookup.isCoordinator(context, brokers)
                        ? addPages(all ? context : context.asServer(), query, visible, pattern, data)
                        : CompletableFuture.completedFuture(data))
                .exceptionally(failure -> new ListTransactionsResponseData()
                        .setErrorCode(listError(failure).code()));
    }

    /** The admin client repeats a listing only after COORDINATOR_LOAD_IN_PROGRESS. */
    private static Errors listError(Throwable failure) {
        Errors error = CoordinatorCalls.errorOf(failure, Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
        return error == Errors.COORDINATOR_NOT_AVAILABLE ? Errors.COORDINATOR_LOAD_IN_PROGRESS : error;
    }

    private static CompletableFuture<ListTransactionsResponseData> addPages(
            RequestContext context,
            ListTransactionsRequest.Builder query,
            Predicate<String> visible,
            String pattern,
            ListTransactionsResponseData data) {
        return ControllerCalls.retrying(context, TransactionServiceGrpc.getListTransactionsMethod(), query.build())
                .thenCompose(page -> {
                    List<String> ids = page.getTransactionsList().stream()
                            .map(TransactionDescription::getTransactionalId)
                            .toList();
                    Set<String> matching = new HashSet<>(matching(
                            context, pattern, ids.stream().filter(visible).toList()));
                    page.getTransactionsList().stream()
                            .filter(found -> matching.contains(found.getTransactionalId()))
                            .forEach(found -> data.transactionStates()
                                    .add(new ListTransactionsResponseData.TransactionState()
                                            .setTransactionalId(found.getTransactionalId())
                                            .setProducerId(found.getProducerId())
                                            .setTransactionState(found.getState())));
                    return page.getMore()
                            ? addPages(
                                    context,
                                    query.setAfterTransactionalId(ids.get(ids.size() - 1)),
                                    visible,
                                    pattern,
                                    data)
                            : CompletableFuture.completedFuture(data);
                });
    }

    private static List<String> matching(RequestContext context, String pattern, List<String> ids) {
        try {
            return pattern.isEmpty()
                    ? ids
                    : NamePatterns.select(
                            pattern, ids, context.backend().environment().time()::monotonicNanos);
        } catch (IllegalArgumentException e) {
            throw Errors.INVALID_REGULAR_EXPRESSION.exception("The pattern is not valid: " + e.getMessage() + ".");
        }
    }

    static CompletableFuture<DescribeTransactionsResponseData> describe(
            RequestContext context, DescribeTransactionsRequestData request) {
        return ControllerCalls.forEach(
                        request.transactionalIds().stream().distinct().toList(),
                        id -> describe(context, id).thenApply(state -> state.setTransactionalId(id)))
                .thenApply(states -> new DescribeTransactionsResponseData().setTransactionStates(states));
    }

    private static CompletableFuture<DescribeTransactionsResponseData.TransactionState> describe(
            RequestContext context, String id) {
        var state = new DescribeTransactionsResponseData.TransactionState();
        if (id.isEmpty()) {
            return CompletableFuture.completedFuture(state.setErrorCode(Errors.INVALID_REQUEST.code()));
        }
        DescribeTransactionRequest query = DescribeTransactionRequest.newBuilder()
                .setTransactionalId(id)
                .setWithPartitions(true)
                .build();
        return ControllerCalls.retrying(context, TransactionServiceGrpc.getDescribeTransactionMethod(), query)
                .thenApply(found -> state.setTransactionState(found.getState())
                        .setTopics(topics(context, found))
                        .setTransactionTimeoutMs(found.getTimeoutMillis())
                        .setTransactionStartTimeMs(found.getStartedMillis() == 0 ? -1 : found.getStartedMillis())
                        .setProducerId(found.getProducerId())
                        .setProducerEpoch((short) found.getEpoch()))
                .exceptionally(failure -> {
                    Errors error = GrpcErrors.fromStatus(failure).code() == ErrorCode.RESOURCE_NOT_FOUND
                            ? Errors.TRANSACTIONAL_ID_NOT_FOUND
                            : listError(failure);
                    return state.setErrorCode(error.code());
                });
    }

    /** As in Kafka, topics that the caller may not describe are left out. */
    private static DescribeTransactionsResponseData.TopicDataCollection topics(
            RequestContext context, TransactionDescription found) {
        var topics = new DescribeTransactionsResponseData.TopicDataCollection();
        for (WrittenPartitions written : found.getPartitionsList()) {
            context.backend()
                    .image()
                    .get()
                    .visibleStream(written.getStreamUid())
                    .map(StreamInfo::name)
                    .filter(name -> context.allows(
                            TopicServiceGrpc.getDescribeTopicsMethod(),
                            DescribeTopicsRequest.newBuilder().addNames(name).build()))
                    .ifPresent(name -> topics.add(new DescribeTransactionsResponseData.TopicData()
                            .setTopic(name)
                            .setPartitions(written.getNumbersList())));
        }
        return topics;
    }
}
