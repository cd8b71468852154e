package io.millrace.raft.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.millrace.common.id.GroupId;
import io.millrace.proto.internal.v1.CheckpointServiceGrpc.CheckpointServiceImplBase;
import io.millrace.proto.internal.v1.DescribeReplicaRequest;
import io.millrace.proto.internal.v1.DescribeReplicaResponse;
import io.millrace.testkit.Await;
import io.millrace.testkit.TestPorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class PeerProbeTest {

    private final InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), TestPorts.next());

    /** Without the answer, a replica would follow a leader of another history. */
    @Test
    void theQuestionForAnOriginReachesAMemberThatHasJustReturned() throws Exception {
        ManagedChannel channel =
                NettyChannelBuilder.forAddress(address).usePlaintext().build();
        PeerProbe probe = new PeerProbe(endpoint -> channel);
        Server member = start();
        try {
            Await.until("the member responds", () -> origin(probe).equals("origin"));
            member.shutdownNow().awaitTermination();
            Await.until("the channel has failed", () -> channel.getState(true) == ConnectivityState.TRANSIENT_FAILURE);
            member = start();

            assertThat(origin(probe)).isEqualTo("origin");
        } finally {
            member.shutdownNow();
            channel.shutdownNow();
        }
    }

    private static String origin(PeerProbe probe) {
        return probe.askForOrigin(Optional.of("member"), new GroupId(1), 1)
                .thenApply(DescribeReplicaResponse::getEntryOrigin)
                .exceptionally(Throwable::toString)
                .join();
    }

    private Server start() throws IOException {
        return NettyServerBuilder.forAddress(address)
                .addService(new Member())
                .build()
                .start();
    }

    private static final class Member extends CheckpointServiceImplBase {
        @Override
        public void describeReplica(DescribeReplicaRequest request, StreamObserver<DescribeReplicaResponse> response) {
            response.onNext(DescribeReplicaResponse.newBuilder()
                    .setEntryOrigin("origin")
                    .build());
            response.onCompleted();
        }
    }
}
