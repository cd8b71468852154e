package io.millrace.kafkaclients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.TlsChannelCredentials;
import io.millrace.client.IdentityDescription;
import io.millrace.client.MillraceClient;
import io.millrace.common.auth.CallSignature;
import io.millrace.common.auth.Callers;
import io.millrace.common.tls.TlsFiles;
import io.millrace.proto.api.v1.AccessServiceGrpc;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.api.v1.GetCallerRequest;
import io.millrace.proto.internal.v1.AuditServiceGrpc;
import io.millrace.proto.internal.v1.CheckpointServiceGrpc;
import io.millrace.proto.internal.v1.ControllerServiceGrpc;
import io.millrace.proto.internal.v1.DiagnosticsServiceGrpc;
import io.millrace.proto.internal.v1.MembershipServiceGrpc;
import io.millrace.proto.internal.v1.MoveServiceGrpc;
import io.millrace.proto.internal.v1.NodeServiceGrpc;
import io.millrace.proto.internal.v1.PurgeServiceGrpc;
import io.millrace.proto.internal.v1.QueueTransferServiceGrpc;
import io.millrace.proto.internal.v1.SettingsServiceGrpc;
import io.millrace.proto.internal.v1.ShareGroupServiceGrpc;
import io.millrace.proto.internal.v1.SweepServiceGrpc;
import io.millrace.proto.internal.v1.TierServiceGrpc;
import io.millrace.server.config.ListenConfig;
import io.millrace.testkit.Await;
import io.millrace.testkit.TestAuthority;
import io.millrace.testkit.TestIssuer;
import io.millrace.testkit.cluster.TestCluster;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.http.HttpClient;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.utils.Utils;
import org.apache.ratis.proto.grpc.AdminProtocolServiceGrpc;
import org.apache.ratis.proto.grpc.RaftClientProtocolServiceGrpc;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.ServiceDescriptor;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.sts.StsClient;

/** Tries every port and internal service of a real server with every kind of credential. Each identity is an administrator. */
class PortCredentialsIT {
    private static final TestAuthority SERVERS = new TestAuthority("servers");
    private static final TestAuthority CLIENTS = new TestAuthority("clients");
    private static final Instant LATER = Instant.parse("2100-01-01T00:00:00Z");

    private static final Map<String, Login> LOGINS = new HashMap<>();

    @TempDir
    static Path directory;

    private static TestIssuer issuer;
    private static TestCluster cluster;

    /** What a client presents, as far as each protocol has a place for it. */
    private static final class Login {
        String name = "";
        String secret = "";
        String sessionToken = "";
        String bearer = "";
        String clusterSecret = "";
        Optional<TestAuthority.Certified> certificate = Optional.empty();

        void use(String user, String password) {
            name = user;
            secret = password;
        }
    }

    @BeforeAll
    static void start() throws IOException {
        issuer = new TestIssuer();
        // The Raft port of a single server admits nobody.
        cluster = TestCluster.builder(directory)
                .servers(3)
                .secured()
                .settings(issuer.settings())
                .settings(Logins.serverSettings(directory, SERVERS, CLIENTS))
                .setting("gateway.certificate", "")
                .setting("gateway.private-key", "")
                .start();
        try (MillraceClient operator = MillraceClient.builder()
                .endpoint(cluster.endpoint())
                .tls(directory.resolve("ca.crt"))
                .clusterSecret(TestCluster.SECRET)
                .build()) {
            for (String name : List.of("user/app", "role/app", "certificate/app", issuer.identity("app"))) {
                operator.access().putIdentity(new IdentityDescription(name, List.of("Administrator"), List.of()));
            }
            operator.access().setPassword("app", "secret");
        }
        login("nothing");
        login("an access key").use(TestCluster.OPERATOR, TestCluster.OPERATOR_SECRET);
        login("a password").use("app", "secret");
        login("a wrong password").use("app", "wrong");
        login("a token").bearer = issuer.token("app", "apps");
        login("the cluster secret").clusterSecret = TestCluster.SECRET;
        login("a client certificate").certificate = Optional.of(SERVERS.certifySubject("CN=app"));
        login("one for another host").certificate = Optional.of(SERVERS.certifySubject("CN=app", "app.example"));
        login("one for this host").certificate = Optional.of(SERVERS.certify("app", LATER));
        login("the same from the client authority").certificate = Optional.of(CLIENTS.certify("app", LATER));
        login("the same from a stranger").certificate =
                Optional.of(new TestAuthority("stranger").certify("app", LATER));
        try (StsClient sts = sts(login("an access key"))) {
            var granted = sts.assumeRole(
                            r -> r.roleArn("arn:aws:iam::000000000000:role/app").roleSessionName("test"))
                    .credentials();
            login("temporary credentials").use(granted.accessKeyId(), granted.secretAccessKey());
            login("temporary credentials").sessionToken = granted.sessionToken();
        }
    }

    private static Login login(String kind) {
        return LOGINS.computeIfAbsent(kind, absent -> new Login());
    }

    @AfterAll
    static void stop() {
        cluster.close();
        issuer.close();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            nothing                            | ''
            an access key                      | grpc kinesis kafka registry console
            a password                         | kafka registry
            a wrong password                   | ''
            temporary credentials              | kinesis
            a token                            | grpc kafka registry
            the cluster secret                 | grpc internal
            a client certificate               | grpc kafka
            one for another host               | grpc kafka
            one for this host                  | grpc raft kafka
            the same from the client authority | grpc kafka
            the same from a stranger           | ''
            """)
    void exactlyThesePortsAdmitIt(String kind, String expected) throws Exception {
        Login login = LOGINS.get(kind);
        TlsFiles files = files(login);
        ListenConfig ports = cluster.config(0).listen();
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(
                files.keys().stream().toArray(KeyManager[]::new),
                files.trust().stream().toArray(TrustManager[]::new),
                null);
        RegistryHttp http = new RegistryHttp(HttpClient.newBuilder().sslContext(tls), "https://127.0.0.1:");

        Map<String, Boolean> admitted = new LinkedHashMap<>();
        admitted.put(
                "grpc", grpc(login, files, ports.grpcPort(), Stream.of("millrace.api.v1.AccessService/GetCaller")));
        admitted.put("internal", grpc(login, files, ports.grpcPort(), internalMethods()));
        admitted.put(
                "raft",
                grpc(login, files, ports.raftPort(), methods(RaftServerProtocolServiceGrpc.getServiceDescriptor())));
        admitted.put(
                "raft administration",
                grpc(
                        login,
                        files,
                        ports.raftPort(),
                        Stream.concat(
                                methods(AdminProtocolServiceGrpc.getServiceDescriptor()),
                                methods(RaftClientProtocolServiceGrpc.getServiceDescriptor()))));
        admitted.put("kinesis", kinesis(login));
        admitted.put("kafka", kafka(login, tls));
        admitted.put(
                "registry",
                withHeaders(http, login)
                                .send("GET " + cluster.config(0).registry().port() + "/subjects", "")
                                .statusCode()
                        == 200);
        admitted.put("console", console(login, withHeaders(http, login)));
        assertThat(admitted.keySet().stream().filter(admitted::get).collect(Collectors.joining(" ")))
                .isEqualTo(expected);
    }

    private static Stream<String> internalMethods() {
        return Stream.of(
                        AuditServiceGrpc.getServiceDescriptor(),
                        CheckpointServiceGrpc.getServiceDescriptor(),
                        ControllerServiceGrpc.getServiceDescriptor(),
                        MembershipServiceGrpc.getServiceDescriptor(),
                        SweepServiceGrpc.getServiceDescriptor(),
                        MoveServiceGrpc.getServiceDescriptor(),
                        NodeServiceGrpc.getServiceDescriptor(),
                        PurgeServiceGrpc.getServiceDescriptor(),
                        QueueTransferServiceGrpc.getServiceDescriptor(),
                        DiagnosticsServiceGrpc.getServiceDescriptor(),
                        SettingsServiceGrpc.getServiceDescriptor(),
                        ShareGroupServiceGrpc.getServiceDescriptor(),
                        TierServiceGrpc.getServiceDescriptor())
                .flatMap(service -> service.getMethods().stream())
                .map(MethodDescriptor::getFullMethodName);
    }

    private static Stream<String> methods(ServiceDescriptor ofRatis) {
        return ofRatis.getMethods().stream().map(method -> method.getFullMethodName());
    }

    /** Returns whether the methods admit the caller, on which they must agree. */
    private static boolean grpc(Login login, TlsFiles files, int port, Stream<String> methods) {
        TlsChannelCredentials.Builder tls =
                TlsChannelCredentials.newBuilder().trustManager(files.trust().orElseThrow());
        files.keys().ifPresent(keys -> tls.keyManager(keys));
        ManagedChannel channel =
                Grpc.newChannelBuilderForAddress("127.0.0.1", port, tls.build()).build();
        try {
            Map<Boolean, List<String>> byOutcome =
                    methods.collect(Collectors.groupingBy(method -> admits(channel, method, login)));
            assertThat(byOutcome).hasSize(1);
            return byOutcome.containsKey(true);
        } finally {
            channel.shutdownNow();
        }
    }

    /** The call has no request, so an admitted one does nothing. */
    private static boolean admits(Channel channel, String method, Login login) {
        Metadata headers = new Metadata();
        if (!login.name.isEmpty()) {
            headers.put(
                    Metadata.Key.of(CallSignature.HEADER, Metadata.ASCII_STRING_MARSHALLER), signature(login, method));
        }
        if (!login.bearer.isEmpty()) {
            headers.put(Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), "Bearer " + login.bearer);
        }
        headers.put(
                Metadata.Key.of(Callers.CLUSTER_SECRET, Metadata.BINARY_BYTE_MARSHALLER),
                login.clusterSecret.getBytes(UTF_8));
        CompletableFuture<Status> ended = new CompletableFuture<>();
        ClientCall<GetCallerRequest, Caller> call = channel.newCall(
                AccessServiceGrpc.getGetCallerMethod().toBuilder()
                        .setFullMethodName(method)
                        .build(),
                CallOptions.DEFAULT.withDeadlineAfter(Await.LIMIT));
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        ended.complete(status);
                    }
                },
                headers);
        call.halfClose();
        call.request(1);
        Status status = ended.join();
        return switch (status.getCode()) {
            case OK, INTERNAL -> true;
            case UNAUTHENTICATED, PERMISSION_DENIED, UNAVAILABLE, UNKNOWN -> false;
            default -> throw new AssertionError(method + ": " + status);
        };
    }

    private static boolean kinesis(Login login) {
        try (StsClient sts = sts(login)) {
            return !sts.getCallerIdentity().arn().isEmpty();
        } catch (AwsServiceException rejected) {
            return false;
        }
    }

    private static StsClient sts(Login login) {
        return StsClient.builder()
                .endpointOverride(cluster.gateway(0))
                .region(Region.US_EAST_1)
                .httpClientBuilder(UrlConnectionHttpClient.builder())
                .credentialsProvider(
                        login.name.isEmpty()
                                ? AnonymousCredentialsProvider.create()
                                : StaticCredentialsProvider.create(
                                        login.sessionToken.isEmpty()
                                                ? AwsBasicCredentials.create(login.name, login.secret)
                                                : AwsSessionCredentials.create(
                                                        login.name, login.secret, login.sessionToken)))
                .build();
    }

    /** The port closes the connection of a client that it does not admit. */
    private static boolean kafka(Login login, SSLContext tls) {
        try (Socket socket = tls.getSocketFactory()
                .createSocket("127.0.0.1", cluster.config(0).kafka().port())) {
            socket.setSoTimeout((int) Await.LIMIT.toMillis());
            if (!login.name.isEmpty() || !login.bearer.isEmpty()) {
                boolean plain = login.bearer.isEmpty();
                // After version 0 of the handshake, the SASL message has no header.
                exchange(
                        socket,
                        request(new SaslHandshakeRequestData().setMechanism(plain ? "PLAIN" : "OAUTHBEARER"), 0));
                exchange(
                        socket,
                        (plain ? "\0" + login.name + "\0" + login.secret : "n,,\1auth=Bearer " + login.bearer + "\1\1")
                                .getBytes(UTF_8));
            }
            exchange(socket, request(Requests.metadata(false), 12));
            return true;
        } catch (IOException closed) {
            return false;
        }
    }

    private static byte[] request(ApiMessage body, int version) {
        RequestHeader header = new RequestHeader(ApiKeys.forId(body.apiKey()), (short) version, "test", 1);
        return Utils.toArray(RequestUtils.serialize(header.data(), header.headerVersion(), body, (short) version));
    }

    private static void exchange(Socket socket, byte[] frame) throws IOException {
        socket.getOutputStream()
                .write(ByteBuffer.allocate(Integer.BYTES + frame.length)
                        .putInt(frame.length)
                        .put(frame)
                        .array());
        DataInputStream in = new DataInputStream(socket.getInputStream());
        in.skipNBytes(in.readInt());
    }

    private static boolean console(Login login, RegistryHttp http) {
        int port = cluster.config(0).console().port();
        String cookie = login.name.isEmpty()
                ? ""
                : http.with("Content-Type", "application/json")
                        .send(
                                "POST " + port + "/api/sign-in",
                                "{\"signature\":\"" + signature(login, "millrace.console/SignIn") + "\"}")
                        .headers()
                        .firstValue("set-cookie")
                        .orElse("");
        return http.with("Cookie", cookie)
                        .send("GET " + port + "/api/streams", "")
                        .statusCode()
                == 200;
    }

    private static RegistryHttp withHeaders(RegistryHttp http, Login login) {
        if (!login.bearer.isEmpty()) {
            return http.with("Authorization", "Bearer " + login.bearer);
        }
        return login.name.isEmpty() ? http : http.as(login.name, login.secret);
    }

    private static String signature(Login login, String method) {
        return CallSignature.of(
                        login.name,
                        login.secret,
                        method,
                        cluster.environment().time().wallMillis() / 1000)
                .text();
    }

    private static TlsFiles files(Login login) throws IOException {
        Optional<Path> certificate = login.certificate.map(own -> directory.resolve("own.crt"));
        Optional<Path> key = login.certificate.map(own -> directory.resolve("own.key"));
        if (login.certificate.isPresent()) {
            login.certificate.get().write(certificate.orElseThrow(), key.orElseThrow());
        }
        return new TlsFiles(
                new TlsFiles.Paths(certificate, key, Optional.of(directory.resolve("ca.crt"))),
                cluster.environment().time());
    }
}
