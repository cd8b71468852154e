package io.millrace.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.tls.TlsFiles;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.ListStreamsRequest;
import io.millrace.proto.api.v1.ListStreamsResponse;
import io.millrace.server.config.ConfigLoader;
import io.millrace.server.config.ServerConfig;
import io.millrace.testkit.Await;
import io.millrace.testkit.Stalls;
import io.millrace.testkit.TestAuthority;
import io.millrace.testkit.TestPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two servers, each with files of its own; one calls the other, whose connections live for a second. */
class RenewedCertificatesTest {

    private static final TestAuthority AUTHORITY = new TestAuthority("authority");

    @TempDir
    Path dir;

    private final SystemEnvironment environment = new SystemEnvironment();
    private final ExecutorService executor = GrpcExecutor.create();
    private TlsFiles called;
    private TlsFiles calling;
    private GrpcEndpoint endpoint;
    private ServerChannels channels;
    private volatile Seen last = new Seen("", "");

    /** Whose certificates a call's connection was made with. */
    private record Seen(String server, String client) {}

    @BeforeEach
    void open() throws IOException {
        called = files("server");
        calling = files("client");
        ServerConfig config = ConfigLoader.of(
                Map.of("listen.grpc-port", String.valueOf(TestPorts.next()), "tls.max-connection-age", "1s"));
        endpoint = new GrpcEndpoint(
                config,
                Optional.of(called),
                List.of(ServerInterceptors.intercept(new NoStreams(), new Witness())),
                List.of(),
                List.of(),
                List.of(),
                executor,
                new Stalls().watch());
        channels = new ServerChannels(config, Optional.of(calling), executor);
    }

    @AfterEach
    void close() {
        channels.close();
        endpoint.close();
        executor.shutdownNow();
        environment.close();
    }

    @Test
    void noCallFailsWhileConnectionsAndCertificatesAreRenewed() throws IOException {
        call();
        assertThat(last).isEqualTo(new Seen("CN=server", "CN=client"));

        certify("server", "server 2");
        certify("client", "client 2");
        called.look();
        calling.look();

        Await.until("both are renewed", () -> {
            call();
            return last.equals(new Seen("CN=server 2", "CN=client 2"));
        });
    }

    /** A connection that resumed an earlier TLS session would show no certificate, and not be checked. */
    @Test
    void whoIsNotTrustedAnyMoreCannotComeBack() throws IOException {
        call();

        Files.writeString(dir.resolve("server.ca"), new TestAuthority("successor").certificate());
        called.look();

        Await.until("refused", () -> {
            try {
                call();
                return false;
            } catch (StatusRuntimeException e) {
                return GrpcErrors.fromStatus(e).code() == ErrorCode.UNAVAILABLE;
            }
        });
    }

    private void call() {
        var unused = AdminServiceGrpc.newBlockingStub(channels.to("127.0.0.1:" + endpoint.port()))
                .listStreams(ListStreamsRequest.getDefaultInstance());
    }

    private TlsFiles files(String whose) throws IOException {
        certify(whose, whose);
        Files.writeString(dir.resolve(whose + ".ca"), AUTHORITY.certificate());
        return new TlsFiles(
                new TlsFiles.Paths(
                        Optional.of(dir.resolve(whose + ".crt")),
                        Optional.of(dir.resolve(whose + ".key")),
                        Optional.of(dir.resolve(whose + ".ca"))),
                environment.time());
    }

    private void certify(String whose, String name) throws IOException {
        AUTHORITY
                .certify(name, Instant.parse("2100-01-01T00:00:00Z"))
                .write(dir.resolve(whose + ".crt"), dir.resolve(whose + ".key"));
    }

    private final class Witness implements ServerInterceptor {

        @Override
        public <Q, A> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
            SSLSession session = Objects.requireNonNull(call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION));
            try {
                last = new Seen(name(session.getLocalCertificates()), name(session.getPeerCertificates()));
            } catch (SSLPeerUnverifiedException e) {
                last = new Seen(name(session.getLocalCertificates()), "nobody");
            }
            return next.startCall(call, headers);
        }

        private static String name(Certificate[] chain) {
            return ((X509Certificate) chain[0]).getSubjectX500Principal().getName();
        }
    }

    private static final class NoStreams extends AdminServiceGrpc.AdminServiceImplBase {

        @Override
        public void listStreams(ListStreamsRequest request, StreamObserver<ListStreamsResponse> caller) {
            caller.onNext(ListStreamsResponse.getDefaultInstance());
            caller.onCompleted();
        }
    }
}
