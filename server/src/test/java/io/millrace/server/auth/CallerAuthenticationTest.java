package io.millrace.server.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.grpc.Channel;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.millrace.common.auth.CallSignature;
import io.millrace.common.auth.Callers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.node.peer.Peers;
import io.millrace.proto.api.v1.AccessServiceGrpc;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.api.v1.DeleteIdentityRequest;
import io.millrace.proto.api.v1.GetCallerRequest;
import io.millrace.proto.api.v1.PutRecordsRequest;
import io.millrace.proto.api.v1.PutRecordsResponse;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.server.config.Authentication;
import io.millrace.server.grpc.GrpcEndpoint;
import io.millrace.testkit.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Calls over a real port. */
class CallerAuthenticationTest {

    private static final String METHOD = AccessServiceGrpc.getGetCallerMethod().getFullMethodName();

    private final GuardedPort port = new GuardedPort();
    private final AtomicReference<Caller> callerOfPut = new AtomicReference<>();
    private GrpcEndpoint endpoint;

    @BeforeEach
    void open() throws IOException {
        endpoint = port.open(List.of(new WhoAmI().bindService(), new Records().bindService()), List.of());
    }

    @AfterEach
    void close() {
        port.close();
    }

    @Test
    void takesASignatureOfAKeyOfTheClusterOrOfTheSettings() {
        assertThat(call(port.strangers(endpoint), signed("ADMIN", "secret")))
                .returns("user/admin", Caller::getPrincipal)
                .returns("ADMIN", Caller::getAccessKeyId)
                .returns("127.0.0.1", Caller::getSourceIp);
        assertThat(call(port.strangers(endpoint), signed("OWN", "own secret")).getPrincipal())
                .isEqualTo("user/admin");
    }

    @Test
    void refusesWrongCredentialssWhateverTheRule() {
        for (Authentication rule : List.of(Authentication.REQUIRED, Authentication.REPORT, Authentication.OPTIONAL)) {
            port.setting = rule;
            assertRefused(signed("ADMIN", "other"), "not signed with the secret of access key ADMIN");
            assertRefused(signed("STRANGER", "secret"), "there is no access key STRANGER");
        }
    }

    /** Who has the right key is served at once, from the same address too, and each guess is in the log. */
    @Test
    void letsThoseWaitWhoGuess() throws IOException {
        for (int i = 0; i < FailedAuthentications.AT_ONCE; i++) {
            assertRefused(signed("ADMIN", "guess " + i), "not signed with the secret");
        }
        CompletableFuture<Throwable> refusal = CompletableFuture.supplyAsync(
                () -> catchThrowable(() -> call(port.strangers(endpoint), signed("ADMIN", "x"))));
        Await.until("a refusal waits", () -> !port.waiting.isEmpty());
        assertThat(call(port.strangers(endpoint), signed("ADMIN", "secret")).getPrincipal())
                .isEqualTo("user/admin");
        assertThat(refusal).isNotDone();
        port.waiting.remove().run();
        assertThat(GrpcErrors.fromStatus(refusal.join()).code()).isEqualTo(ErrorCode.UNAUTHENTICATED);
        port.close();
        assertThat(Files.readAllLines(port.logs.resolve("access.log")))
                .filteredOn(line -> line.contains("\"errorCode\":\"UNAUTHENTICATED\""))
                .hasSize(FailedAuthentications.AT_ONCE + 1);
    }

    @Test
    void aChangeWithTheClusterSecretIsLoggedButNotTheRoutineOfServers() throws IOException {
        Channel withSecret = port.servers(endpoint);
        DeleteIdentityRequest request =
                DeleteIdentityRequest.newBuilder().setName("user/ann").build();
        assertThat(Callers.isServer(call(withSecret, new Metadata()))).isTrue();
        for (Channel channel : List.of(withSecret, Callers.callFor(Callers.AS_SERVER, withSecret))) {
            assertThatThrownBy(() -> AccessServiceGrpc.newBlockingStub(channel).deleteIdentity(request))
                    .hasMessageContaining("unimplemented");
        }
        port.close();

        assertThat(Files.readAllLines(port.logs.resolve("access.log")))
                .singleElement()
                .asString()
                .contains("DeleteIdentity", "\"principal\":\"server\"", "user/ann");
    }

    @Test
    void refusesSignaturesOfAnotherTime() {
        Metadata signed = signed("ADMIN", "secret");
        port.env.runFor(Duration.ofSeconds(299));
        assertThat(call(port.strangers(endpoint), signed).getPrincipal()).isEqualTo("user/admin");
        port.env.runFor(Duration.ofSeconds(2));
        assertRefused(signed, "correct the client's clock");
    }

    @Test
    void servesCallsWithoutCredentialsAsTheSettingSays() {
        assertRefused(new Metadata(), "security.authentication: report");
        port.setting = Authentication.REPORT;
        assertThat(call(port.strangers(endpoint), new Metadata()).getPrincipal())
                .isEqualTo("anonymous");
        assertThat(counted()).isEqualTo(1);
        port.setting = Authentication.OPTIONAL;
        assertThat(call(port.strangers(endpoint), new Metadata()).getPrincipal())
                .isEqualTo("anonymous");
        assertThat(counted()).isEqualTo(1);
    }

    @Test
    void believesOnlyServersWhoseCallTheyPassOn() {
        Metadata passedOn = new Metadata();
        passedOn.put(Callers.FORWARDED, "1");
        passedOn.put(
                Callers.HEADER, Caller.newBuilder().setPrincipal("user/alice").build());
        assertThat(call(port.servers(endpoint), passedOn).getPrincipal()).isEqualTo("user/alice");
        assertRefused(passedOn, "requires authentication");
        port.setting = Authentication.OPTIONAL;
        assertThat(call(port.strangers(endpoint), passedOn).getPrincipal()).isEqualTo("anonymous");
    }

    /** A client may put at any server; the one that leads the shard must take it from there. */
    @Test
    void servesRecordsThatANodePassesOn() throws Exception {
        Peers peers = new Peers(port.ofServers(), Duration.ofSeconds(10));
        Callable<PutRecordsResponse> put =
                () -> peers.put("127.0.0.1:" + endpoint.port(), PutRecordsRequest.getDefaultInstance())
                        .join();
        Caller alice = Caller.newBuilder().setPrincipal("user/alice").build();
        assertThat(Callers.contextOf(alice).call(put).getFailedCount()).isEqualTo(7);
        assertThat(callerOfPut.get()).isEqualTo(alice);
    }

    @Test
    void aCallThatIsPassedOnWithoutACallerIsAnonymous() {
        Metadata passedOn = new Metadata();
        passedOn.put(Callers.FORWARDED, "1");
        assertThat(codeOf(() -> call(port.servers(endpoint), passedOn))).isEqualTo(ErrorCode.UNAUTHENTICATED);
    }

    @Test
    void knowsServersThatCallForThemselves() {
        assertThat(call(port.servers(endpoint), new Metadata()).getPrincipal()).isEqualTo("server");
    }

    @Test
    void sendsCallersToAnotherServerWhileItKnowsNothing() {
        port.image = MetadataImage.EMPTY;
        assertThat(codeOf(() -> call(port.strangers(endpoint), signed("ADMIN", "secret"))))
                .isEqualTo(ErrorCode.NO_LEADER);
    }

    @Test
    void goesByTheClustersAgeUnlessToldOtherwise() {
        ClusterView exposed = new ClusterView(() -> port.image, () -> Authentication.AUTOMATIC, true);
        assertThat(exposed.anonymousCalls()).isEqualTo(Authentication.REQUIRED);
        port.image = GuardedPort.cluster(0);
        assertThat(exposed.anonymousCalls()).isEqualTo(Authentication.REPORT);
        assertThat(new ClusterView(() -> port.image, () -> Authentication.AUTOMATIC, false).anonymousCalls())
                .isEqualTo(Authentication.OPTIONAL);
    }

    private Metadata signed(String id, String secret) {
        Metadata headers = new Metadata();
        headers.put(
                Metadata.Key.of(CallSignature.HEADER, Metadata.ASCII_STRING_MARSHALLER),
                CallSignature.of(id, secret, METHOD, port.env.time().wallMillis() / 1000)
                        .text());
        return headers;
    }

    private void assertRefused(Metadata headers, String why) {
        MillraceException refusal =
                GrpcErrors.fromStatus(catchThrowable(() -> call(port.strangers(endpoint), headers)));
        assertThat(refusal.code()).isEqualTo(ErrorCode.UNAUTHENTICATED);
        assertThat(refusal).hasMessageContaining(why);
    }

    private Caller call(Channel from, Metadata headers) {
        return AccessServiceGrpc.newBlockingStub(from)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                .getCaller(GetCallerRequest.getDefaultInstance());
    }

    private double counted() {
        return port.metrics.getSampleValue("millrace_anonymous_calls_total");
    }

    private static ErrorCode codeOf(Runnable call) {
        return GrpcErrors.fromStatus(catchThrowable(call::run)).code();
    }

    private final class Records extends StreamServiceGrpc.StreamServiceImplBase {

        @Override
        public void putRecords(PutRecordsRequest request, StreamObserver<PutRecordsResponse> observer) {
            callerOfPut.set(Callers.current());
            observer.onNext(PutRecordsResponse.newBuilder().setFailedCount(7).build());
            observer.onCompleted();
        }
    }

    private static final class WhoAmI extends AccessServiceGrpc.AccessServiceImplBase {

        @Override
        public void getCaller(GetCallerRequest request, StreamObserver<Caller> observer) {
            observer.onNext(Callers.current());
            observer.onCompleted();
        }
    }
}
