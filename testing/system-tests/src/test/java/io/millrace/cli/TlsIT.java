package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.cli.connection.SdkCluster;
import io.millrace.cli.dev.DevCertificate;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.client.MillraceClient;
import io.millrace.client.Producer;
import io.millrace.common.auth.CallSignature;
import io.millrace.common.error.MillraceException;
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
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three servers that speak TLS to each other, on both ports, and to their clients. */
class TlsIT {

    private static final String SECRET = "another-secret";

    @Test
    void storesARecordOverEncryptedConnectionsAndRefusesOthers(@TempDir Path directory) throws Exception {
        DevCertificate own = DevCertificate.in(directory);
        Map<String, String> settings = new HashMap<>();
        settings.put("tls.certificate", own.certificate().toString());
        settings.put("tls.private-key", own.privateKey().toString());
        settings.put("tls.trusted-certificates", own.certificate().toString());
        settings.put("cluster.secret", "a secret of at least 16");
        settings.put("gateway.access-keys", "operator:" + SECRET);
        try (TestCluster cluster =
                TestCluster.builder(directory).servers(3).settings(settings).start()) {
            String endpoint = cluster.endpoint();
            try (MillraceClient client = MillraceClient.builder()
                    .endpoint(endpoint)
                    .tls(own.certificate())
                    .build()) {
                client.admin().createStream("s", 3);
                client.admin().awaitActive("s", Duration.ofSeconds(60));
                try (Producer producer = client.producer("s")) {
                    assertThat(producer.put("key", "value".getBytes(StandardCharsets.UTF_8))
                                    .shardId())
                            .startsWith("shardId-");
                }
            }
            try (MillraceClient plain = MillraceClient.builder()
                    .endpoint(endpoint)
                    .adminTimeout(Duration.ofSeconds(2))
                    .build()) {
                assertThatThrownBy(() -> plain.admin().listStreams()).isInstanceOf(MillraceException.class);
            }
            commandsFindTheWay(
                    directory, settings, endpoint, cluster.config(0).listen().grpcPort());
            assertThat(session(cluster.config(0).console().port(), own.certificate()))
                    .contains("; Secure");
        }
    }

    /** Of a server's settings a command needs nothing else, and who forgets TLS is told. */
    private static void commandsFindTheWay(Path directory, Map<String, String> settings, String endpoint, int port)
            throws IOException {
        Path file = directory.resolve("server.yaml");
        Files.writeString(
                file,
                settings.entrySet().stream()
                                .map(setting -> setting.getKey() + ": " + setting.getValue() + "\n")
                                .collect(Collectors.joining())
                        + "listen.grpc-port: " + port + "\n");
        try (CommandLineHarness line = new CommandLineHarness()) {
            line.connector = SdkCluster::connect;
            assertThat(line.run("access-key", "create", "--server-settings", file.toString()))
                    .as(line.err)
                    .isZero();
            assertThat(line.out).contains("AWS_SECRET_ACCESS_KEY=");
            assertThat(line.run("stream", "list", "--endpoint", endpoint, "--timeout", "2s"))
                    .isEqualTo(ExitCode.UNREACHABLE);
            assertThat(line.err).contains("If the server uses TLS, add --tls and --tls-ca FILE.");
        }
    }

    /** Signs in at the console as its page does; the cookie. */
    private static String session(int port, Path certificate) throws Exception {
        KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
        trusted.load(null, null);
        try (InputStream pem = Files.newInputStream(certificate)) {
            trusted.setCertificateEntry(
                    "server", CertificateFactory.getInstance("X.509").generateCertificate(pem));
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(trusted);
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, trust.getTrustManagers(), null);
        String signature = CallSignature.of(
                        "operator", SECRET, "millrace.console/SignIn", System.currentTimeMillis() / 1000)
                .text();
        HttpResponse<String> answer = HttpClient.newBuilder()
                .sslContext(tls)
                .build()
                .send(
                        HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + port + "/api/sign-in"))
                                .header("content-type", "application/json")
                                .POST(HttpRequest.BodyPublishers.ofString("{\"signature\": \"" + signature + "\"}"))
                                .build(),
                        HttpResponse.BodyHandlers.ofString());
        assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
        return answer.headers().firstValue("set-cookie").orElse("");
    }
}
