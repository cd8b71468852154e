package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.cli.connection.SdkCluster;
import io.millrace.cli.dev.DevCertificate;
import io.millrace.client.IdentityDescription;
import io.millrace.client.MillraceClient;
import io.millrace.client.Producer;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A cluster that asks everybody who calls, and oidc-provider, which says so. Everything over TLS. */
@Needs(Tool.NODE)
class TokenIT {

    private static final String SECRET = "a secret of at least 16";

    @Test
    void letsInWhoHasATokenAndNoFurtherThanTheGroupsMay(@TempDir Path directory) throws Exception {
        DevCertificate own = DevCertificate.in(directory);
        try (LocalIdentityProvider provider = LocalIdentityProvider.start(own);
                TestCluster cluster = TestCluster.builder(directory)
                        .settings(settings(own, provider))
                        .prepare()) {
            provider.awaitReady();
            cluster.start();
            String endpoint = cluster.endpoint();
            try (MillraceClient operator = MillraceClient.builder()
                    .endpoint(endpoint)
                    .tls(own.certificate())
                    .clusterSecret(SECRET)
                    .build()) {
                operator.access().putIdentity(new IdentityDescription("group/shops", List.of("Producer"), List.of()));
                operator.admin().createStream("orders", 1);
                operator.admin().awaitActive("orders", Duration.ofSeconds(60));
            }
            HttpClient http = HttpClient.newBuilder().sslContext(trusting(own)).build();
            Path token = directory.resolve("token");
            Files.writeString(token, token(http, provider.issuer(), "shop"));
            try (MillraceClient shop = MillraceClient.builder()
                            .endpoint(endpoint)
                            .tls(own.certificate())
                            .tokenFile(token)
                            .build();
                    Producer producer = shop.producer("orders")) {
                assertThat(shop.access().caller()).isEqualTo("oidc/" + provider.name() + "/shop");
                assertThat(producer.put("key", "value".getBytes(StandardCharsets.UTF_8))
                                .shardId())
                        .startsWith("shardId-");
                assertThatThrownBy(() -> shop.admin().deleteStream("orders"))
                        .isInstanceOfSatisfying(
                                MillraceException.class,
                                e -> assertThat(e.code()).isEqualTo(ErrorCode.ACCESS_DENIED))
                        .hasMessageContaining("oidc/" + provider.name() + "/shop is not authorized");
            }
            Files.writeString(token, token(http, provider.issuer(), "guest"));
            try (CommandLineHarness line = new CommandLineHarness()) {
                line.connector = SdkCluster::connect;
                String authority = own.certificate().toString();
                String file = token.toString();
                assertThat(line.run(
                                "stream",
                                "list",
                                "--endpoint",
                                endpoint,
                                "--tls",
                                "--tls-ca",
                                authority,
                                "--token-file",
                                file))
                        .isNotZero();
                assertThat(line.err).contains("oidc/" + provider.name() + "/guest is not authorized");
            }
        }
    }

    private static Map<String, String> settings(DevCertificate own, LocalIdentityProvider provider) {
        Map<String, String> settings = new HashMap<>(provider.settings());
        settings.put("tls.certificate", own.certificate().toString());
        settings.put("tls.private-key", own.privateKey().toString());
        settings.put("tls.trusted-certificates", own.certificate().toString());
        settings.put("cluster.secret", SECRET);
        settings.put("security.authentication", "required");
        return settings;
    }

    /** By the grant of client credentials, as services get theirs. */
    private static String token(HttpClient http, String issuer, String client)
            throws IOException, InterruptedException {
        String credentials =
                Base64.getEncoder().encodeToString((client + ":" + client).getBytes(StandardCharsets.US_ASCII));
        HttpResponse<String> response = http.send(
                HttpRequest.newBuilder(URI.create(issuer + "/token"))
                        .header("Authorization", "Basic " + credentials)
                        .header("Content-Type", "application/x-www-form-urlencoded")
                        .POST(HttpRequest.BodyPublishers.ofString("grant_type=client_credentials"))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return new ObjectMapper().readTree(response.body()).path("access_token").asText();
    }

    private static SSLContext trusting(DevCertificate own) throws IOException, GeneralSecurityException {
        KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
        trusted.load(null, null);
        try (InputStream in = Files.newInputStream(own.certificate())) {
            trusted.setCertificateEntry(
                    "own", CertificateFactory.getInstance("X.509").generateCertificate(in));
        }
        TrustManagerFactory managers = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        managers.init(trusted);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, managers.getTrustManagers(), null);
        return context;
    }
}
