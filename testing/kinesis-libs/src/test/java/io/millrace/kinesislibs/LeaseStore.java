package io.millrace.kinesislibs;

import io.millrace.testkit.NpmServer;
import io.millrace.testkit.TestPorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;

/**
 * The DynamoDB of the tests: dynalite, an open-source implementation in JavaScript, in memory. Amazon's own DynamoDB
 * Local would come under terms that are no open-source licence.
 */
final class LeaseStore implements AutoCloseable {

    private final NpmServer server;
    private final String url;

    private LeaseStore(NpmServer server, int port) {
        this.server = server;
        url = "http://127.0.0.1:" + port;
    }

    static LeaseStore start() {
        int port = TestPorts.next();
        return new LeaseStore(
                NpmServer.start(
                        "dynalite",
                        List.of("cli.js"),
                        "listening",
                        List.of("--host=127.0.0.1", "--port=" + port, "--createTableMs=0", "--updateTableMs=0")),
                port);
    }

    String url() {
        return url;
    }

    /** What {@code aws dynamodb scan} prints of a table. */
    String scan(String table) throws IOException {
        HttpRequest request = HttpRequest.newBuilder(URI.create(url))
                .header("Content-Type", "application/x-amz-json-1.0")
                .header("X-Amz-Target", "DynamoDB_20120810.Scan")
                .header("X-Amz-Date", "20260101T000000Z")
                .header(
                        "Authorization",
                        "AWS4-HMAC-SHA256 Credential=any/20260101/us-east-1/dynamodb/aws4_request, SignedHeaders=host,"
                                + " Signature=any")
                .POST(BodyPublishers.ofString("{\"TableName\":\"" + table + "\"}"))
                .build();
        try {
            return HttpClient.newHttpClient()
                    .send(request, BodyHandlers.ofString())
                    .body();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    String logTail() {
        return server.logTail();
    }

    @Override
    public void close() {
        server.close();
    }
}
