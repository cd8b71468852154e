package io.millrace.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.millrace.common.auth.Callers;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.ClusterStatusRequest;
import io.millrace.proto.api.v1.ClusterStatusResponse;
import io.millrace.proto.internal.v1.CheckpointServiceGrpc;
import io.millrace.proto.internal.v1.DescribeReplicaRequest;
import io.millrace.proto.internal.v1.DescribeReplicaResponse;
import io.millrace.server.config.ConfigLoader;
import io.millrace.server.config.ServerConfig;
import io.millrace.server.grpc.ServerChannels;
import io.millrace.testkit.TestPorts;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The other controllers are stand-ins. {@code ProcessRaiseIT} starts beside the servers of a release. */
class UpgradeCheckTest {

    /** Stands for the version of a server that is down, and for the level of a cluster without a leader. */
    private static final int SILENT = 0;

    /** It ends like a block scalar, or a file that {@code echo} wrote. */
    private static final String SECRET = "the secret of this test\n";

    private final List<io.grpc.Server> others = new ArrayList<>();

    @TempDir
    Path data;

    @AfterEach
    void stop() {
        others.forEach(io.grpc.Server::shutdownNow);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            9  | 7  | 7 | b runs a version of level 9, and c runs a version of level 7
            0  | 4  | 0 | c runs a version of level 4
            11 | 9  | 0 | c runs a version of level 9
            10 | 10 | 9 | this one has level 9
            """)
    void aServerExitsBesideAClusterBelowTheFloor(int b, int c, int level, String cause) throws IOException {
        ServerConfig config = beside(b, c, level);

        assertThatThrownBy(() -> check(config))
                .isInstanceOf(StartException.class)
                .hasMessageContainingAll(cause, "stop all servers", "one by one to 0.2.0", "finalize-upgrade");
    }

    @ParameterizedTest
    @CsvSource({"0, 0, 0", "11, 0, 0", "10, 10, 10", "10, 0, 0", "9, 11, 10"})
    void itStartsAfterAFullStopOrInARollingUpgradeFromTheFloor(int b, int c, int level) throws IOException {
        ServerConfig config = beside(b, c, level);

        assertThatCode(() -> check(config)).doesNotThrowAnyException();
    }

    @Test
    void itOpensNoStoreBeforeItExits() throws IOException {
        try (SystemEnvironment environment = new SystemEnvironment();
                Server server = new Server(
                        beside(9, 9, 9),
                        new ServerContext(environment, new CollectorRegistry(), (message, cause) -> {}))) {
            assertThatThrownBy(server::start).hasMessageContaining("The data of this server is unchanged");
        }
        try (Stream<Path> files = Files.list(data)) {
            assertThat(files).containsExactly(data.resolve("millrace.lock"));
        }
    }

    private static void check(ServerConfig config) {
        try (ServerChannels channels = new ServerChannels(config, Optional.empty(), Runnable::run)) {
            UpgradeCheck.run(config, channels);
        }
    }

    private ServerConfig beside(int b, int c, int level) throws IOException {
        int grpc = TestPorts.next();
        int raft = TestPorts.next();
        return ConfigLoader.of(Map.of(
                "node.id",
                "a",
                "data.dir",
                data.toString(),
                "listen.grpc-port",
                String.valueOf(grpc),
                "listen.raft-port",
                String.valueOf(raft),
                "cluster.secret",
                SECRET,
                "cluster.controllers",
                "a@127.0.0.1:" + grpc + ":" + raft + ",b@" + controller(b, level) + ",c@" + controller(c, level)));
    }

    /** A server of level 4 compares the secret's line end too. */
    private static ServerInterceptor exactSecret() {
        Metadata.Key<byte[]> header = Metadata.Key.of(Callers.CLUSTER_SECRET, Metadata.BINARY_BYTE_MARSHALLER);
        return new ServerInterceptor() {
            @Override
            public <Q, A> ServerCall.Listener<Q> interceptCall(
                    ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
                if (Arrays.equals(headers.get(header), SECRET.getBytes(StandardCharsets.UTF_8))) {
                    return next.startCall(call, headers);
                }
                call.close(Status.PERMISSION_DENIED, new Metadata());
                return new ServerCall.Listener<>() {};
            }
        };
    }

    private String controller(int version, int level) throws IOException {
        int port = TestPorts.next();
        if (version != SILENT) {
            others.add(NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), port))
                    .intercept(exactSecret())
                    .addService(new CheckpointServiceGrpc.CheckpointServiceImplBase() {
                        @Override
                        public void describeReplica(
                                DescribeReplicaRequest request, StreamObserver<DescribeReplicaResponse> caller) {
                            caller.onNext(DescribeReplicaResponse.newBuilder()
                                    .setFeatureLevel(version)
                                    .build());
                            caller.onCompleted();
                        }
                    })
                    .addService(new AdminServiceGrpc.AdminServiceImplBase() {
                        @Override
                        public void clusterStatus(
                                ClusterStatusRequest request, StreamObserver<ClusterStatusResponse> caller) {
                            if (level == SILENT) {
                                caller.onError(Status.UNAVAILABLE.asException());
                                return;
                            }
                            caller.onNext(ClusterStatusResponse.newBuilder()
                                    .setFeatureLevel(level)
                                    .build());
                            caller.onCompleted();
                        }
                    })
                    .build()
                    .start());
        }
        return "127.0.0.1:" + port + ":" + TestPorts.next();
    }
}
