package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Channel;
import io.grpc.stub.StreamObserver;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.proto.api.v1.CommitOffsetsInTransactionRequest;
import io.millrace.proto.api.v1.CommitOffsetsRequest;
import io.millrace.proto.api.v1.ConsumerHeartbeatRequest;
import io.millrace.proto.api.v1.CoordinatorMessage;
import io.millrace.proto.api.v1.CreateStreamRequest;
import io.millrace.proto.api.v1.GroupServiceGrpc;
import io.millrace.proto.api.v1.GroupStream;
import io.millrace.proto.api.v1.InitTransactionsRequest;
import io.millrace.proto.api.v1.JoinGroup;
import io.millrace.proto.api.v1.KafkaAssignment;
import io.millrace.proto.api.v1.KafkaGroupResponse;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.proto.api.v1.KafkaMemberId;
import io.millrace.proto.api.v1.KafkaOffset;
import io.millrace.proto.api.v1.KafkaTopicNames;
import io.millrace.proto.api.v1.StartType;
import io.millrace.proto.api.v1.StartingPosition;
import io.millrace.proto.api.v1.TransactionResponse;
import io.millrace.proto.api.v1.TransactionServiceGrpc;
import io.millrace.proto.api.v1.TransactionalProducer;
import io.millrace.proto.api.v1.WorkerMessage;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/** What applications ask of the controllers. Controller 1 must lead. */
final class Applications {

    private final ControllerCluster cluster;
    private final Channel channel;

    Applications(ControllerCluster cluster) {
        this.cluster = cluster;
        channel = cluster.channel(cluster.endpoint("c1"));
    }

    CoordinationState state() {
        return cluster.controllers.get(0).stateMachine().coordination();
    }

    GroupServiceGrpc.GroupServiceBlockingStub groups() {
        return GroupServiceGrpc.newBlockingStub(channel);
    }

    KafkaGroupServiceGrpc.KafkaGroupServiceBlockingStub kafka() {
        return KafkaGroupServiceGrpc.newBlockingStub(channel);
    }

    void createStream(String name, int shards) {
        var unused = cluster.admin(1)
                .createStream(CreateStreamRequest.newBuilder()
                        .setStreamName(name)
                        .setShardCount(shards)
                        .build());
    }

    /** Commits an offset for each of the first partitions, without being a member. */
    KafkaGroupResponse commit(String group, String topic, int partitions, long offset) {
        CommitOffsetsRequest.Builder request =
                CommitOffsetsRequest.newBuilder().setGroupName(group).setGeneration(-1);
        IntStream.range(0, partitions)
                .forEach(i -> request.addOffsetsBuilder()
                        .setTopicName(topic)
                        .setPartition(i)
                        .setOffset(offset));
        return kafka().commitOffsets(request.build());
    }

    /** Returns the heartbeat with which a member joins. */
    static ConsumerHeartbeatRequest joining(String group, String member, String topic) {
        return ConsumerHeartbeatRequest.newBuilder()
                .setGroupName(group)
                .setMember(KafkaMemberId.newBuilder().setMemberId(member))
                .setRebalanceTimeoutMillis(60_000)
                .setTopics(KafkaTopicNames.newBuilder().addNames(topic))
                .setOwned(KafkaAssignment.getDefaultInstance())
                .build();
    }

    TransactionResponse initTransactions(String id) {
        return TransactionServiceGrpc.newBlockingStub(channel)
                .initTransactions(InitTransactionsRequest.newBuilder()
                        .setProducer(TransactionalProducer.newBuilder()
                                .setTransactionalId(id)
                                .setProducerId(-1)
                                .setEpoch(-1))
                        .setTimeoutMillis(60_000)
                        .build());
    }

    /** Commits the offset of the first partition in a transaction that stays open. */
    TransactionResponse commitInTransaction(String group, String topic) {
        TransactionResponse producer = initTransactions("of-" + group);
        return TransactionServiceGrpc.newBlockingStub(channel)
                .commitOffsetsInTransaction(CommitOffsetsInTransactionRequest.newBuilder()
                        .setProducer(TransactionalProducer.newBuilder()
                                .setTransactionalId("of-" + group)
                                .setProducerId(producer.getProducerId())
                                .setEpoch(producer.getEpoch()))
                        .setGroupName(group)
                        .setGeneration(-1)
                        .setMayBegin(true)
                        .addOffsets(KafkaOffset.newBuilder().setTopicName(topic))
                        .build());
    }

    /** Starts a worker of the SDK that never sends a heartbeat. The future fails if the worker is rejected or expires. */
    CompletableFuture<Void> work(String group, String worker, String stream, Duration failover) {
        CompletableFuture<Void> ended = new CompletableFuture<>();
        GroupServiceGrpc.newStub(channel)
                .work(new StreamObserver<CoordinatorMessage>() {
                    @Override
                    public void onNext(CoordinatorMessage message) {}

                    @Override
                    public void onError(Throwable failure) {
                        ended.completeExceptionally(failure);
                    }

                    @Override
                    public void onCompleted() {
                        ended.complete(null);
                    }
                })
                .onNext(WorkerMessage.newBuilder()
                        .setJoin(JoinGroup.newBuilder()
                                .setGroupName(group)
                                .setWorkerId(worker)
                                .setFailoverMillis((int) failover.toMillis())
                                .addStreams(GroupStream.newBuilder()
                                        .setStreamName(stream)
                                        .setStart(StartingPosition.newBuilder().setType(StartType.TRIM_HORIZON))))
                        .build());
        return ended;
    }

    /** Starts a worker that holds its leases until ten seconds have really been simulated. */
    void startWorker(String group, String stream) {
        assertThat(work(group, "worker", stream, Duration.ofSeconds(10))).isNotDone();
    }
}
