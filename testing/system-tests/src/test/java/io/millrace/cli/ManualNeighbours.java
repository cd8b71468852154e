package io.millrace.cli;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.assertj.core.util.Throwables;

/** What pages of the manual call beside Millrace, as far as they do: systemd, a search cluster, tables of AWS Glue and DynamoDB. */
final class ManualNeighbours implements AutoCloseable {

    private static final String COLUMNS = """
            {"Table": {"Name": "orders", "StorageDescriptor": {"Columns": [
                {"Name": "id", "Type": "bigint"}, {"Name": "total", "Type": "decimal(10,2)"}]}}}""";
    private static final String LEASES = """
            {"Items": [{"leaseKey": {"S": "shardId-000000000000"}, "checkpoint": {"S": "TRIM_HORIZON"},
                "leaseCounter": {"N": "12"}, "leaseOwner": {"S": "gone"}}], "Count": 1, "ScannedCount": 1}""";

    private final HttpServer server;
    private final BiConsumer<String, String> systemctl;

    /** @param systemctl does with a machine's server what a command says */
    ManualNeighbours(BiConsumer<String, String> systemctl) throws IOException {
        this.systemctl = systemctl;
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", this::answer);
        server.start();
    }

    String url() {
        return "http://localhost:" + server.getAddress().getPort();
    }

    private void answer(HttpExchange call) throws IOException {
        int status = 200;
        String text;
        try {
            text = answer(
                    call.getRequestURI().getPath(),
                    String.valueOf(call.getRequestHeaders().getFirst("X-Amz-Target")),
                    new String(call.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
        } catch (RuntimeException | AssertionError e) {
            status = 500;
            text = Throwables.getStackTrace(e);
        }
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        call.getResponseHeaders().add("Content-Type", "application/json");
        call.sendResponseHeaders(status, bytes.length);
        call.getResponseBody().write(bytes);
        call.close();
    }

    private String answer(String path, String operation, String body) {
        String[] parts = path.split("/", -1);
        if (parts.length == 4 && parts[1].equals("systemctl")) {
            systemctl.accept(parts[2], parts[3]);
            return "{}";
        }
        if (path.equals("/_bulk")) {
            return LongStream.range(0, body.lines().count() / 2)
                    .mapToObj(i -> "{\"index\": {\"status\": 201}}")
                    .collect(Collectors.joining(", ", "{\"items\": [", "]}"));
        }
        return switch (operation) {
            case "AWSGlue.GetTable" -> COLUMNS;
            case "DynamoDB_20120810.Scan" -> LEASES;
            default -> throw new IllegalArgumentException("nobody answers " + path + " " + operation);
        };
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
