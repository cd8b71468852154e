package io.millrace.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.RequestHeaders;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.tls.TlsFiles;
import io.millrace.gateway.GatewaySettings;
import io.millrace.gateway.RecordedOperation;
import io.millrace.gateway.TestGateway;
import io.millrace.testkit.TestAuthority;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpClient.Version;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** One plain port and one TLS port for both versions of HTTP. */
@Timeout(120)
class HttpVersionsTest {

    @TempDir
    static Path directory;

    private static final RecordedOperation LIST = new RecordedOperation("ListStreams");

    private static final RecordedOperation ITERATOR = new RecordedOperation("GetShardIterator");

    private static final TestAuthority AUTHORITY = new TestAuthority("authority");

    private static TlsFiles files;
    private static SystemEnvironment environment;
    private static TestGateway gateway;

    @BeforeAll
    static void start() throws Exception {
        environment = new SystemEnvironment();
        certify("first");
        Path trusted = Files.writeString(directory.resolve("ca.crt"), AUTHORITY.certificate());
        files = new TlsFiles(
                new TlsFiles.Paths(
                        Optional.of(directory.resolve("tls.crt")),
                        Optional.of(directory.resolve("tls.key")),
                        Optional.of(trusted)),
                environment.time());
        GatewaySettings plain = TestGateway.settings();
        gateway = new TestGateway(
                new GatewaySettings(
                        plain.host(),
                        OptionalInt.of(0),
                        Optional.of(new GatewaySettings.Tls(0, files.keys().orElseThrow(), Duration.ofSeconds(1))),
                        plain.accountId(),
                        plain.region(),
                        false,
                        plain.authenticator(),
                        plain.origins(),
                        plain.limits()),
                List.of(LIST, ITERATOR),
                List.of());
    }

    @AfterAll
    static void close() {
        gateway.close();
        environment.close();
    }

    private static void certify(String name) throws IOException {
        AUTHORITY
                .certify(name, Instant.parse("2100-01-01T00:00:00Z"))
                .write(directory.resolve("tls.crt"), directory.resolve("tls.key"));
    }

    @Test
    void plainHttp2ByPriorKnowledge() {
        AggregatedHttpResponse response = callH2c(gateway).join();

        assertThat(response.status().code()).isEqualTo(200);
        assertThat(response.headers().get("x-amzn-requestid")).isNotNull();
        assertThat(response.headers().contains(HttpHeaderNames.CONNECTION)).isFalse();
    }

    /** The shared gateway would end the connection after a second. */
    @Test
    void manyStreamsOverOneConnection() {
        try (TestGateway plain = new TestGateway(LIST)) {
            List<CompletableFuture<AggregatedHttpResponse>> calls = new ArrayList<>();
            for (int i = 0; i < 500; i++) {
                calls.add(callH2c(plain));
            }

            assertThat(calls)
                    .allSatisfy(call -> assertThat(call.join().status().code()).isEqualTo(200));
        }
    }

    @Test
    void plainHttp1() throws Exception {
        HttpResponse<byte[]> response = gateway.send(gateway.json("ListStreams", "{}"));

        assertThat(response.version()).isEqualTo(Version.HTTP_1_1);
        assertThat(response.statusCode()).isEqualTo(200);
    }

    @ParameterizedTest
    @EnumSource(Version.class)
    void tlsWithEitherVersionByAlpn(Version version) throws Exception {
        HttpResponse<byte[]> response = callTls(version);

        assertThat(response.statusCode()).isEqualTo(200);
        assertThat(response.version()).isEqualTo(version);
    }

    /** The sizes lie around that of a TLS record, and span several chunks of a body. */
    @ParameterizedTest
    @EnumSource(Version.class)
    void largeResponsesArriveWholeOverTls(Version version) throws Exception {
        for (int size : List.of(16_000, 17_000, 3_000_000)) {
            String text = "0123456789".repeat(size / 10);
            ITERATOR.answering(JsonNodeFactory.instance.objectNode().put("ShardIterator", text));

            HttpResponse<byte[]> response = callTls(
                    version,
                    "GetShardIterator",
                    "{\"StreamName\":\"s\",\"ShardId\":\"s\",\"ShardIteratorType\":\"LATEST\"}");

            assertThat(response.body())
                    .asString(StandardCharsets.UTF_8)
                    .isEqualTo("{\"ShardIterator\":\"" + text + "\"}");
        }
    }

    @Test
    void newTlsConnectionsShowTheRenewedCertificate() throws Exception {
        certify("renewed");
        files.look();

        X509Certificate shown = (X509Certificate)
                callTls(Version.HTTP_1_1).sslSession().orElseThrow().getPeerCertificates()[0];

        assertThat(shown.getSubjectX500Principal().getName()).isEqualTo("CN=renewed");
    }

    /** So that no certificate stays in use for long after its end. An idle connection would live for a minute. */
    @Test
    void tlsConnectionsEndAtTheirAge() throws Exception {
        int port = gateway.gateway().tlsPort().orElseThrow();
        try (Socket socket = trusting().getSocketFactory().createSocket("127.0.0.1", port)) {
            socket.setSoTimeout(30_000);
            socket.getOutputStream()
                    .write(("POST / HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/x-amz-json-1.1\r\n"
                                    + "X-Amz-Target: Kinesis_20131202.ListStreams\r\nContent-Length: 2\r\n\r\n{}")
                            .getBytes(StandardCharsets.ISO_8859_1));
            assertThat(socket.getInputStream().readAllBytes()).asString().startsWith("HTTP/1.1 200");
        }
    }

    private static SSLContext trusting() throws GeneralSecurityException {
        SSLContext trusting = SSLContext.getInstance("TLS");
        trusting.init(null, new TrustManager[] {files.trust().orElseThrow()}, null);
        return trusting;
    }

    private static HttpResponse<byte[]> callTls(Version version) throws Exception {
        return callTls(version, "ListStreams", "{}");
    }

    /** One call over a connection of its own. */
    private static HttpResponse<byte[]> callTls(Version version, String operation, String body) throws Exception {
        HttpClient client =
                HttpClient.newBuilder().version(version).sslContext(trusting()).build();
        return client.send(
                HttpRequest.newBuilder(URI.create("https://127.0.0.1:"
                                + gateway.gateway().tlsPort().orElseThrow() + "/"))
                        .header("Content-Type", "application/x-amz-json-1.1")
                        .header("X-Amz-Target", "Kinesis_20131202." + operation)
                        .POST(BodyPublishers.ofString(body))
                        .build(),
                BodyHandlers.ofByteArray());
    }

    private static CompletableFuture<AggregatedHttpResponse> callH2c(TestGateway server) {
        return WebClient.builder("h2c://127.0.0.1:" + server.port())
                // A busy machine must not fail a test.
                .responseTimeoutMillis(0)
                .build()
                .execute(
                        RequestHeaders.builder(HttpMethod.POST, "/")
                                .set(HttpHeaderNames.CONTENT_TYPE, "application/x-amz-json-1.1")
                                .set("x-amz-target", "Kinesis_20131202.ListStreams")
                                .build(),
                        "{}")
                .aggregate();
    }
}
