package io.millrace.kafka.transaction;

import io.grpc.MethodDescriptor;
import io.millrace.kafka.api.RequestContext;
import io.millrace.kafka.api.RequestOrders;
import io.millrace.kafka.api.TopicNames;
import io.millrace.proto.api.v1.AddPartitionsToTransactionRequest;
import io.millrace.proto.api.v1.AppendBatchesRequest;
import io.millrace.proto.api.v1.EndTransactionRequest;
import io.millrace.proto.api.v1.InitTransactionsRequest;
import io.millrace.proto.api.v1.PartitionBatch;
import io.millrace.proto.api.v1.PartitionServiceGrpc;
import io.millrace.proto.api.v1.RequestOrder;
import io.millrace.proto.api.v1.TransactionResponse;
import io.millrace.proto.api.v1.TransactionServiceGrpc;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Serves AddPartitionsToTxn, EndTxn, and InitProducerId with a transactional ID. */
public final class ProducerRequests {

    private static final int INIT_FENCED_VERSION = 4;
    private static final int FENCED_VERSION = 2;
    private static final int NEXT_EPOCH_VERSION = 5;

    private ProducerRequests() {}

    /** Fences the earlier producers of the ID. Call this on the thread of the connection. */
    public static CompletableFuture<InitProducerIdResponseData> init(
            RequestContext context, InitProducerIdRequestData request) {
        InitTransactionsRequest init = InitTransactionsRequest.newBuilder()
                .setProducer(CoordinatorCalls.admit(
                        context, request.transactionalId(), request.producerId(), request.producerEpoch()))
                .setTimeoutMillis(request.transactionTimeoutMs())
                .build();
        return call(context, TransactionServiceGrpc.getInitTransactionsMethod(), init, INIT_FENCED_VERSION)
                .thenApply(response -> new InitProducerIdResponseData()
                        .setProducerId(response.getProducerId())
                        .setProducerEpoch((short) response.getEpoch()));
    }

    /** Returns the place of a Produce request among those of its transaction. Call this on the thread of the connection. */
    public static RequestOrder orderOfWrite(RequestContext context) {
        return RequestOrders.last(context);
    }

    static CompletableFuture<AddPartitionsToTxnResponseData> addPartitions(
            RequestContext context, AddPartitionsToTxnRequestData request) {
        AddPartitionsToTransactionRequest.Builder add = AddPartitionsToTransactionRequest.newBuilder()
                .setProducer(CoordinatorCalls.admit(
                        context,
                        request.v3AndBelowTransactionalId(),
                        request.v3AndBelowProducerId(),
                        request.v3AndBelowProducerEpoch()));
        AddPartitionsToTxnResponseData data = new AddPartitionsToTxnResponseData();
        List<AddPartitionsToTxnResponseData.AddPartitionsToTxnPartitionResult> results = new ArrayList<>();
        boolean rejected = false;
        for (AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic topic : request.v3AndBelowTopics()) {
            var topicResult = new AddPartitionsToTxnResponseData.AddPartitionsToTxnTopicResult().setName(topic.name());
            data.resultsByTopicV3AndBelow().add(topicResult);
            Errors error = admit(context, topic.name());
            rejected |= error != Errors.NONE;
            for (int partition : new LinkedHashSet<>(topic.partitions())) {
                var result = new AddPartitionsToTxnResponseData.AddPartitionsToTxnPartitionResult()
                        .setPartitionIndex(partition)
                        .setPartitionErrorCode((error == Errors.NONE ? Errors.OPERATION_NOT_ATTEMPTED : error).code());
                topicResult.resultsByPartition().add(result);
                results.add(result);
                add.addPartitionsBuilder().setTopicName(topic.name()).setPartition(partition);
            }
        }
        if (rejected) {
            return CompletableFuture.completedFuture(data);
        }
        return call(context, TransactionServiceGrpc.getAddPartitionsToTransactionMethod(), add.build(), FENCED_VERSION)
                .thenApply(response -> {
                    for (int i = 0; i < results.size(); i++) {
                        results.get(i)
                                .setPartitionErrorCode(
                                        Errors.valueOf(response.getResults(i)).code());
                    }
                    return data;
                });
    }

    private static Errors admit(RequestContext context, String topic) {
        if (!TopicNames.isValid(topic)) {
            return Errors.UNKNOWN_TOPIC_OR_PARTITION;
        }
        AppendBatchesRequest probe = AppendBatchesRequest.newBuilder()
                .addBatches(PartitionBatch.newBuilder().setStreamName(topic))
                .build();
        return context.authorize(PartitionServiceGrpc.getAppendBatchesMethod(), probe)
                ? Errors.NONE
                : Errors.TOPIC_AUTHORIZATION_FAILED;
    }

    static CompletableFuture<EndTxnResponseData> end(RequestContext context, EndTxnRequestData request) {
        EndTransactionRequest end = EndTransactionRequest.newBuilder()
                .setProducer(CoordinatorCalls.admit(
                        context, request.transactionalId(), request.producerId(), request.producerEpoch()))
                .setCommit(request.committed())
                .setNextEpoch(context.version() >= NEXT_EPOCH_VERSION)
                .build();
        return call(context, TransactionServiceGrpc.getEndTransactionMethod(), end, FENCED_VERSION)
                .thenApply(response -> new EndTxnResponseData()
                        .setProducerId(response.getProducerId())
                        .setProducerEpoch((short) response.getEpoch()));
    }

    private static <Q> CompletableFuture<TransactionResponse> call(
            RequestContext context, MethodDescriptor<Q, TransactionResponse> method, Q request, int fencedVersion) {
        return CoordinatorCalls.call(
                context,
                method,
                request,
                Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
                CoordinatorCalls.fencedSince(context, fencedVersion));
    }
}
