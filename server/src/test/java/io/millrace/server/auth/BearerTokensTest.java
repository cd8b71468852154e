package io.millrace.server.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.PlainJWT;
import com.nimbusds.jwt.SignedJWT;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.server.auth.BearerTokens.Owner;
import io.millrace.server.config.ConfigLoader;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.IOException;
import java.text.ParseException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class BearerTokensTest {

    private static RSAKey rsa;
    private static ECKey curve;
    private static RSAKey other;

    private final SimulatedEnvironment env = new SimulatedEnvironment(1);

    /** What waits for the provider; it gets its answer when the test says so. */
    private final Queue<Runnable> fetches = new ArrayDeque<>();

    private TestProvider provider;
    private boolean gone;
    private BearerTokens tokens;

    @BeforeAll
    static void makeKeys() throws JOSEException {
        rsa = new RSAKeyGenerator(2048).keyID("rsa").generate();
        curve = new ECKeyGenerator(Curve.P_256).keyID("curve").generate();
        other = new RSAKeyGenerator(2048).keyID("other").generate();
    }

    @BeforeEach
    void open() throws IOException {
        provider = new TestProvider(rsa, curve);
        tokens = tokens(Map.of());
        fetch();
    }

    @AfterEach
    void close() {
        tokens.close();
        if (!gone) {
            provider.close();
        }
    }

    @Test
    void namesTheOwnerAndTheGroups() throws JOSEException {
        Owner alice = new Owner("oidc/" + provider.issuer().replace("http://", "") + "/alice", List.of("shops", "ops"));
        assertThat(tokens.owner(token(claims -> claims))).isEqualTo(alice);
        assertThat(tokens.owner(TestProvider.token(curve, claims().build()))).isEqualTo(alice);
        assertThat(tokens.owner(token(claims -> claims.claim("groups", "shops")))
                        .groups())
                .containsExactly("shops");
        assertThat(tokens.owner(token(claims -> claims.claim("groups", List.of("/shops/berlin", "ops"))))
                        .groups())
                .containsExactly("shops/berlin", "ops");
        assertThat(tokens.owner(token(claims -> claims.claim("groups", null))).groups())
                .isEmpty();
    }

    @Test
    void readsTheClaimsThatTheSettingsName() throws JOSEException, IOException {
        tokens = tokens(Map.of("name-claim", "email", "groups-claim", "roles", "jwks", provider.issuer() + "/keys"));
        fetch();
        Owner owner = tokens.owner(
                token(claims -> claims.claim("email", "alice@example.com").claim("roles", List.of("admins"))));
        assertThat(owner.principal()).endsWith("/alice@example.com");
        assertThat(owner.groups()).containsExactly("admins");
        assertRefused(token(claims -> claims), "the token's claim email is null");
        assertRefused(token(claims -> claims.claim("email", "Alice Liddell")), "it must be a name without spaces");
    }

    @Test
    void refusesTokensThatAreNotForThisCluster() throws JOSEException {
        assertRefused(
                token(claims -> claims.audience(List.of("bills", "mail"))),
                "the token's audience is [bills, mail], but it must be millrace");
        assertRefused(
                token(claims -> claims.audience((String) null)), "the token's audience is [], but it must be millrace");
        assertRefused(
                token(claims -> claims.issuer("https://login.example.com")),
                "the token's issuer is https://login.example.com, but it must be " + provider.issuer());
    }

    @Test
    void refusesTokensOutsideOfTheirTimeWithAMinuteOfGrace() throws JOSEException {
        String token = token(claims -> claims.notBeforeTime(in(Duration.ofSeconds(60))));
        assertThat(tokens.owner(token).principal()).endsWith("/alice");
        assertRefused(
                token(claims -> claims.notBeforeTime(in(Duration.ofSeconds(61)))),
                "the token is not valid before 2026-01-01T00:01:01Z, and the server's time is 2026-01-01T00:00:00Z");
        String unseen = token(claims -> claims);
        env.runFor(Duration.ofSeconds(359));
        assertThat(tokens.owner(token).principal()).endsWith("/alice");
        env.runFor(Duration.ofSeconds(1));
        String expired = "the token expired at 2026-01-01T00:05:00Z, and the server's time is 2026-01-01T00:06:00Z";
        assertRefused(token, expired);
        assertRefused(unseen, expired);
        assertRefused(token(claims -> claims.expirationTime(null)), "the token never expires");
    }

    @Test
    void refusesWhatTheProviderHasNotSigned() throws JOSEException {
        String wrong = "the token is not signed with a key of " + provider.issuer();
        RSAKey forged = new RSAKey.Builder(other).keyID("rsa").build();
        assertRefused(TestProvider.token(forged, claims().build()), wrong);
        String[] alice = token(claims -> claims).split("\\.");
        String[] bob = token(claims -> claims.subject("bob")).split("\\.");
        assertRefused(alice[0] + "." + bob[1] + "." + alice[2], wrong);
        assertRefused(alice[0] + "." + alice[1] + ".AAAA", wrong);
    }

    @Test
    void refusesOtherAlgorithms() throws JOSEException {
        assertRefused(
                new PlainJWT(claims().build()).serialize(),
                "the token's algorithm is none, but it must be RS256 or ES256");
        SignedJWT symmetric = new SignedJWT(
                new JWSHeader.Builder(JWSAlgorithm.HS256).keyID("rsa").build(), claims().build());
        symmetric.sign(new MACSigner(rsa.toRSAPublicKey().getEncoded()));
        assertRefused(symmetric.serialize(), "the token's algorithm is HS256, but it must be RS256 or ES256");
    }

    @Test
    void refusesWhatIsNoToken() {
        for (String text : List.of("", "secret", "a.b.c", "secret.secret.secret", "e30.e30.e30", "a.b.c.d.e")) {
            assertRefused(text, "the token is not a JWT; get one from " + provider.issuer());
        }
    }

    @Test
    void takesKeysThatTheProviderHasSinceAMomentAgo() throws JOSEException {
        RSAKey nameless = new RSAKey.Builder(other).keyID(null).build();
        for (RSAKey key : List.of(other, nameless)) {
            provider.publish(key);
            String token = TestProvider.token(key, claims().build());
            assertThat(refusal(token).code()).isEqualTo(ErrorCode.NO_LEADER);
            fetch();
            assertThat(tokens.owner(token).principal()).endsWith("/alice");
            provider.publish(rsa);
            env.runFor(ProviderKeys.RENEWAL);
            fetch();
        }
    }

    @Test
    void forgetsKeysThatTheProviderHasWithdrawn() throws JOSEException {
        String token = token(claims -> claims.expirationTime(in(Duration.ofDays(1))));
        assertThat(tokens.owner(token).principal()).endsWith("/alice");
        provider.publish(curve);
        env.runFor(ProviderKeys.RENEWAL);
        fetch();
        assertThat(refusal(token).code()).isEqualTo(ErrorCode.NO_LEADER);
        fetch();
        assertRefused(token, "the token is not signed with a key of");
    }

    @Test
    void asksTheProviderSeldomForUnknownKeys() throws JOSEException {
        String unknown = TestProvider.token(other, claims().build());
        for (int asked = 2; asked < 5; asked++) {
            assertThat(refusal(unknown).code()).isEqualTo(ErrorCode.NO_LEADER);
            assertThat(refusal(unknown).code()).isEqualTo(ErrorCode.NO_LEADER);
            fetch();
            assertRefused(unknown, "the token is not signed with a key of");
            assertThat(provider.asked()).isEqualTo(asked);
            env.runFor(ProviderKeys.PAUSE);
        }
    }

    @Test
    void keepsNobodyWaitingForTheProvider() throws JOSEException, IOException {
        String unknown = TestProvider.token(other, claims().build());
        assertThat(refusal(unknown)).hasMessageContaining("is waiting for a response from " + provider.issuer());
        assertThat(tokens.owner(token(claims -> claims)).principal()).endsWith("/alice");
        tokens = tokens(Map.of());
        assertThat(refusal(token(claims -> claims)).code()).isEqualTo(ErrorCode.NO_LEADER);
        assertThat(provider.asked()).isEqualTo(1);
    }

    @Test
    void goesOnWithTheKnownKeysWhileTheProviderIsGone() throws JOSEException {
        provider.close();
        gone = true;
        env.runFor(ProviderKeys.RENEWAL);
        String unknown = TestProvider.token(other, claims().build());
        for (int i = 0; i < 3; i++) {
            fetch();
            assertThat(tokens.owner(token(claims -> claims)).principal()).endsWith("/alice");
            assertThat(refusal(unknown).code()).isEqualTo(ErrorCode.NO_LEADER);
            env.runFor(ProviderKeys.PAUSE);
        }
    }

    @Test
    void fetchesKeysWhereTheProviderItselfSaysSo() throws ParseException {
        String issuer = "https://login.example.com";
        assertThat(keysUrl(issuer, discovery(issuer, "https://keys.example.com")))
                .isEqualTo("https://keys.example.com");
        assertThatThrownBy(() -> keysUrl(issuer, discovery("https://other.example.com", "https://keys.example.com")))
                .hasMessageContaining("it reports its issuer as https://other.example.com");
        assertThatThrownBy(() -> keysUrl(issuer, discovery(issuer, "http://keys.example.com")))
                .hasMessageContaining("its jwks_uri is http://keys.example.com; an https URL is needed");
    }

    @Test
    void namesAFileOfCertificatesThatCannotBeRead() {
        assertThatThrownBy(() -> tokens(Map.of("trusted-certificates", "no-such.pem")))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("no-such.pem (security.oidc.trusted-certificates)");
        assertThatThrownBy(() -> tokens(Map.of("trusted-certificates", "pom.xml")))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("pom.xml (security.oidc.trusted-certificates)");
    }

    private static String keysUrl(String issuer, String discovered) throws ParseException {
        return ProviderMetadata.read(issuer, discovered).needed("jwks_uri");
    }

    private static String discovery(String issuer, String keys) {
        return "{\"issuer\":\"" + issuer + "\",\"jwks_uri\":\"" + keys + "\"}";
    }

    private BearerTokens tokens(Map<String, String> others) throws IOException {
        Map<String, String> settings =
                new HashMap<>(Map.of("security.oidc.issuer", provider.issuer(), "security.oidc.audience", "millrace"));
        others.forEach((key, value) -> settings.put("security.oidc." + key, value));
        return new BearerTokens("", ConfigLoader.of(settings).security().oidc(), Set.of(), env, fetches::add);
    }

    /** The provider answers. */
    private void fetch() {
        while (!fetches.isEmpty()) {
            fetches.remove().run();
        }
    }

    private JWTClaimsSet.Builder claims() {
        return new JWTClaimsSet.Builder()
                .issuer(provider.issuer())
                .audience(List.of("other", "millrace"))
                .subject("alice")
                .expirationTime(in(Duration.ofMinutes(5)))
                .claim("groups", List.of("shops", "ops"));
    }

    private String token(UnaryOperator<JWTClaimsSet.Builder> change) throws JOSEException {
        return TestProvider.token(rsa, change.apply(claims()).build());
    }

    private Date in(Duration fromNow) {
        return new Date(env.time().wallMillis() + fromNow.toMillis());
    }

    private void assertRefused(String token, String why) {
        assertThat(refusal(token))
                .returns(ErrorCode.UNAUTHENTICATED, MillraceException::code)
                .hasMessageContaining(why)
                .hasMessageNotContaining(token.isEmpty() ? "eyJ" : token);
    }

    private MillraceException refusal(String token) {
        return catchThrowableOfType(MillraceException.class, () -> tokens.owner(token));
    }
}
