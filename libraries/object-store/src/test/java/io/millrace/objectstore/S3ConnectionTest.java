package io.millrace.objectstore;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The headers that a store on loopback receives. */
class S3ConnectionTest {

    private final Properties before = (Properties) System.getProperties().clone();
    private final List<Headers> requests = new CopyOnWriteArrayList<>();
    private HttpServer server;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        Path profiles = Files.writeString(
                directory.resolve("credentials"), "[logs]\naws_access_key_id = PROFILE\naws_secret_access_key = any\n");
        System.getProperties()
                .putAll(Map.of(
                        "aws.accessKeyId", "AMBIENT",
                        "aws.secretAccessKey", "any",
                        "aws.sharedCredentialsFile", profiles.toString()));
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            requests.add(exchange.getRequestHeaders());
            byte[] body = "<CopyObjectResult/>".getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        server.start();
    }

    @AfterEach
    void stop() {
        server.stop(0);
        System.setProperties(before);
    }

    @Test
    void aCopyHasAContentLength() {
        assertThat(copy(Optional.empty()).getFirst("Content-Length")).isEqualTo("0");
    }

    @Test
    void aNamedProfileComesBeforeTheKeyOfTheEnvironment() {
        assertThat(copy(Optional.of("logs")).getFirst("Authorization")).contains("Credential=PROFILE/");
        assertThat(copy(Optional.empty()).getFirst("Authorization")).contains("Credential=AMBIENT/");
    }

    private Headers copy(Optional<String> profile) {
        URI endpoint = URI.create("http://127.0.0.1:" + server.getAddress().getPort());
        try (S3Connection connection = new S3Connection(
                new S3Settings(Optional.of(endpoint), Optional.of("us-east-1"), true, profile, /* useRole= */ true))) {
            assertThat(connection.bucket("archive", problem -> "").copy("a", "b"))
                    .isTrue();
        }
        return requests.get(requests.size() - 1);
    }
}
