package io.millrace.server.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.millrace.common.auth.Callers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.proto.api.v1.AccessServiceGrpc;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.api.v1.GetCallerRequest;
import io.millrace.proto.api.v1.ListPoliciesRequest;
import io.millrace.proto.api.v1.ListPoliciesResponse;
import io.millrace.proto.storage.v1.IdentityState;
import io.millrace.server.config.Authentication;
import io.millrace.server.config.ConfigLoader;
import io.millrace.server.grpc.GrpcEndpoint;
import java.io.IOException;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Calls with a provider's tokens over a real port. */
class BearerCallsTest {

    private static RSAKey key;

    private GuardedPort port = new GuardedPort();
    private TestProvider provider;
    private GrpcEndpoint endpoint;

    @BeforeAll
    static void makeKey() throws JOSEException {
        key = new RSAKeyGenerator(2048).keyID("rsa").generate();
    }

    @BeforeEach
    void open() throws IOException {
        provider = new TestProvider(key);
        port.tokens = TokenIssuers.of(
                ConfigLoader.of(Map.of("security.oidc.issuer", provider.issuer(), "security.oidc.audience", "millrace"))
                        .security(),
                port.env,
                Runnable::run);
        endpoint = port.open(List.of(new Access().bindService()), List.of());
    }

    @AfterEach
    void close() {
        port.close();
        provider.close();
    }

    /** With all its groups the token is longer than gRPC lets headers be by itself. */
    @Test
    void areOfTheTokensOwner() throws JOSEException {
        List<String> groups = IntStream.range(100, 300)
                .mapToObj(i -> "e2a6cb4e-5a52-4d3a-93c1-000000000" + i)
                .toList();
        Caller alice = caller(token(groups));
        assertThat(alice.getPrincipal()).isEqualTo(alice());
        assertThat(alice.getGroupsList()).isEqualTo(groups);
    }

    @Test
    void mayWhatTheGroupsMay() throws JOSEException {
        String token = token(List.of("operators"));
        assertThat(codeOf(() -> policies(token))).isEqualTo(ErrorCode.ACCESS_DENIED);
        allow("group/operators");
        assertThat(policies(token)).isNotNull();
        assertThat(codeOf(() -> policies(token(List.of())))).isEqualTo(ErrorCode.ACCESS_DENIED);
    }

    @Test
    void areAnonymousWhereNobodyNeedsACredentialsUntilSomebodySaysWhatTheyMay() throws JOSEException {
        port.setting = Authentication.OPTIONAL;
        String token = token(List.of("shops"));
        assertThat(caller(token)).returns("anonymous", Caller::getPrincipal).returns(0, Caller::getGroupsCount);
        allow("group/shops");
        assertThat(caller(token).getPrincipal()).isEqualTo(alice());
        assertThat(caller(token(List.of())).getPrincipal()).isEqualTo("anonymous");
        allow(alice());
        assertThat(caller(token(List.of())).getPrincipal()).isEqualTo(alice());
    }

    @Test
    void areRefusedWithAWrongTokenWhateverTheRule() {
        for (Authentication rule : List.of(Authentication.REQUIRED, Authentication.OPTIONAL)) {
            port.setting = rule;
            MillraceException refusal = GrpcErrors.fromStatus(catchThrowable(() -> caller("secret")));
            assertThat(refusal.code()).isEqualTo(ErrorCode.UNAUTHENTICATED);
            assertThat(refusal).hasMessageContaining("the token is not a JWT").hasMessageNotContaining("secret");
        }
    }

    /** A proxy in front may have its own use for the header. */
    @Test
    void mayHaveAnyTokenWhereNoProviderIsSet() throws IOException {
        port.close();
        port = new GuardedPort();
        endpoint = port.open(List.of(new Access().bindService()), List.of());
        port.setting = Authentication.OPTIONAL;
        assertThat(caller("secret").getPrincipal()).isEqualTo("anonymous");
    }

    private String alice() {
        return "oidc/" + provider.issuer().replace("http://", "") + "/alice";
    }

    private void allow(String identity) {
        port.learn(MetadataRecords.identity(IdentityState.newBuilder()
                .setName(identity)
                .addPolicies("Administrator")
                .build()));
    }

    private String token(List<String> groups) throws JOSEException {
        return TestProvider.token(
                key,
                new JWTClaimsSet.Builder()
                        .issuer(provider.issuer())
                        .audience("millrace")
                        .subject("alice")
                        .expirationTime(new Date(port.env.time().wallMillis() + 60_000))
                        .claim("groups", groups)
                        .build());
    }

    private Caller caller(String token) {
        return AccessServiceGrpc.newBlockingStub(with(token)).getCaller(GetCallerRequest.getDefaultInstance());
    }

    private ListPoliciesResponse policies(String token) {
        return AccessServiceGrpc.newBlockingStub(with(token)).listPolicies(ListPoliciesRequest.getDefaultInstance());
    }

    private Channel with(String token) {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), "bearer " + token);
        return ClientInterceptors.intercept(
                port.strangers(endpoint), MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    private static ErrorCode codeOf(ThrowingCallable call) {
        return GrpcErrors.fromStatus(catchThrowable(call)).code();
    }

    private static final class Access extends AccessServiceGrpc.AccessServiceImplBase {

        @Override
        public void getCaller(GetCallerRequest request, StreamObserver<Caller> observer) {
            observer.onNext(Callers.current());
            observer.onCompleted();
        }

        @Override
        public void listPolicies(ListPoliciesRequest request, StreamObserver<ListPoliciesResponse> observer) {
            observer.onNext(ListPoliciesResponse.getDefaultInstance());
            observer.onCompleted();
        }
    }
}
