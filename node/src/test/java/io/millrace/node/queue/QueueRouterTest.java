package io.millrace.node.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.millrace.common.concurrent.Pressures;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.id.NodeId;
import io.millrace.common.limits.Pressure;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.queue.Queues;
import io.millrace.node.fake.FakeCluster;
import io.millrace.node.fake.ManualEnvironment;
import io.millrace.node.fake.Samples;
import io.millrace.node.peer.Origin;
import io.millrace.node.serving.WaitingCalls;
import io.millrace.proto.api.v1.QueueServiceGrpc;
import io.millrace.proto.api.v1.ReceiveMessagesRequest;
import io.millrace.proto.api.v1.SendMessagesRequest;
import io.millrace.proto.storage.v1.DefinitionStage;
import io.millrace.proto.storage.v1.DefinitionState;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What a client is told after its server has forwarded a call several times. */
class QueueRouterTest {

    private static final NodeId LEADER = new NodeId("leader");

    private final ManualEnvironment env = new ManualEnvironment();
    private final FakeCluster cluster = new FakeCluster(new NodeId("self"));
    private final Pressures pressures = new Pressures(env.time());
    private int attempts;

    @ParameterizedTest
    @EnumSource(names = {"NO_LEADER", "UNAVAILABLE", "STORAGE_FULL", "RESOURCE_NOT_FOUND", "ACCESS_DENIED"})
    void aSendStaysInDoubtWhenItsRetryIsRejected(ErrorCode rejection) {
        assertThat(send(ErrorCode.OUTCOME_UNKNOWN, rejection)).isEqualTo(ErrorCode.OUTCOME_UNKNOWN);
    }

    @Test
    void aSendThatWasRejectedEachTimeIsNotInDoubt() {
        assertThat(send(ErrorCode.NO_LEADER, ErrorCode.STORAGE_FULL)).isEqualTo(ErrorCode.STORAGE_FULL);
    }

    @Test
    void aReceiveGetsTheRejectionThatClientsRetry() {
        assertThat(route(
                        QueueServiceGrpc.getReceiveMessagesMethod(),
                        ReceiveMessagesRequest.getDefaultInstance(),
                        ErrorCode.OUTCOME_UNKNOWN,
                        ErrorCode.NO_LEADER))
                .isEqualTo(ErrorCode.NO_LEADER);
    }

    @Test
    void waitingReceivesLeaveRoomForSends() {
        QueueRouter router = router(ErrorCode.NO_LEADER, ErrorCode.NO_LEADER);
        for (int i = 0; i < 10; i++) {
            var receive = start(
                    router, QueueServiceGrpc.getReceiveMessagesMethod(), ReceiveMessagesRequest.getDefaultInstance());
            assertThat(receive.isCompletedExceptionally()).isEqualTo(i >= 3);
        }

        assertThat(start(router, QueueServiceGrpc.getSendMessagesMethod(), SendMessagesRequest.getDefaultInstance()))
                .isNotDone();
        assertThat(pressures.count(Pressure.WAITING_CALLS)).isEqualTo(7);
    }

    private ErrorCode send(ErrorCode first, ErrorCode later) {
        return route(QueueServiceGrpc.getSendMessagesMethod(), SendMessagesRequest.getDefaultInstance(), first, later);
    }

    private QueueRouter router(ErrorCode first, ErrorCode later) {
        cluster.learn(
                Samples.cluster(),
                Samples.node(LEADER),
                Samples.stream(StreamStatus.ACTIVE),
                Samples.record(Samples.shard(0, 1, Samples.GROUP)),
                MetadataRecords.definition(DefinitionState.newBuilder()
                        .setKind(Queues.KIND)
                        .setName("jobs")
                        .setId("jobs-1")
                        .setStage(DefinitionStage.DEFINITION_STAGE_ACTIVE)
                        .setStreamName(Samples.STREAM)
                        .setOwnsStream(true)
                        .build()));
        cluster.leader(Samples.GROUP, LEADER);
        QueueCatalog catalog = new QueueCatalog(cluster);
        LedQueues none = new LedQueues(cluster, catalog, (replica, queue) -> {
            throw new AssertionError("this node leads nothing");
        });
        return new QueueRouter(
                cluster,
                env,
                endpoint -> new Failing(attempts++ == 0 ? first : later),
                catalog,
                none,
                Runnable::run,
                new WaitingCalls(3, pressures));
    }

    private static <Q, A> CompletableFuture<A> start(QueueRouter router, MethodDescriptor<Q, A> method, Q request) {
        return router.route(
                new QueueRouter.Call<>(
                        "jobs",
                        method,
                        elapsed -> request,
                        (queue, it) -> new CompletableFuture<>(),
                        queue -> true,
                        Duration.ZERO),
                Origin.CLIENT,
                Context.ROOT);
    }

    private <Q, A> ErrorCode route(MethodDescriptor<Q, A> method, Q request, ErrorCode first, ErrorCode later) {
        CompletableFuture<A> answer = start(router(first, later), method, request);
        for (int i = 0; i < 10; i++) {
            env.advance(Duration.ofSeconds(1));
        }

        assertThat(attempts).as("the attempts before %s", answer).isGreaterThan(1);
        assertThat(answer).isCompletedExceptionally();
        return GrpcErrors.fromStatus(answer.handle((value, failure) -> failure).join())
                .code();
    }

    /** A leader that fails each call. */
    private static final class Failing extends Channel {
        private final ErrorCode code;

        Failing(ErrorCode code) {
            this.code = code;
        }

        @Override
        public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
            return new ClientCall<>() {
                @Override
                public void start(Listener<A> listener, Metadata headers) {
                    var failure = GrpcErrors.toStatus(new MillraceException(code, "failed"));
                    listener.onClose(failure.getStatus(), failure.getTrailers());
                }

                @Override
                public void request(int messages) {}

                @Override
                public void cancel(@Nullable String why, @Nullable Throwable cause) {}

                @Override
                public void halfClose() {}

                @Override
                public void sendMessage(Q message) {}
            };
        }

        @Override
        public String authority() {
            return "leader";
        }
    }
}
