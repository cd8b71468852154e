package io.millrace.delivery.shard;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.testkit.Await;
import io.millrace.testkit.Program;
import io.millrace.testkit.TestPorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** A real OpenSearch on this machine, in a process of its own: none of its libraries is among ours. */
final class SearchCluster implements AutoCloseable {

    private final int port = TestPorts.next();
    private final HttpClient client = HttpClient.newHttpClient();
    private final Program program;

    SearchCluster(Path directory) {
        program = Program.start(
                Path.of("target", "opensearch.log"),
                directory,
                List.of(
                        ProcessHandle.current().info().command().orElse("java"),
                        "-Xmx512m",
                        "-XX:TieredStopAtLevel=1",
                        // Verifying the classes of another project would only slow its start.
                        "-XX:+UnlockDiagnosticVMOptions",
                        "-XX:-BytecodeVerificationRemote",
                        "@" + Path.of("target", "opensearch.args").toAbsolutePath(),
                        Path.of("src", "test", "opensearch", "SearchNode.java")
                                .toAbsolutePath()
                                .toString(),
                        directory.toString(),
                        Integer.toString(port),
                        Integer.toString(TestPorts.next())));
        Await.until(
                "OpenSearch answers",
                Duration.ofMinutes(3),
                Duration.ofMillis(200),
                () -> !program.isAlive() || answers(),
                program::logTail);
        if (!program.isAlive()) {
            throw new IllegalStateException("OpenSearch has ended" + program.logTail());
        }
    }

    private boolean answers() {
        try {
            return ask("GET", "/_cluster/health", "").path("status").asText().equals("green");
        } catch (UncheckedIOException notYet) {
            return false;
        }
    }

    String url() {
        return "http://127.0.0.1:" + port;
    }

    /** A call to its REST API. */
    JsonNode ask(String method, String path, String body) {
        try {
            return new ObjectMapper()
                    .readTree(client.send(
                                    HttpRequest.newBuilder(URI.create(url() + path))
                                            .header("Content-Type", "application/json")
                                            .method(method, BodyPublishers.ofString(body))
                                            .build(),
                                    BodyHandlers.ofString())
                            .body());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    @Override
    public void close() {
        program.close();
    }
}
