package io.millrace.client.internal.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.millrace.common.grpc.SlowServer;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.ClusterStatusRequest;
import io.millrace.proto.api.v1.ClusterStatusResponse;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.testkit.TestPorts;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SlowServerTest {
    @Test
    void aSlowServerIsTheLastResortForAWhile() throws IOException {
        int port = TestPorts.next();
        String slow = "127.0.0.1:" + port;
        String other = "127.0.0.1:" + TestPorts.next();
        Server server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", port))
                .intercept(new SlowServer(() -> true))
                .addService(new AdminServiceGrpc.AdminServiceImplBase() {
                    @Override
                    public void clusterStatus(
                            ClusterStatusRequest request, StreamObserver<ClusterStatusResponse> caller) {
                        caller.onNext(ClusterStatusResponse.getDefaultInstance());
                        caller.onCompleted();
                    }
                })
                .build()
                .start();
        SimulatedEnvironment environment = new SimulatedEnvironment(1);
        try (ClientChannels channels = new ClientChannels(
                List.of(slow, other),
                name -> NettyChannelBuilder.forTarget(name).usePlaintext().build(),
                environment.time())) {
            var unused = AdminServiceGrpc.newBlockingStub(channels.to(slow))
                    .clusterStatus(ClusterStatusRequest.getDefaultInstance());

            assertThat(Stream.generate(channels::any).limit(4)).containsOnly(other);
            var unusedChannel = channels.to(other);
            channels.failed(other);
            assertThat(Stream.generate(channels::any).limit(4)).containsOnly(slow);
            channels.answered(other);
            environment.runFor(Duration.ofMinutes(1));
            assertThat(Stream.generate(channels::any).limit(4)).contains(slow, other);
        } finally {
            server.shutdownNow();
        }
    }
}
