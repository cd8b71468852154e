package io.millrace.objectstore;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/** A store on loopback that drops every connection after three bytes of the body. */
class S3ResumedReadTest {

    private static final byte[] OBJECT = "0123456789".getBytes(StandardCharsets.UTF_8);

    private final List<String> requests = new CopyOnWriteArrayList<>();

    private void respond(HttpExchange exchange) throws IOException {
        String range = exchange.getRequestHeaders().getFirst("Range");
        requests.add(range + " " + exchange.getRequestHeaders().getFirst("If-Match"));
        String[] bounds = range.substring("bytes=".length()).split("-", -1);
        int first = Integer.parseInt(bounds[0]);
        int length = Integer.parseInt(bounds[1]) - first + 1;
        exchange.getResponseHeaders().set("ETag", "v1");
        exchange.sendResponseHeaders(206, length);
        exchange.getResponseBody().write(OBJECT, first, Math.min(3, length));
        exchange.getResponseBody().flush();
        // Throws if the body is incomplete, which makes the server close the connection.
        exchange.getResponseBody().close();
    }

    @Test
    void aRangeResumesInTheSameVersionOfTheObject() throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", this::respond);
        server.start();
        try (S3Client client = S3Client.builder()
                .httpClientBuilder(UrlConnectionHttpClient.builder())
                .endpointOverride(
                        URI.create("http://127.0.0.1:" + server.getAddress().getPort()))
                .region(Region.US_EAST_1)
                .credentialsProvider(AnonymousCredentialsProvider.create())
                .forcePathStyle(true)
                .build()) {
            ObjectStore store =
                    new S3ObjectStore(client, "archive", false, new S3Failures("archive", "the store", problem -> ""));
            try (InputStream in = store.read("a", 1, 8).orElseThrow()) {
                assertThat(in).hasContent("12345678");
            }
            assertThat(requests).containsExactly("bytes=1-8 null", "bytes=4-8 v1", "bytes=7-8 v1");
        } finally {
            server.stop(0);
        }
    }
}
