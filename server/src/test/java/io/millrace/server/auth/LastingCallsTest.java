package io.millrace.server.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.millrace.common.auth.CallSignature;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.proto.api.v1.SubscribeEvent;
import io.millrace.proto.api.v1.SubscribeRequest;
import io.millrace.proto.storage.v1.IdentityState;
import io.millrace.server.config.Authentication;
import io.millrace.server.config.ConfigLoader;
import io.millrace.server.grpc.GrpcEndpoint;
import io.millrace.testkit.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.Date;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Subscriptions over a real port, whose callers lose what let them in. */
class LastingCallsTest {

    private static final SubscribeRequest REQUEST =
            SubscribeRequest.newBuilder().setStreamName("orders").build();

    private final GuardedPort port = new GuardedPort();
    private final Pushes pushes = new Pushes();
    private GrpcEndpoint endpoint;

    @BeforeEach
    void open() throws IOException {
        endpoint = port.open(List.of(pushes.bindService()), List.of());
        allow("user/nobody", "Consumer");
    }

    @AfterEach
    void close() {
        port.close();
    }

    @Test
    void goOnForDaysAsLongAsTheirCallersMayMakeThem() {
        Iterator<SubscribeEvent> events = subscribe(signed("NOBODY"));
        port.env.runFor(Duration.ofDays(2));
        pushes.push();
        assertThat(events.next()).isNotNull();
    }

    @Test
    void endWhenAPolicyDoesNotAllowThemAnyMore() {
        Iterator<SubscribeEvent> events = subscribe(signed("NOBODY"));
        allow("user/nobody", "Producer");
        port.env.runFor(LastingCalls.PAUSE);
        assertThat(end(events))
                .returns(ErrorCode.ACCESS_DENIED, MillraceException::code)
                .hasMessageContaining("user/nobody is not authorized to perform: kinesis:SubscribeToShard");
        Await.until("the handler knows", () -> pushes.isCancelled);
    }

    /** A client calls again after UNAVAILABLE, and is told then what is wrong. */
    @Test
    void endWhenTheirKeyIsDeleted() {
        Iterator<SubscribeEvent> events = subscribe(signed("NOBODY"));
        port.learn(MetadataRecords.accessKeyGone("NOBODY"));
        port.env.runFor(LastingCalls.PAUSE);
        assertThat(end(events))
                .returns(ErrorCode.UNAVAILABLE, MillraceException::code)
                .hasMessageContaining("there is no access key NOBODY");
        assertThat(GrpcErrors.fromStatus(catchThrowable(() -> subscribe(signed("NOBODY"))))
                        .code())
                .isEqualTo(ErrorCode.UNAUTHENTICATED);
    }

    @Test
    void endWhenCallsWithoutCredentialsAreNotServedAnyMore() {
        port.setting = Authentication.REPORT;
        Iterator<SubscribeEvent> events = subscribe(new Metadata());
        port.env.runFor(LastingCalls.PAUSE);
        port.setting = Authentication.REQUIRED;
        port.env.runFor(LastingCalls.PAUSE);
        assertThat(end(events).code()).isEqualTo(ErrorCode.UNAVAILABLE);
    }

    @Test
    void endWithTheirToken() throws Exception {
        RSAKey key = new RSAKeyGenerator(2048).keyID("rsa").generate();
        try (TestProvider provider = new TestProvider(key);
                GuardedPort withTokens = new GuardedPort()) {
            withTokens.tokens = TokenIssuers.of(
                    ConfigLoader.of(Map.of(
                                    "security.oidc.issuer", provider.issuer(), "security.oidc.audience", "millrace"))
                            .security(),
                    withTokens.env,
                    Runnable::run);
            withTokens.learn(identity("group/shops", "Consumer"));
            GrpcEndpoint opened = withTokens.open(List.of(pushes.bindService()), List.of());
            String token = TestProvider.token(
                    key,
                    new JWTClaimsSet.Builder()
                            .issuer(provider.issuer())
                            .audience("millrace")
                            .subject("alice")
                            .claim("groups", "shops")
                            .expirationTime(new Date(withTokens.env.time().wallMillis() + 600_000))
                            .build());
            Metadata bearer = new Metadata();
            bearer.put(Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), "Bearer " + token);
            Iterator<SubscribeEvent> events = subscribe(withTokens.strangers(opened), bearer);
            withTokens.env.runFor(Duration.ofMinutes(10));
            pushes.push();
            assertThat(events.next()).isNotNull();
            withTokens.env.runFor(Duration.ofMinutes(2));
            assertThat(end(events))
                    .returns(ErrorCode.UNAVAILABLE, MillraceException::code)
                    .hasMessageContaining("the token expired");
        }
    }

    private void allow(String identity, String policy) {
        port.learn(identity(identity, policy));
    }

    private static io.millrace.proto.storage.v1.MetadataRecord identity(String name, String policy) {
        return MetadataRecords.identity(
                IdentityState.newBuilder().setName(name).addPolicies(policy).build());
    }

    private Metadata signed(String id) {
        Metadata headers = new Metadata();
        headers.put(
                Metadata.Key.of(CallSignature.HEADER, Metadata.ASCII_STRING_MARSHALLER),
                CallSignature.of(
                                id,
                                "secret",
                                StreamServiceGrpc.getSubscribeMethod().getFullMethodName(),
                                port.nowSeconds())
                        .text());
        return headers;
    }

    private Iterator<SubscribeEvent> subscribe(Metadata headers) {
        return subscribe(port.strangers(endpoint), headers);
    }

    /** Returns when the first event is there. */
    private static Iterator<SubscribeEvent> subscribe(Channel channel, Metadata headers) {
        Iterator<SubscribeEvent> events = StreamServiceGrpc.newBlockingStub(
                        ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(headers)))
                .subscribe(REQUEST);
        assertThat(events.next()).isNotNull();
        return events;
    }

    private static MillraceException end(Iterator<SubscribeEvent> events) {
        return GrpcErrors.fromStatus(catchThrowable(events::next));
    }

    /** Pushes one event at once, and others when it is told to. */
    private static final class Pushes extends StreamServiceGrpc.StreamServiceImplBase {

        private volatile StreamObserver<SubscribeEvent> subscriber;
        private volatile boolean isCancelled;

        @Override
        public void subscribe(SubscribeRequest request, StreamObserver<SubscribeEvent> observer) {
            ((ServerCallStreamObserver<SubscribeEvent>) observer).setOnCancelHandler(() -> isCancelled = true);
            subscriber = observer;
            push();
        }

        void push() {
            subscriber.onNext(SubscribeEvent.getDefaultInstance());
        }
    }
}
