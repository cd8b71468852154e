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
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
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

/** A store on loopback with versioning, which responds to the deletion of a missing key with 404, as Google Cloud Storage does. */
class S3DeletionsTest {

    /** Each is a key and a version. Those with the version "latest" are current. */
    private final List<String> versions =
            new CopyOnWriteArrayList<>(List.of("a latest", "b latest", "b 2", "b 1", "c latest", "c null"));

    private HttpServer server;
    private S3Client client;

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> send(exchange, 404, "<Error><Code>NoSuchBucket</Code></Error>"));
        server.createContext("/archive", this::respond);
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

    @Test
    void oldVersionsAreDeletedAcrossPages() {
        Optional<String> position = Optional.of("");
        for (int call = 0; call < 10 && position.isPresent(); call++) {
            position = bucket("archive").deleteOldVersions("", position.get());
        }

        assertThat(position).isEmpty();
        assertThat(versions).containsExactly("a latest", "b latest", "c latest");
    }

    @Test
    void oldVersionsAreFoundWithoutDeletingThem() {
        ObjectStore.VersionSearch first = bucket("archive").findOldVersions("", "");

        assertThat(first.found()).isFalse();
        assertThat(bucket("archive")
                        .findOldVersions("", first.next().orElseThrow())
                        .found())
                .isTrue();
        assertThat(versions).hasSize(6);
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

    private void respond(HttpExchange exchange) throws IOException {
        if (exchange.getRequestMethod().equals("DELETE")) {
            boolean found = versions.remove(exchange.getRequestURI().getPath().substring("/archive/".length()) + " "
                    + parameter(exchange, "versionId"));
            send(exchange, found ? 204 : 404, found ? "" : "<Error><Code>NoSuchKey</Code></Error>");
            return;
        }
        int from = versions.indexOf(parameter(exchange, "key-marker") + " " + parameter(exchange, "version-id-marker"))
                + 1;
        StringBuilder page = new StringBuilder(
                "<ListVersionsResult><IsTruncated>" + (from + 2 < versions.size()) + "</IsTruncated>");
        String[] last = {"", ""};
        for (String version : versions.subList(from, Math.min(versions.size(), from + 2))) {
            last = version.split(" ", 2);
            page.append("<Version><Key>%s</Key><VersionId>%s</VersionId><IsLatest>%s</IsLatest></Version>"
                    .formatted(last[0], last[1], last[1].equals("latest")));
        }
        send(
                exchange,
                200,
                page
                        + "<NextKeyMarker>%s</NextKeyMarker><NextVersionIdMarker>%s</NextVersionIdMarker></ListVersionsResult>"
                                .formatted(last[0], last[1]));
    }

    private static String parameter(HttpExchange exchange, String name) {
        return Stream.of(String.valueOf(exchange.getRequestURI().getQuery()).split("&", -1))
                .filter(pair -> pair.startsWith(name + "="))
                .map(pair -> pair.substring(name.length() + 1))
                .findFirst()
                .orElse("");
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
