package io.millrace.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Over the transport of Ratis, with a member that notes what gets through to it. */
class LeaderGateTest {

    private static final RaftGroupId GROUP = RaftGroupId.valueOf(new UUID(1, 1));
    private static final RaftGroupId OTHER = RaftGroupId.valueOf(new UUID(1, 2));

    private final Set<RaftGroupId> starting = ConcurrentHashMap.newKeySet();
    private final List<RaftGroupId> told = new CopyOnWriteArrayList<>();
    private Server member;
    private ManagedChannel leader;

    @BeforeEach
    void connect() throws IOException {
        member = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                .addService(new Member())
                .intercept(new LeaderGate(
                        (group, message) -> starting.contains(group) ? Optional.of("is starting") : Optional.empty()))
                .build()
                .start();
        leader = NettyChannelBuilder.forAddress("127.0.0.1", member.getPort())
                .usePlaintext()
                .build();
    }

    @AfterEach
    void close() {
        leader.shutdownNow();
        member.shutdownNow();
    }

    @Test
    void aGroupThatIsStartingIsNotToldToInstall() {
        starting.add(GROUP);
        assertThatThrownBy(() -> install(GROUP).join())
                .hasRootCauseMessage("UNAVAILABLE: " + GROUP + " is starting")
                .rootCause()
                .extracting(failure -> Status.fromThrowable(failure).getCode())
                .isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(told).isEmpty();

        install(OTHER).join();
        starting.remove(GROUP);
        install(GROUP).join();
        assertThat(told).containsExactly(OTHER, GROUP);
    }

    /** As Ratis does it: the request and the end of the stream at once. */
    private CompletableFuture<Void> install(RaftGroupId group) {
        CompletableFuture<Void> answer = new CompletableFuture<>();
        StreamObserver<InstallSnapshotRequestProto> requests = RaftServerProtocolServiceGrpc.newStub(leader)
                .installSnapshot(new StreamObserver<>() {
                    @Override
                    public void onNext(InstallSnapshotReplyProto reply) {}

                    @Override
                    public void onError(Throwable failure) {
                        answer.completeExceptionally(failure);
                    }

                    @Override
                    public void onCompleted() {
                        answer.complete(null);
                    }
                });
        requests.onNext(InstallSnapshotRequestProto.newBuilder()
                .setServerRequest(
                        RaftRpcRequestProto.newBuilder().setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(group)))
                .build());
        requests.onCompleted();
        return answer;
    }

    private final class Member extends RaftServerProtocolServiceGrpc.RaftServerProtocolServiceImplBase {

        @Override
        public StreamObserver<InstallSnapshotRequestProto> installSnapshot(
                StreamObserver<InstallSnapshotReplyProto> replies) {
            return new StreamObserver<>() {
                @Override
                public void onNext(InstallSnapshotRequestProto request) {
                    told.add(ProtoUtils.toRaftGroupId(request.getServerRequest().getRaftGroupId()));
                }

                @Override
                public void onError(Throwable failure) {}

                @Override
                public void onCompleted() {
                    replies.onCompleted();
                }
            };
        }
    }
}
