package io.millrace.kafka.transaction;

import io.millrace.kafka.api.ControllerCalls;
import io.millrace.kafka.api.RequestContext;
import io.millrace.kafka.api.TopicRef;
import io.millrace.kafka.group.GroupCalls;
import io.millrace.kafka.group.OffsetCommits;
import io.millrace.proto.api.v1.AddOffsetsToTransactionRequest;
import io.millrace.proto.api.v1.CommitOffsetsInTransactionRequest;
import io.millrace.proto.api.v1.TransactionServiceGrpc;
import io.millrace.proto.api.v1.TransactionalProducer;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddOffsetsToTxnResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * Serves AddOffsetsToTxn and TxnOffsetCommit. The transactional ID is checked before the call, so a denial by the
 * coordinator concerns the group.
 */
final class TransactionOffsets {

    private static final int FENCED_VERSION = 2;
    private static final int ABORTABLE_VERSION = 4;
    private static final int MAY_BEGIN_VERSION = 5;
    private static final int TOPIC_ID_VERSION = 6;

    private TransactionOffsets() {}

    static CompletableFuture<AddOffsetsToTxnResponseData> add(
            RequestContext context, AddOffsetsToTxnRequestData request) {
        AddOffsetsToTransactionRequest add = AddOffsetsToTransactionRequest.newBuilder()
                .setProducer(CoordinatorCalls.admit(
                        context, request.transactionalId(), request.producerId(), request.producerEpoch()))
                .setGroupName(request.groupId())
                .build();
        return CoordinatorCalls.call(
                        context,
                        TransactionServiceGrpc.getAddOffsetsToTransactionMethod(),
                        add,
                        Errors.GROUP_AUTHORIZATION_FAILED,
                        CoordinatorCalls.fencedSince(context, FENCED_VERSION))
                .thenApply(added -> new AddOffsetsToTxnResponseData());
    }

    static CompletableFuture<TxnOffsetCommitResponseData> commit(
            RequestContext context, TxnOffsetCommitRequestData request) {
        TransactionalProducer producer = CoordinatorCalls.admit(
                context, request.transactionalId(), request.producerId(), request.producerEpoch());
        RepeatedOffsets repeats = context.client().attachment(RepeatedOffsets.class, RepeatedOffsets::new);
        return TopicRef.awaitIds(
                        context,
                        request.topics().stream().map(TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic::topicId))
                .thenCompose(known -> commit(context, producer, repeats, request));
    }

    private static CompletableFuture<TxnOffsetCommitResponseData> commit(
            RequestContext context,
            TransactionalProducer producer,
            RepeatedOffsets repeats,
            TxnOffsetCommitRequestData request) {
        CommitOffsetsInTransactionRequest.Builder commit = CommitOffsetsInTransactionRequest.newBuilder()
                .setProducer(producer)
                .setGroupName(request.groupId())
                .setMember(GroupCalls.member(request.memberId(), request.groupInstanceId()))
                .setGeneration(request.generationIdOrMemberEpoch())
                .setMayBegin(context.version() >= MAY_BEGIN_VERSION);
        TxnOffsetCommitResponseData data = new TxnOffsetCommitResponseData();
        OffsetCommits offsets = new OffsetCommits(context, context.version() >= TOPIC_ID_VERSION);
        for (var topic : request.topics()) {
            var results = new TxnOffsetCommitResponseData.TxnOffsetCommitResponseTopic()
                    .setName(topic.name())
                    .setTopicId(topic.topicId());
            data.topics().add(results);
            OffsetCommits.Topic ofTopic = offsets.topic(topic.name(), topic.topicId());
            for (var partition : topic.partitions()) {
                var result = new TxnOffsetCommitResponseData.TxnOffsetCommitResponsePartition()
                        .setPartitionIndex(partition.partitionIndex());
                results.partitions().add(result);
                ofTopic.add(
                        partition.partitionIndex(),
                        partition.committedOffset(),
                        partition.committedLeaderEpoch(),
                        partition.committedMetadata(),
                        result::setErrorCode);
            }
        }
        commit.addAllOffsets(offsets.admitted());
        if (offsets.admitted().isEmpty()) {
            return CompletableFuture.completedFuture(data);
        }
        commit.setConfirmedAbort(repeats.arrived(commit));
        return CoordinatorCalls.translated(
                        context,
                        ControllerCalls.retrying(
                                        context,
                                        TransactionServiceGrpc.getCommitOffsetsInTransactionMethod(),
                                        commit.build())
                                .thenApply(response -> repeats.answered(commit, response)),
                        Errors.GROUP_AUTHORIZATION_FAILED,
                        error -> translate(error, context.version()))
                .thenApply(response -> {
                    offsets.answer(i -> translate(Errors.valueOf(response.getResults(i)), context.version())
                            .code());
                    return data;
                });
    }

    /** Returns the code that Kafka uses in a version of TxnOffsetCommit. Clients treat any other as fatal. */
    private static Errors translate(Errors error, short version) {
        return switch (error) {
            case PRODUCER_FENCED -> Errors.INVALID_PRODUCER_EPOCH;
            case CONCURRENT_TRANSACTIONS -> Errors.COORDINATOR_LOAD_IN_PROGRESS;
            case INVALID_TXN_STATE, TRANSACTION_ABORTABLE ->
                version >= ABORTABLE_VERSION ? Errors.TRANSACTION_ABORTABLE : Errors.INVALID_TXN_STATE;
            case GROUP_ID_NOT_FOUND, STALE_MEMBER_EPOCH ->
                version >= TOPIC_ID_VERSION ? error : Errors.ILLEGAL_GENERATION;
            default -> error;
        };
    }
}
