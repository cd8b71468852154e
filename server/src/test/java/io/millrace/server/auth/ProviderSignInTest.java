package io.millrace.server.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import io.millrace.console.IdentityProvider.Attempt;
import io.millrace.proto.api.v1.Caller;
import io.millrace.server.config.ConfigLoader;
import io.millrace.server.config.OidcConfig;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.IOException;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What a provider may answer to the console. ConsoleIT has a real one. */
class ProviderSignInTest {

    private static final Attempt ATTEMPT =
            new Attempt("the state", "the nonce", "the verifier", "https://streams.example.com/signed-in");

    private static RSAKey key;

    private final SimulatedEnvironment env = new SimulatedEnvironment(1);
    private TestProvider provider;
    private BearerTokens tokens;

    @BeforeAll
    static void makeKey() throws JOSEException {
        key = new RSAKeyGenerator(2048).keyID("rsa").generate();
    }

    @BeforeEach
    void open() throws IOException {
        provider = new TestProvider(key);
    }

    @AfterEach
    void close() {
        tokens.close();
        provider.close();
    }

    private ProviderSignIn signIn(String... more) throws IOException {
        Map<String, String> settings = new HashMap<>(Map.of(
                "security.oidc.issuer", provider.issuer(),
                "security.oidc.audience", "millrace",
                "security.oidc.client-id", "console & more",
                "security.oidc.client-secret", "a:secret"));
        for (int i = 0; i < more.length; i += 2) {
            settings.put("security.oidc." + more[i], more[i + 1]);
        }
        OidcConfig config = ConfigLoader.of(settings).security().oidc();
        tokens = new BearerTokens("", config, Set.of(), env, Runnable::run);
        return new ProviderSignIn(config, tokens, env.time());
    }

    private JWTClaimsSet.Builder claims() {
        return new JWTClaimsSet.Builder()
                .issuer(provider.issuer())
                .subject("bea")
                .audience("console & more")
                .expirationTime(new Date(env.time().wallMillis() + 60_000))
                .claim("nonce", ATTEMPT.nonce());
    }

    private void answer(JWTClaimsSet.Builder claims) throws JOSEException {
        provider.answerCodes(
                200,
                "{\"access_token\":\"for userinfo\",\"id_token\":\"" + TestProvider.token(key, claims.build()) + "\"}");
    }

    @Test
    void sendsPeopleToTheProviderWithWhatItHasToBringBack() throws IOException {
        assertThat(signIn("scopes", "openid,groups").page(ATTEMPT))
                .hasToString(provider.issuer() + "/auth?response_type=code&client_id=console+%26+more"
                        + "&redirect_uri=https%3A%2F%2Fstreams.example.com%2Fsigned-in&scope=openid+groups"
                        + "&state=the+state&nonce=the+nonce"
                        + "&code_challenge=1feKYP2squaeWAiJic4eC-LS4zxucSgWGrt51hG2aRA&code_challenge_method=S256");
    }

    @Test
    void asksForNamesAndGroupsThatTheTokenDoesNotHave() throws IOException, JOSEException {
        ProviderSignIn signIn = signIn("name-claim", "email");
        answer(claims());
        provider.tellOfPeople("{\"sub\":\"bea\",\"email\":\"bea@example.com\",\"groups\":[\"/shops\"]}");
        Caller bea = signIn.owner(ATTEMPT, "a code");
        assertThat(bea.getPrincipal()).isEqualTo("oidc/" + tokens.issuerName() + "/bea@example.com");
        assertThat(bea.getGroupsList()).isEqualTo(List.of("shops"));
        assertThat(provider.askedWithCode())
                .contains("code=a+code", "code_verifier=the+verifier", "grant_type=authorization_code");

        provider.tellOfPeople("{\"sub\":\"otto\",\"email\":\"otto@example.com\"}");
        assertThatThrownBy(() -> signIn.owner(ATTEMPT, "a code"))
                .hasMessageContaining("a user other than the one who signed in");
    }

    @Test
    void waitsForTheKeysOfAProviderThatCameLater() throws IOException, JOSEException {
        provider.publish();
        ProviderSignIn signIn = signIn();
        provider.publish(key);
        answer(claims().claim("groups", List.of()));
        assertThat(signIn.owner(ATTEMPT, "a code").getPrincipal()).endsWith("/bea");
    }

    @Test
    void refusesTokensOfOtherSignInsAndForOthers() throws IOException, JOSEException {
        ProviderSignIn signIn = signIn();
        answer(claims().claim("nonce", "another"));
        assertThatThrownBy(() -> signIn.owner(ATTEMPT, "a code")).hasMessageContaining("for another sign-in");
        answer(claims().audience("millrace"));
        assertThatThrownBy(() -> signIn.owner(ATTEMPT, "a code"))
                .hasMessageContaining("the token's audience is [millrace], but it must be console & more");
    }

    @Test
    void sendsTheCodeAgainIfTheProviderClosesTheConnection() throws IOException, JOSEException {
        ProviderSignIn signIn = signIn();
        answer(claims().claim("groups", List.of()));

        provider.disconnect(1);
        assertThat(signIn.owner(ATTEMPT, "a code").getPrincipal()).endsWith("/bea");

        provider.disconnect(Integer.MAX_VALUE);
        assertThatThrownBy(() -> signIn.owner(ATTEMPT, "a code")).hasMessageContaining("this server cannot query");
    }

    @Test
    void saysWhyItDoesNotWork() throws IOException {
        ProviderSignIn signIn = signIn();
        provider.answerCodes(401, "{\"error\":\"invalid_client\",\"error_description\":\"wrong secret\"}");
        assertThatThrownBy(() -> signIn.owner(ATTEMPT, "a code"))
                .hasMessageContaining("invalid_client (wrong secret); check security.oidc.client-id and client-secret");
        provider.answerCodes(502, "<html>");
        assertThatThrownBy(() -> signIn.owner(ATTEMPT, "a code")).hasMessageContaining("status 502");
        ProviderSignIn elsewhere = signIn("issuer", provider.issuer() + "/realms/shop");
        assertThatThrownBy(() -> elsewhere.page(ATTEMPT))
                .hasMessageContaining("/realms/shop (security.oidc.issuer): ")
                .hasMessageContaining("returned 404");
    }
}
