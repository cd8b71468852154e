package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Await;
import io.millrace.testkit.Program;
import io.millrace.testkit.S3Proxy;
import io.millrace.testkit.TestPorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/** A real S3 server on the loopback interface, with one bucket and {@link S3Proxy#CREDENTIALS}. One thread. */
final class SeaweedFs implements AutoCloseable {

    private static final String BUCKET = "records";

    private final Path directory;
    private final int port = TestPorts.row(9);
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private Program program;

    SeaweedFs(Path directory) throws IOException {
        this.directory = Files.createDirectories(directory);
        Files.writeString(directory.resolve("s3.json"), """
                {"identities": [
                  {"name": "anonymous", "actions": ["Admin"]},
                  {"name": "tier", "actions": ["Read", "List", "Write"], "credentials": %s}]}
                """.formatted(credentials()));
        start();
    }

    private static String credentials() {
        return "[{\"accessKey\": \"%s\", \"secretKey\": \"%s\"}]"
                .formatted(S3Proxy.CREDENTIALS.get("aws.accessKeyId"), S3Proxy.CREDENTIALS.get("aws.secretAccessKey"));
    }

    /** Restarts the server without its anonymous identity. The other methods of this class no longer have access then. */
    void requireSignatures() throws IOException {
        kill();
        Files.writeString(directory.resolve("s3.json"), """
                {"identities": [{"name": "admin", "actions": ["Admin"], "credentials": %s}]}
                """.formatted(credentials()));
        // With its default, the catalog serves a request even if the signature is wrong.
        Files.writeString(directory.resolve("iam.json"), "{\"policy\": {\"defaultEffect\": \"Deny\"}}");
        start(Set.of(403), "-s3.iam.config=iam.json");
    }

    /** Returns the value for {@code tier.place}. */
    String place() {
        return BUCKET + "=http://127.0.0.1:" + port;
    }

    String url() {
        return "http://127.0.0.1:" + port;
    }

    String catalogUrl() {
        return "http://127.0.0.1:" + (port + 8);
    }

    /** Creates a bucket that accepts only the files of Iceberg tables. */
    void createTableBucket(String name) {
        HttpRequest request = HttpRequest.newBuilder(URI.create(url() + "/"))
                .header("X-Amz-Target", "S3Tables.CreateTableBucket")
                .header("Content-Type", "application/x-amz-json-1.1")
                .POST(HttpRequest.BodyPublishers.ofString("{\"name\": \"" + name + "\"}"))
                .timeout(Await.LIMIT)
                .build();
        assertThat(http.sendAsync(request, HttpResponse.BodyHandlers.ofString())
                        .join()
                        .body())
                .contains("bucket/" + name);
    }

    void start() {
        start(Set.of(200, 409));
    }

    private void start(Set<Integer> readyStatuses, String... options) {
        List<String> command = new ArrayList<>(List.of(
                "weed",
                "server",
                "-dir=.",
                "-ip=127.0.0.1",
                "-master.telemetry=false",
                "-master.volumeSizeLimitMB=1024",
                "-volume.max=30",
                "-volume.preStopSeconds=0",
                "-s3",
                "-s3.config=s3.json",
                "-s3.port.iceberg=" + (port + 8)));
        command.addAll(List.of(options));
        int next = port;
        for (String service : List.of("s3", "master", "volume", "filer")) {
            command.add("-" + service + ".port=" + next++);
            command.add("-" + service + ".port.grpc=" + next++);
        }
        program = Program.start(directory.resolve("weed.log"), directory, command);
        Await.until(
                "SeaweedFS has its bucket",
                Duration.ofMinutes(3),
                () -> readyStatuses.contains(call("PUT", "").statusCode()),
                program::logTail);
    }

    /** Returns the keys of the first thousand objects, in order. */
    List<String> keys() {
        return Pattern.compile("<Key>(.*?)</Key>")
                .matcher(call("GET", "?list-type=2").body())
                .results()
                .map(key -> key.group(1))
                .toList();
    }

    void delete(String key) {
        assertThat(call("DELETE", "/" + key).statusCode()).isEqualTo(204);
    }

    private record Response(int statusCode, String body) {}

    private Response call(String method, String suffix) {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/" + BUCKET + suffix))
                .method(method, HttpRequest.BodyPublishers.noBody())
                .timeout(Await.LIMIT)
                .build();
        return http.sendAsync(request, HttpResponse.BodyHandlers.ofString())
                .handle((response, failure) ->
                        failure == null ? new Response(response.statusCode(), response.body()) : new Response(0, ""))
                .join();
    }

    void kill() {
        program.kill();
    }

    @Override
    public void close() {
        kill();
    }
}
