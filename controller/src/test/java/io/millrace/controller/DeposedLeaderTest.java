package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.grpc.Channel;
import io.grpc.stub.StreamObserver;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.limits.Limits;
import io.millrace.common.record.SequenceNumber;
import io.millrace.controller.transaction.state.Transactions;
import io.millrace.proto.api.v1.BeginOutputRequest;
import io.millrace.proto.api.v1.CommitOutputRequest;
import io.millrace.proto.api.v1.CoordinatorMessage;
import io.millrace.proto.api.v1.CoordinatorMessage.MessageCase;
import io.millrace.proto.api.v1.CreateStreamRequest;
import io.millrace.proto.api.v1.DescribeStreamSummaryRequest;
import io.millrace.proto.api.v1.GroupServiceGrpc;
import io.millrace.proto.api.v1.Lease;
import io.millrace.proto.api.v1.LeaseToken;
import io.millrace.proto.api.v1.ListGroupsRequest;
import io.millrace.proto.api.v1.ListTagsRequest;
import io.millrace.proto.api.v1.OutputProducer;
import io.millrace.proto.api.v1.ShardIdentity;
import io.millrace.proto.api.v1.StartType;
import io.millrace.proto.api.v1.WorkerHeartbeat;
import io.millrace.proto.api.v1.WorkerMessage;
import io.millrace.proto.internal.v1.JoinTransactionRequest;
import io.millrace.proto.internal.v1.MetadataVersionRequest;
import io.millrace.proto.storage.v1.TransactionOutcome;
import io.millrace.proto.storage.v1.TransactionState;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A controller that has led, and was cut off or stood still while another one was elected, does not answer from what it knows. */
class DeposedLeaderTest {

    @TempDir
    private Path directory;

    private ControllerCluster cluster;

    @BeforeEach
    void start() throws IOException {
        cluster = new ControllerCluster(directory, Limits.AWS_2026).ready();
        var unused = cluster.admin(1)
                .createStream(
                        CreateStreamRequest.newBuilder().setStreamName("s").build());
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void itsReadsAreRefused() {
        assertThat(describe()).isNotNull();
        cluster.logs.deposeInSilence();
        refused(this::describe);
        refused(() -> cluster.admin(1)
                .listTags(ListTagsRequest.newBuilder().setStreamName("s").build()));
        refused(() -> GroupServiceGrpc.newBlockingStub(cluster.channel(cluster.endpoint("c1")))
                .listGroups(ListGroupsRequest.getDefaultInstance()));
        refused(() -> cluster.internal(1).metadataVersion(MetadataVersionRequest.getDefaultInstance()));
    }

    /** A response lets a worker go on for its failover time, which the new leader has begun to count. */
    @Test
    void itRenewsNoLeases() {
        Session connected = new Session();
        connected.heartbeat();
        assertThat(connected.received).contains(MessageCase.JOINED, MessageCase.HEARTBEAT_ACK);
        connected.received.clear();

        cluster.logs.deposeInSilence();
        connected.heartbeat();
        Session again = new Session();

        for (Session session : List.of(connected, again)) {
            assertThat(session.received).isEmpty();
            assertThat(session.end).contains(ErrorCode.NO_LEADER);
        }
    }

    /**
     * Clients repeat a call that "did nothing" without telling their callers. A rejection of the repetition would then look
     * definite, and the worker would write its output again.
     */
    @Test
    void itDoesNotDenyACommitThatItHasDecided() {
        cluster.pass(Duration.ofSeconds(1));
        Lease lease = new Session().leases.get(0);
        ShardIdentity shard = lease.getShard();
        LeaseToken token = LeaseToken.newBuilder()
                .setShardUid(shard.getShardUid())
                .setEpoch(lease.getEpoch())
                .build();
        Channel channel = cluster.channel(cluster.endpoint("c1"));
        OutputProducer producer = GroupServiceGrpc.newBlockingStub(channel)
                .beginOutput(BeginOutputRequest.newBuilder()
                        .setGroupName("g")
                        .setLease(token)
                        .build());
        var unused = cluster.internal(1)
                .joinTransaction(JoinTransactionRequest.newBuilder()
                        .setTransactionalId(producer.getTransactionalId())
                        .setProducerId(producer.getProducerId())
                        .setEpoch(producer.getEpoch())
                        .setGroup(1)
                        .setMayAdd(true)
                        .build());
        CommitOutputRequest.Builder commit = CommitOutputRequest.newBuilder()
                .setGroupName("g")
                .setLease(token)
                .setProducerId(producer.getProducerId())
                .setEpoch(producer.getEpoch());
        commit.getPositionBuilder()
                .getRecordBuilder()
                .setSequenceNumber(new SequenceNumber(shard.getEpochSeconds(), shard.getNumber(), 5).toString());
        cluster.nodes.fail(new MillraceException(ErrorCode.UNAVAILABLE, "the replica group is down"));
        Future<OutputProducer> response =
                GroupServiceGrpc.newFutureStub(channel).commitOutput(commit.build());
        assertThat(response).isNotDone();

        cluster.logs.lead(ControllerCluster.controller(2));

        Transactions decided =
                cluster.controllers.get(1).stateMachine().coordination().transactions();
        assertThat(decided.find(producer.getTransactionalId()).map(TransactionState::getOutcome))
                .contains(TransactionOutcome.TRANSACTION_COMMITTED);
        assertThat(response).isDone();
        assertThat(GrpcErrors.fromStatus(catchThrowable(response::get)).code()).isEqualTo(ErrorCode.OUTCOME_UNKNOWN);
    }

    /** The session of a worker that has asked to join. */
    private final class Session implements StreamObserver<CoordinatorMessage> {
        final List<MessageCase> received = new ArrayList<>();
        final List<Lease> leases = new ArrayList<>();
        final StreamObserver<WorkerMessage> call;
        Optional<ErrorCode> end = Optional.empty();

        Session() {
            call = GroupServiceGrpc.newStub(cluster.channel(cluster.endpoint("c1")))
                    .work(this);
            WorkerMessage.Builder message = WorkerMessage.newBuilder();
            message.getJoinBuilder()
                    .setGroupName("g")
                    .setWorkerId("ann")
                    .addStreamsBuilder()
                    .setStreamName("s")
                    .getStartBuilder()
                    .setType(StartType.TRIM_HORIZON);
            call.onNext(message.build());
        }

        void heartbeat() {
            call.onNext(WorkerMessage.newBuilder()
                    .setHeartbeat(WorkerHeartbeat.getDefaultInstance())
                    .build());
        }

        @Override
        public void onNext(CoordinatorMessage message) {
            received.add(message.getMessageCase());
            leases.addAll(message.getAssigned().getLeasesList());
        }

        @Override
        public void onError(Throwable failure) {
            end = Optional.of(GrpcErrors.fromStatus(failure).code());
        }

        @Override
        public void onCompleted() {}
    }

    private Object describe() {
        return cluster.admin(1)
                .describeStreamSummary(DescribeStreamSummaryRequest.newBuilder()
                        .setStreamName("s")
                        .build());
    }

    private static void refused(ThrowingCallable call) {
        assertThatThrownBy(call)
                .satisfies(failure ->
                        assertThat(GrpcErrors.fromStatus(failure).code()).isEqualTo(ErrorCode.NO_LEADER));
    }
}
