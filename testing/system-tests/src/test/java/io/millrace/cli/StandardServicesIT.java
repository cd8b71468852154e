package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServerReflectionResponse;
import io.grpc.reflection.v1.ServiceResponse;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.millrace.cli.dev.DevSettings;
import io.millrace.client.IdentityDescription;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewAccessKey;
import io.millrace.common.auth.CallSignature;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.server.Server;
import io.millrace.server.config.ConfigLoader;
import io.millrace.testkit.Await;
import io.millrace.testkit.TestPorts;
import io.millrace.testkit.cluster.TestCluster;
import io.millrace.testkit.cluster.TestClusterBuilder;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Calls gRPC's health and reflection services of a real server with the standard stubs. */
class StandardServicesIT {

    private static final HealthCheckRequest SERVER = HealthCheckRequest.getDefaultInstance();
    private static final String ADMIN = "millrace.api.v1.AdminService";
    private static final String INTERNAL = "millrace.internal.v1.ControllerService";
    private static final String V1 = "grpc.reflection.v1.ServerReflection";
    private static final String V1_ALPHA = "grpc.reflection.v1alpha.ServerReflection";
    private static final ServerReflectionRequest LIST =
            ServerReflectionRequest.newBuilder().setListServices("").build();

    @TempDir
    Path directory;

    private final SystemEnvironment environment = new SystemEnvironment();
    private Server server;
    private ManagedChannel channel;

    private void start(String authentication) {
        int grpcPort = TestPorts.next();
        int raftPort = TestPorts.next();
        Map<String, String> settings = new HashMap<>(DevSettings.FRUGAL);
        settings.remove("gateway.authentication");
        settings.putAll(Map.of(
                "roles",
                "controller",
                "node.id",
                "only",
                "cluster.controllers",
                "only@127.0.0.1:" + grpcPort + ":" + raftPort,
                "cluster.secret",
                TestCluster.SECRET,
                "security.authentication",
                authentication,
                "data.dir",
                directory.toString(),
                "listen.grpc-port",
                String.valueOf(grpcPort),
                "listen.raft-port",
                String.valueOf(raftPort),
                "listen.admin-port",
                String.valueOf(TestPorts.next()),
                "console.port",
                "0"));
        server = new Server(ConfigLoader.of(settings), TestClusterBuilder.context(environment));
        server.start();
        Await.until("the server is ready", () -> server.readiness().isReady());
        connect();
    }

    private String endpoint() {
        return "127.0.0.1:" + server.config().listen().grpcPort();
    }

    private void connect() {
        channel = Grpc.newChannelBuilder(endpoint(), InsecureChannelCredentials.create())
                .build();
    }

    @AfterEach
    void stop() {
        channel.shutdownNow();
        server.close();
        environment.close();
    }

    @Test
    void healthFollowsReadinessAndAStopEndsOpenCalls() {
        start("optional");
        Responses<HealthCheckResponse> watch = watch(channel, SERVER);
        Responses<HealthCheckResponse> unknown = watch(channel, named(INTERNAL));
        Responses<ServerReflectionResponse> reflection = reflect(channel, V1, LIST);
        assertThat(watch.first().getStatus()).isEqualTo(ServingStatus.SERVING);
        assertThat(unknown.first().getStatus()).isEqualTo(ServingStatus.SERVICE_UNKNOWN);
        assertThat(check(channel, named(ADMIN))).isEqualTo(ServingStatus.SERVING);
        assertThat(code(catchThrowable(() -> check(channel, named("absent"))))).isEqualTo(Status.Code.NOT_FOUND);

        server.holdReadiness(Optional.of("the test says so"));
        assertThat(check(channel, SERVER)).isEqualTo(ServingStatus.NOT_SERVING);
        watch.awaitLatest(ServingStatus.NOT_SERVING);

        server.holdReadiness(Optional.empty());
        watch.awaitLatest(ServingStatus.SERVING);

        server.close();
        assertThat(List.of(watch.failure(), unknown.failure(), reflection.failure()))
                .allSatisfy(failure -> assertThat(failure).hasMessageContaining("this server is stopping"));
        watch.awaitLatest(ServingStatus.NOT_SERVING);
    }

    @Test
    void reflectionShowsOnlyThePublicApiToALimitedNumberOfCalls() {
        start("optional");
        for (String version : List.of(V1, V1_ALPHA)) {
            assertThat(reflect(channel, version, LIST)
                            .first()
                            .getListServicesResponse()
                            .getServiceList())
                    .extracting(ServiceResponse::getName)
                    .contains(ADMIN, HealthGrpc.SERVICE_NAME, V1, V1_ALPHA)
                    .allMatch(name -> name.startsWith("millrace.api.v1.") || name.startsWith("grpc."));
            assertThat(describe(version, ADMIN).hasFileDescriptorResponse()).isTrue();
            assertThat(describe(version, INTERNAL).getErrorResponse().getErrorCode())
                    .isEqualTo(Status.Code.NOT_FOUND.value());
        }

        // The six calls above are still open.
        for (int open = 6; open < 100; open++) {
            var unused = reflect(channel, V1, LIST).first();
        }
        assertThat(GrpcErrors.fromStatus(reflect(channel, V1, LIST).failure()).code())
                .isEqualTo(ErrorCode.LIMIT_EXCEEDED);
        assertThat(watch(channel, SERVER).first().getStatus()).isEqualTo(ServingStatus.SERVING);

        channel.shutdownNow();
        connect();
        Await.until(
                "the closed calls no longer count",
                () -> reflect(channel, V1, LIST).isAnswered());
    }

    @Test
    void callersNeedCredentialsButNoPermission() {
        start("required");
        assertThat(List.of(
                        catchThrowable(() -> check(channel, SERVER)),
                        watch(channel, SERVER).failure(),
                        reflect(channel, V1, LIST).failure(),
                        reflect(channel, V1_ALPHA, LIST).failure()))
                .extracting(StandardServicesIT::code)
                .containsOnly(Status.Code.UNAUTHENTICATED);

        try (MillraceClient operator = MillraceClient.builder()
                .endpoint(endpoint())
                .clusterSecret(TestCluster.SECRET)
                .build()) {
            operator.access().putIdentity(new IdentityDescription("user/nobody", List.of(), List.of()));
            NewAccessKey key = operator.access().createAccessKey("nobody", "");
            assertThat(check(signed(key, HealthGrpc.getCheckMethod()), SERVER)).isEqualTo(ServingStatus.SERVING);
            Responses<HealthCheckResponse> watch = watch(signed(key, HealthGrpc.getWatchMethod()), SERVER);
            Responses<ServerReflectionResponse> reflection = reflect(signed(key, method(V1)), V1, LIST);
            assertThat(watch.isAnswered() && reflection.isAnswered()).isTrue();

            operator.admin().deleteAccessKey(key.key().id());
            assertThat(List.of(watch.failure(), reflection.failure()))
                    .allSatisfy(failure -> assertThat(failure).hasMessageContaining("call again"));
        }
    }

    private Channel signed(NewAccessKey key, MethodDescriptor<?, ?> method) {
        Metadata headers = new Metadata();
        long seconds = environment.time().wallMillis() / 1000;
        headers.put(
                Metadata.Key.of(CallSignature.HEADER, Metadata.ASCII_STRING_MARSHALLER),
                CallSignature.of(key.key().id(), key.secret(), method.getFullMethodName(), seconds)
                        .text());
        return ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    private static Status.Code code(Throwable failure) {
        return Status.fromThrowable(failure).getCode();
    }

    private static HealthCheckRequest named(String service) {
        return HealthCheckRequest.newBuilder().setService(service).build();
    }

    private static ServingStatus check(Channel channel, HealthCheckRequest request) {
        return HealthGrpc.newBlockingStub(channel).check(request).getStatus();
    }

    private static Responses<HealthCheckResponse> watch(Channel channel, HealthCheckRequest request) {
        Responses<HealthCheckResponse> responses = new Responses<>();
        HealthGrpc.newStub(channel).watch(request, responses);
        return responses;
    }

    private ServerReflectionResponse describe(String version, String symbol) {
        return reflect(
                        channel,
                        version,
                        ServerReflectionRequest.newBuilder()
                                .setFileContainingSymbol(symbol)
                                .build())
                .first();
    }

    /** Sends one request, and leaves the call open. */
    private static Responses<ServerReflectionResponse> reflect(
            Channel channel, String version, ServerReflectionRequest request) {
        Responses<ServerReflectionResponse> responses = new Responses<>();
        ClientCalls.asyncBidiStreamingCall(channel.newCall(method(version), CallOptions.DEFAULT), responses)
                .onNext(request);
        return responses;
    }

    /** Both versions have the same messages. */
    private static MethodDescriptor<ServerReflectionRequest, ServerReflectionResponse> method(String version) {
        return ServerReflectionGrpc.getServerReflectionInfoMethod().toBuilder()
                .setFullMethodName(version + "/ServerReflectionInfo")
                .build();
    }

    private static final class Responses<T> implements StreamObserver<T> {

        private final List<T> all = new CopyOnWriteArrayList<>();
        private volatile @Nullable Throwable failure;

        @Override
        public void onNext(T response) {
            all.add(response);
        }

        @Override
        public void onError(Throwable cause) {
            failure = cause;
        }

        @Override
        public void onCompleted() {
            failure = new IllegalStateException("the server completed the call");
        }

        boolean isAnswered() {
            Await.until("the call is answered or ends", () -> !all.isEmpty() || failure != null);
            return !all.isEmpty();
        }

        T first() {
            assertThat(isAnswered()).as("answered, not ended by %s", failure).isTrue();
            return all.get(0);
        }

        void awaitLatest(ServingStatus status) {
            HealthCheckResponse wanted =
                    HealthCheckResponse.newBuilder().setStatus(status).build();
            Await.until("the latest status is " + status, () -> wanted.equals(all.get(all.size() - 1)), all::toString);
        }

        Throwable failure() {
            Await.until("the call ends", () -> failure != null);
            return Objects.requireNonNull(failure);
        }
    }
}
