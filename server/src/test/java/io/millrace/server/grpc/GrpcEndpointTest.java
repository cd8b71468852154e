package io.millrace.server.grpc;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.grpc.Channel;
import io.grpc.ServerInterceptor;
import io.grpc.stub.StreamObserver;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.ClusterStatusRequest;
import io.millrace.proto.api.v1.ClusterStatusResponse;
import io.millrace.proto.api.v1.DescribeLimitsRequest;
import io.millrace.proto.api.v1.DescribeLimitsResponse;
import io.millrace.proto.internal.v1.NodeServiceGrpc;
import io.millrace.proto.internal.v1.ProposeRequest;
import io.millrace.proto.internal.v1.ProposeResponse;
import io.millrace.server.config.ConfigLoader;
import io.millrace.server.config.ServerConfig;
import io.millrace.testkit.Await;
import io.millrace.testkit.Stalls;
import io.millrace.testkit.TestPorts;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class GrpcEndpointTest {

    private static final List<ServerInterceptor> NOBODY = List.of();

    // The types of HTTP/2 frames, and their flags.
    private static final int DATA = 0;
    private static final int HEADERS = 1;
    private static final int SETTINGS = 4;
    private static final int END_STREAM = 1;
    private static final int END_HEADERS = 4;

    private final ExecutorService executor = GrpcExecutor.create();
    private final int port = TestPorts.next();
    private final ServerConfig config = config("the right secret of all");
    private GrpcEndpoint endpoint;

    @BeforeEach
    void open() throws IOException {
        endpoint = new GrpcEndpoint(
                config,
                Optional.empty(),
                List.of(new FailingService().bindService()),
                NOBODY,
                List.of(),
                List.of(new InternalService().bindService()),
                executor,
                new Stalls().watch());
    }

    @AfterEach
    void close() {
        endpoint.close();
        executor.shutdownNow();
    }

    @Test
    void opensInternalServicesToServersOfTheClusterOnly() {
        try (ServerChannels friends = new ServerChannels(config, Optional.empty(), executor);
                ServerChannels strangers =
                        new ServerChannels(config("another secret than that"), Optional.empty(), executor);
                ServerChannels others = new ServerChannels(config(""), Optional.empty(), executor)) {
            assertThat(propose(friends.to(endpoint())).getIndex()).isEqualTo(7);
            assertThat(codeOf(() -> propose(strangers.to(endpoint())))).isEqualTo(ErrorCode.ACCESS_DENIED);
            assertThat(codeOf(() -> propose(others.to(endpoint())))).isEqualTo(ErrorCode.ACCESS_DENIED);
        }
    }

    @Test
    void translatesWhatAHandlerThrows() {
        try (ServerChannels channels = new ServerChannels(config, Optional.empty(), executor)) {
            AdminServiceGrpc.AdminServiceBlockingStub admin = AdminServiceGrpc.newBlockingStub(channels.to(endpoint()));
            Throwable failure = catchThrowable(() -> admin.clusterStatus(ClusterStatusRequest.getDefaultInstance()));
            assertThat(GrpcErrors.fromStatus(failure).code()).isEqualTo(ErrorCode.INTERNAL);
            assertThat(failure).hasMessageNotContaining("private detail");
        }
    }

    @Test
    void translatesWhatAHandlerPassesOn() {
        try (ServerChannels channels = new ServerChannels(config, Optional.empty(), executor)) {
            AdminServiceGrpc.AdminServiceBlockingStub admin = AdminServiceGrpc.newBlockingStub(channels.to(endpoint()));
            Throwable failure = catchThrowable(() -> admin.describeLimits(DescribeLimitsRequest.getDefaultInstance()));
            MillraceException known = GrpcErrors.fromStatus(failure);
            assertThat(known.code()).isEqualTo(ErrorCode.LIMIT_EXCEEDED);
            assertThat(known).hasMessage("too many");
        }
    }

    /** An error that is still in the server's table of headers is only an index in a later response (CVE-2026-93492). */
    @Test
    void forgetsErrorsHoweverLargeAClientMakesTheTableOfHeaders() throws IOException {
        try (Socket socket = new Socket("127.0.0.1", endpoint.port())) {
            socket.setSoTimeout((int) Await.LIMIT.toMillis());
            DataOutputStream out = new DataOutputStream(socket.getOutputStream());
            DataInputStream in = new DataInputStream(socket.getInputStream());
            socket.setTcpNoDelay(true);
            out.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
            byte[] largestTable = {0, 1, 127, -1, -1, -1};
            writeFrame(out, SETTINGS, 0, 0, largestTable);

            String failing = AdminServiceGrpc.getDescribeLimitsMethod().getFullMethodName();
            assertThat(call(out, in, 1, failing)).contains("too many");
            assertThat(call(out, in, 3, failing)).doesNotContain("too many");
            for (int stream = 5; stream < 605; stream += 2) {
                assertThat(call(out, in, stream, "a".repeat(100) + "/" + stream))
                        .contains("Method not found");
            }
            assertThat(call(out, in, 605, failing)).contains("too many");
        }
    }

    private static String call(DataOutputStream out, DataInputStream in, int stream, String method) throws IOException {
        writeFrame(out, HEADERS, END_HEADERS, stream, headersOf(method));
        writeFrame(out, DATA, END_STREAM, stream, new byte[5]);
        return nextHeaders(in);
    }

    private static byte[] headersOf(String method) {
        StringBuilder literals = new StringBuilder();
        for (String header : List.of(
                ":method POST",
                ":scheme http",
                ":authority localhost",
                ":path /" + method,
                "content-type application/grpc",
                "te trailers")) {
            literals.append('\0');
            for (String part : header.split(" ", 2)) {
                literals.append((char) part.length()).append(part);
            }
        }
        return literals.toString().getBytes(ISO_8859_1);
    }

    private static void writeFrame(DataOutputStream out, int type, int flags, int stream, byte[] payload)
            throws IOException {
        out.writeInt(payload.length << 8 | type);
        out.writeByte(flags);
        out.writeInt(stream);
        out.write(payload);
    }

    private static String nextHeaders(DataInputStream in) throws IOException {
        while (true) {
            int lengthAndType = in.readInt();
            in.skipNBytes(5);
            byte[] payload = in.readNBytes(lengthAndType >>> 8);
            if ((lengthAndType & 0xff) == HEADERS) {
                return new String(payload, ISO_8859_1);
            }
        }
    }

    @Test
    void saysWhichPortIsTaken() {
        assertThatThrownBy(() -> new GrpcEndpoint(
                        config,
                        Optional.empty(),
                        List.of(),
                        NOBODY,
                        List.of(),
                        List.of(),
                        executor,
                        new Stalls().watch()))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("cannot listen on 127.0.0.1:" + port + " (listen.grpc-port)");
    }

    private String endpoint() {
        return "127.0.0.1:" + endpoint.port();
    }

    private ServerConfig config(String secret) {
        return ConfigLoader.of(Map.of("cluster.secret", secret, "listen.grpc-port", String.valueOf(port)));
    }

    private static ProposeResponse propose(Channel channel) {
        return NodeServiceGrpc.newBlockingStub(channel).propose(ProposeRequest.getDefaultInstance());
    }

    private static ErrorCode codeOf(Runnable call) {
        return GrpcErrors.fromStatus(catchThrowable(call::run)).code();
    }

    private static final class FailingService extends AdminServiceGrpc.AdminServiceImplBase {

        @Override
        public void clusterStatus(ClusterStatusRequest request, StreamObserver<ClusterStatusResponse> observer) {
            throw new IllegalStateException("private detail");
        }

        @Override
        public void describeLimits(DescribeLimitsRequest request, StreamObserver<DescribeLimitsResponse> observer) {
            observer.onError(new MillraceException(ErrorCode.LIMIT_EXCEEDED, "too many"));
        }
    }

    private static final class InternalService extends NodeServiceGrpc.NodeServiceImplBase {

        @Override
        public void propose(ProposeRequest request, StreamObserver<ProposeResponse> observer) {
            observer.onNext(ProposeResponse.newBuilder().setIndex(7).build());
            observer.onCompleted();
        }
    }
}
