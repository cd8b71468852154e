package io.millrace.objectstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/** Responses to deletions and listings of versions that no vendor of the strict store gives. */
class S3DeletionsTest {

    private HttpServer server;
    private S3Client client;

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> send(exchange, 404, "<Error><Code>NoSuchBucket</Code></Error>"));
        server.createContext("/archive", exchange -> send(exchange, 404, "<Error><Code>NoSuchKey</Code></Error>"));
        server.start();
        client = S3Client.builder()
                .httpClientBuilder(UrlConnectionHttpClient.builder())
                .endpointOverride(
                        URI.create("http://127.0.0.1:" + server.getAddress().getPort()))
                .region(Region.US_EAST_1)
                .credentialsProvider(AnonymousCredentialsProvider.create())
                .forcePathStyle(true)
                .build();
    }

    @AfterEach
    void stop() {
        client.close();
        server.stop(0);
    }

    @Test
    void aMissingKeyCountsAsDeletedButAMissingBucketDoesNot() {
        assertThatCode(() -> bucket("archive").delete("missing")).doesNotThrowAnyException();
        assertThatThrownBy(() -> bucket("nowhere").delete("missing")).hasMessageContaining("there is no bucket");
    }

    @ParameterizedTest
    @ValueSource(strings = {"<Generation>7</Generation><IsLatest>false</IsLatest>", "<VersionId>7</VersionId>"})
    void aVersionInAnotherFormIsNeitherIgnoredNorDeleted(String members) {
        List<String> methods = new CopyOnWriteArrayList<>();
        server.createContext("/other", exchange -> {
            methods.add(exchange.getRequestMethod());
            send(exchange, 200, "<ListBucketResult><Version><Key>k</Key>" + members + "</Version></ListBucketResult>");
        });

        assertThatThrownBy(() -> bucket("other").deleteOldVersions("", ""))
                .hasMessageContaining("lists a version of k");
        assertThatThrownBy(() -> bucket("other").findOldVersions("", "")).hasMessageContaining("lists a version of k");
        assertThat(methods).containsOnly("GET");
    }

    @ParameterizedTest
    @CsvSource({
        "200, <VersioningConfiguration/>, false",
        "200, <VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>, true",
        "200, <VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>, true",
        "403, <Error><Code>AccessDenied</Code></Error>, true",
        "501, <Error><Code>NotImplemented</Code></Error>, false"
    })
    void onlyABucketThatNeverHadVersioningIsKnownToKeepNoVersions(int status, String body, boolean mayKeep) {
        server.createContext("/other", exchange -> send(exchange, status, body));

        assertThat(bucket("other").mayKeepVersions()).isEqualTo(mayKeep);
    }

    private ObjectStore bucket(String name) {
        return new S3ObjectStore(client, name, false, new S3Failures(name, "the store", problem -> ""));
    }

    private static void send(HttpExchange exchange, int status, String text) throws IOException {
        byte[] body = text.getBytes(StandardCharsets.UTF_8);
        exchange.sendResponseHeaders(status, body.length == 0 ? -1 : body.length);
        if (body.length > 0) {
            exchange.getResponseBody().write(body);
        }
        exchange.close();
    }
}
