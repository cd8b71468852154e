package io.millrace.kafka.transaction;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.kafka.api.ControllerCalls;
import io.millrace.kafka.api.RequestContext;
import io.millrace.proto.api.v1.AbortTransactionRequest;
import io.millrace.proto.api.v1.ListTransactionsRequest;
import io.millrace.proto.api.v1.TransactionDescription;
import io.millrace.proto.api.v1.TransactionServiceGrpc;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * Serves WriteTxnMarkers, with which an operator aborts a transaction in one partition of Kafka. That would tear the
 * transaction, so the coordinator aborts all of it. A marker that commits is rejected.
 */
final class ForcedAborts {

    private static final int MAX_MARKERS = 100;

    private ForcedAborts() {}

    static CompletableFuture<WriteTxnMarkersResponseData> abort(
            RequestContext context, WriteTxnMarkersRequestData request) {
        if (request.markers().size() > MAX_MARKERS) {
            throw new InvalidRequestException("A request may abort at most " + MAX_MARKERS + " transactions.");
        }
        return ControllerCalls.forEach(
                        request.markers(), marker -> abort(context, marker).thenApply(error -> result(marker, error)))
                .thenApply(results -> new WriteTxnMarkersResponseData().setMarkers(results));
    }

    private static CompletableFuture<Errors> abort(
            RequestContext context, WriteTxnMarkersRequestData.WritableTxnMarker marker) {
        if (!context.authorize(
                TransactionServiceGrpc.getAbortTransactionMethod(),
                AbortTransactionRequest.newBuilder().setTransactionalId("*").build())) {
            return CompletableFuture.completedFuture(Errors.CLUSTER_AUTHORIZATION_FAILED);
        }
        ListTransactionsRequest query = ListTransactionsRequest.newBuilder()
                .addProducerIds(marker.producerId())
                .build();
        return ControllerCalls.retrying(context, TransactionServiceGrpc.getListTransactionsMethod(), query)
                .thenCompose(found -> {
                    if (marker.transactionResult()) {
                        throw Errors.INVALID_REQUEST.exception();
                    }
                    if (found.getTransactionsCount() == 0) {
                        throw Errors.INVALID_PRODUCER_ID_MAPPING.exception();
                    }
                    TransactionDescription transaction = found.getTransactions(0);
                    if (transaction.getEpoch() != marker.producerEpoch()) {
                        throw Errors.INVALID_PRODUCER_EPOCH.exception();
                    }
                    if (!transaction.getState().equals("Ongoing")) {
                        throw Errors.INVALID_TXN_STATE.exception();
                    }
                    return ControllerCalls.retrying(
                            context,
                            TransactionServiceGrpc.getAbortTransactionMethod(),
                            AbortTransactionRequest.newBuilder()
                                    .setTransactionalId(transaction.getTransactionalId())
                                    .setNumber(transaction.getNumber())
                                    .build());
                })
                .handle((aborted, failure) -> failure == null ? Errors.NONE : errorOf(failure));
    }

    private static Errors errorOf(Throwable failure) {
        return GrpcErrors.unwrap(failure) instanceof MillraceException known
                        && known.code() == ErrorCode.RESOURCE_IN_USE
                ? Errors.INVALID_TXN_STATE
                : CoordinatorCalls.errorOf(failure, Errors.CLUSTER_AUTHORIZATION_FAILED);
    }

    private static WriteTxnMarkersResponseData.WritableTxnMarkerResult result(
            WriteTxnMarkersRequestData.WritableTxnMarker marker, Errors error) {
        var result = new WriteTxnMarkersResponseData.WritableTxnMarkerResult().setProducerId(marker.producerId());
        for (WriteTxnMarkersRequestData.WritableTxnMarkerTopic topic : marker.topics()) {
            result.topics()
                    .add(new WriteTxnMarkersResponseData.WritableTxnMarkerTopicResult()
                            .setName(topic.name())
                            .setPartitions(topic.partitionIndexes().stream()
                                    .map(partition -> new WriteTxnMarkersResponseData.WritableTxnMarkerPartitionResult()
                                            .setPartitionIndex(partition)
                                            .setErrorCode(error.code()))
                                    .toList()));
        }
        return result;
    }
}
