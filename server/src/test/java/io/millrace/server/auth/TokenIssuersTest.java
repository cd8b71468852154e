package io.millrace.server.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import io.millrace.server.config.ConfigLoader;
import io.millrace.server.config.ServerConfig;
import io.millrace.server.config.SettingChanges;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TokenIssuersTest {
    private final SimulatedEnvironment env = new SimulatedEnvironment(1);
    private ECKey peopleKey;
    private ECKey podsKey;
    private TestProvider people;
    private TestProvider pods;

    @BeforeEach
    void start() throws Exception {
        peopleKey = new ECKeyGenerator(Curve.P_256).keyID("key").generate();
        podsKey = new ECKeyGenerator(Curve.P_256).keyID("key").generate();
        people = new TestProvider(peopleKey);
        pods = new TestProvider(podsKey);
    }

    @AfterEach
    void stop() {
        people.close();
        pods.close();
    }

    @Test
    void anIssuerCannotClaimTheGroupsOrTheNameOfAnother() throws Exception {
        try (TokenIssuers issuers = issuers(Map.of())) {
            assertThat(issuers.owner(token(peopleKey, Map.of("iss", people.issuer(), "groups", "ops")))
                            .groups())
                    .containsExactly("ops");
            assertThat(issuers.owner(token(podsKey, Map.of("groups", "ops"))).groups())
                    .containsExactly("pods:ops");
            assertThatThrownBy(() -> issuers.owner(token(podsKey, Map.of("iss", people.issuer()))))
                    .hasMessageContaining("not signed with a key of " + people.issuer());
            assertThatThrownBy(() -> issuers.owner(token(podsKey, Map.of("iss", pods.issuer() + "/"))))
                    .hasMessageContainingAll(pods.issuer() + "/,", people.issuer());
        }
    }

    @Test
    void claimsCanBeNestedAndNamesMappedToUsers() throws Exception {
        try (TokenIssuers issuers = issuers(Map.of(
                "GROUPS_CLAIM", "kubernetes.io.namespace", "AUDIENCE_CLAIM", "client_id", "MAP_TO_USERS", "true"))) {
            assertThat(issuers.owner(token(
                            podsKey, Map.of("client_id", "millrace", "kubernetes.io", Map.of("namespace", "shop")))))
                    .isEqualTo(new BearerTokens.Owner("user/alice", List.of("pods:shop")));
            assertThatThrownBy(() -> issuers.owner(token(podsKey, Map.of()))).hasMessageContaining("audience is []");
            assertThat(issuers.owner(token(podsKey, Map.of("client_id", "millrace", "sub", "admin")))
                            .principal())
                    .isEqualTo("user/kafka/admin");
            assertThatThrownBy(() -> issuers.owner(token(podsKey, Map.of("client_id", "millrace", "sub", "role/x"))))
                    .hasMessageContaining("'role/x' cannot be mapped");
        }
    }

    @Test
    void theMainProviderCannotClaimTheGroupsOfAnIssuer() throws Exception {
        try (TokenIssuers issuers = issuers(Map.of())) {
            List<String> groups = List.of("pods:shop", "/pods:shop", "system:masters", "pods");

            assertThat(issuers.owner(token(peopleKey, Map.of("iss", people.issuer(), "groups", groups)))
                            .groups())
                    .containsExactly(":pods:shop", ":pods:shop", "system:masters", "pods");
        }
    }

    @Test
    void everyRequiredClaimMustHaveOneOfItsValues() throws Exception {
        String required = "repository=acme/*,repository=partner/tool,run.protected=true";
        Map<String, Object> run = Map.of("protected", true);
        try (TokenIssuers issuers = issuers(Map.of("REQUIRED_CLAIMS", required))) {
            for (Object accepted : List.of("acme/shop", "partner/tool", List.of("other/x", "acme/y"))) {
                assertThat(issuers.owner(token(podsKey, Map.of("repository", accepted, "run", run)))
                                .principal())
                        .endsWith("/alice");
            }
            for (Object rejected :
                    List.of("acme-evil/shop", "ACME/shop", "evil/acme/shop", "partner/tools", Map.of("a", "acme/x"))) {
                assertThatThrownBy(() -> issuers.owner(token(podsKey, Map.of("repository", rejected, "run", run))))
                        .hasMessageContainingAll("claim repository", "security.issuers.pods.required-claims")
                        .hasMessageNotContaining("acme/*");
            }
            assertThatThrownBy(() -> issuers.owner(token(podsKey, Map.of("repository", "acme/shop"))))
                    .hasMessageContaining("claim run.protected is []");
        }
        assertThatThrownBy(() -> config(Map.of("REQUIRED_CLAIMS", "repository")))
                .hasMessageContainingAll("security.issuers.pods.required-claims", "CLAIM=VALUE");
    }

    @Test
    void anIssuerThatServesEverybodyIsRejectedUntilItIsLimited() {
        String github = "https://token.actions.githubusercontent.com";

        assertThatThrownBy(() -> config(Map.of("ISSUER", github)))
                .hasMessageContainingAll("security.issuers.pods.required-claims", github);
        for (String claim : List.of("repository_owner_id=7", "sub=*")) {
            assertThat(config(Map.of("ISSUER", github, "REQUIRED_CLAIMS", claim))
                            .security()
                            .issuers())
                    .hasSize(1);
        }
    }

    @Test
    void aTokenWhoseGroupsWereLeftOutIsRejected() throws Exception {
        try (TokenIssuers issuers = issuers(Map.of())) {
            assertThatThrownBy(() -> issuers.owner(token(podsKey, Map.of("_claim_names", Map.of("groups", "src1")))))
                    .hasMessageContaining("left the claim groups out");
            assertThatThrownBy(() -> issuers.owner(token(podsKey, Map.of("hasgroups", true))))
                    .hasMessageContaining("left the claim groups out");
        }
    }

    @Test
    void theCurrentTokenFileIsSentOnlyToItsIssuer(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("token"), "first");
        try (TokenIssuers issuers = issuers(Map.of("TOKEN_FILE", file.toString()))) {
            Files.writeString(file, "second\r\n", StandardCharsets.UTF_16);
            env.runFor(ProviderKeys.RENEWAL.plusSeconds(1));
            assertThat(issuers.accepted()).hasSize(2);
            assertThat(pods.authorization()).isEqualTo("Bearer second");
            assertThat(people.authorization()).doesNotContain("Bearer");
        }
    }

    @Test
    void mistakesInTheSettingsAreNamed() {
        assertThatThrownBy(() -> config(Map.of("ISSUER", people.issuer() + "/pods")))
                .hasMessageContainingAll("security.issuers.pods.issuer", "overlaps");
        assertThatThrownBy(() -> config(Map.of("JWKS", "http://keys.example"))).hasMessageContaining("use https");
        assertThatThrownBy(() -> config(Map.of("AUDIENCE", ""))).hasMessageContaining("security.issuers.pods.audience");
        assertThatThrownBy(() -> config(Map.of("GROUP_CLAIM", "x"))).hasMessageContaining("no such setting");
        assertThatThrownBy(() -> ConfigLoader.of(Map.of("security.issuers.my-pods.issuer", pods.issuer())))
                .hasMessageContaining("lowercase letters and digits");
        assertThat(SettingChanges.between(config(Map.of()), config(Map.of("AUDIENCE", "other")))
                        .needRestart())
                .containsExactly("security.issuers.NAME.audience");
    }

    private TokenIssuers issuers(Map<String, String> ofPods) throws IOException {
        return TokenIssuers.of(config(ofPods).security(), env, Runnable::run).orElseThrow();
    }

    private ServerConfig config(Map<String, String> ofPods) {
        Map<String, String> variables = new HashMap<>(Map.of(
                "MILLRACE_SECURITY_OIDC_ISSUER",
                people.issuer(),
                "MILLRACE_SECURITY_OIDC_AUDIENCE",
                "millrace",
                "MILLRACE_SECURITY_ISSUERS_PODS_ISSUER",
                pods.issuer(),
                "MILLRACE_SECURITY_ISSUERS_PODS_AUDIENCE",
                "millrace"));
        ofPods.forEach((key, value) -> variables.put("MILLRACE_SECURITY_ISSUERS_PODS_" + key, value));
        return ConfigLoader.load(variables);
    }

    private String token(ECKey key, Map<String, Object> more) throws JOSEException {
        JWTClaimsSet.Builder claims = new JWTClaimsSet.Builder()
                .issuer(pods.issuer())
                .audience("millrace")
                .subject("alice")
                .claim("exp", env.time().wallMillis() / 1000 + 60);
        more.forEach(claims::claim);
        return TestProvider.token(key, claims.build());
    }
}
