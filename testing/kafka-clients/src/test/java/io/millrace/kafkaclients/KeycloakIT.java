package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.client.IdentityDescription;
import io.millrace.testkit.Await;
import io.millrace.testkit.Program;
import io.millrace.testkit.TestIssuer;
import io.millrace.testkit.TestPorts;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Uses the tokens of a real Keycloak beside those of a second issuer.
 *
 * <p>Its regular counterparts are {@code TokenIT} and {@code TokenIssuersTest}.
 */
@Tag("long")
class KeycloakIT {
    private static final Duration LIMIT = Duration.ofMinutes(15);
    private static final String ALLOWED_URLS = "org.apache.kafka.sasl.oauthbearer.allowed.urls";
    private static final String REALM = """
            {"realm": "shop", "enabled": true, "roles": {"realm": [{"name": "writers"}]},
             "clients": [{"clientId": "till", "secret": "secret", "serviceAccountsEnabled": true, "protocolMappers": [
               {"name": "audience", "protocol": "openid-connect", "protocolMapper": "oidc-audience-mapper",
                "config": {"included.custom.audience": "millrace", "access.token.claim": "true"}}]}],
             "users": [{"username": "service-account-till", "enabled": true, "serviceAccountClientId": "till", "realmRoles": ["writers"]}]}
            """;

    private final int port = TestPorts.next();
    private final String realm = "http://127.0.0.1:" + port + "/realms/shop";

    @TempDir
    Path directory;

    @Test
    void eachIssuerGrantsOnlyItsOwnGroups() throws Exception {
        try (Program keycloak = start();
                TestIssuer pods = new TestIssuer();
                TestCluster cluster = TestCluster.builder(directory.resolve("millrace"))
                        .secured()
                        .settings(pods.settings())
                        .setting("security.oidc.issuer", realm)
                        .setting("security.oidc.audience", "millrace")
                        .setting("security.oidc.groups-claim", "realm_access.roles")
                        .prepare()) {
            Await.until(
                    "Keycloak serves the realm", LIMIT, () -> !keycloak.isAlive() || servesRealm(), keycloak::logTail);
            assertThat(keycloak.isAlive()).as(keycloak::logTail).isTrue();
            cluster.start();
            cluster.streams().create("orders");
            for (String group : List.of("group/writers", "group/pods:shop")) {
                cluster.client().access().putIdentity(new IdentityDescription(group, List.of("Producer"), List.of()));
            }

            produce(cluster, realm + "/protocol/openid-connect/token", "from Keycloak");
            produce(cluster, file(pods.token("cart", "shop")), "from a pod");
            assertThatThrownBy(() -> produce(cluster, file(pods.token("cart", "writers")), "denied"))
                    .hasCauseInstanceOf(TopicAuthorizationException.class);
            assertThat(cluster.streams().texts("orders")).containsExactly("from Keycloak", "from a pod");
        } finally {
            System.clearProperty(ALLOWED_URLS);
        }
    }

    private String file(String token) throws IOException {
        return "file:" + Files.writeString(directory.resolve("token"), token);
    }

    private static void produce(TestCluster cluster, String tokenUrl, String value) throws Exception {
        System.setProperty(ALLOWED_URLS, tokenUrl);
        String classes = "org.apache.kafka.common.security.oauthbearer.";
        try (var producer = cluster.kafka()
                .producer(Map.of(
                        "security.protocol",
                        "SASL_PLAINTEXT",
                        "sasl.mechanism",
                        "OAUTHBEARER",
                        "sasl.oauthbearer.token.endpoint.url",
                        tokenUrl,
                        "sasl.oauthbearer.client.credentials.client.id",
                        "till",
                        "sasl.oauthbearer.client.credentials.client.secret",
                        "secret",
                        "sasl.oauthbearer.jwt.validator.class",
                        classes + "ClientJwtValidator",
                        "sasl.login.callback.handler.class",
                        classes + "OAuthBearerLoginCallbackHandler",
                        "sasl.jaas.config",
                        classes + "OAuthBearerLoginModule required;"))) {
            producer.send(new ProducerRecord<>("orders", value)).get();
        }
    }

    private boolean servesRealm() {
        try (InputStream page = URI.create(realm).toURL().openStream()) {
            return page.read() >= 0;
        } catch (IOException notYet) {
            return false;
        }
    }

    private Program start() throws IOException {
        Path home = Files.createDirectories(directory.resolve("keycloak"));
        try (Program tar = Program.start(
                directory.resolve("tar.log"),
                home,
                List.of("tar", "-xzf", MavenLibraries.classPath("keycloak"), "--strip-components=1"))) {
            assertThat(tar.exitCode(LIMIT)).as(tar::logTail).isZero();
        }
        Files.writeString(Files.createDirectories(home.resolve("data/import")).resolve("shop-realm.json"), REALM);
        return Program.start(
                directory.resolve("keycloak.log"),
                home,
                List.of(
                        "env",
                        "JAVA_OPTS_APPEND=-XX:TieredStopAtLevel=1",
                        "sh",
                        "bin/kc.sh",
                        "start-dev",
                        "--http-host=127.0.0.1",
                        "--http-port=" + port,
                        "--import-realm"));
    }
}
