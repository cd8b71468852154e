package io.millrace.cli.migrate;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.hash.Hashing;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The calls of Glue that read schemas, with pages of two elements, the latest version first, and a check of each signature. */
final class MockGlue implements AutoCloseable {
    static final String ACCESS_KEY = "AKIDEXAMPLE";
    static final String SECRET_KEY = "a secret of this test";

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Pattern AUTHORIZATION = Pattern.compile("AWS4-HMAC-SHA256 Credential=" + ACCESS_KEY
            + "/([0-9]{8}/us-east-1/glue/aws4_request), SignedHeaders=(.*), Signature=(.*)");

    final List<String> calls = new CopyOnWriteArrayList<>();
    final Set<String> denied = ConcurrentHashMap.newKeySet();
    final Map<String, String> levels = new ConcurrentHashMap<>();

    /** How many of the next calls are throttled. */
    final AtomicInteger throttled = new AtomicInteger();

    volatile Consumer<String> afterCall = operation -> {};

    private final List<Version> versions = new CopyOnWriteArrayList<>();
    private final HttpServer server;

    private record Version(String path, int number, UUID id, String status, String format, String text) {
        Map<String, Object> summary() {
            return Map.of(
                    "SchemaArn",
                    "arn:aws:glue:us-east-1:111111111111:schema/" + path,
                    "SchemaVersionId",
                    id,
                    "VersionNumber",
                    number,
                    "Status",
                    status);
        }
    }

    MockGlue() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", this::serve);
        server.start();
    }

    String url() {
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    /** Adds the next version of the schema {@code REGISTRY/NAME}. */
    UUID add(String path, String status, String format, String text) {
        Version version = new Version(path, of(path).size() + 1, UUID.randomUUID(), status, format, text);
        versions.add(version);
        return version.id();
    }

    private List<Version> of(String path) {
        return versions.stream().filter(it -> it.path().equals(path)).toList();
    }

    private void serve(HttpExchange exchange) throws IOException {
        String operation = exchange.getRequestHeaders().getFirst("X-Amz-Target").replace("AWSGlue.", "");
        byte[] request = exchange.getRequestBody().readAllBytes();
        calls.add(operation);
        Map<String, ?> response;
        if (!isSigned(exchange, request)) {
            response = error("InvalidSignatureException");
        } else if (throttled.getAndUpdate(count -> Math.max(0, count - 1)) > 0) {
            response = error("ThrottlingException");
        } else {
            response = denied.contains(operation)
                    ? error("AccessDeniedException")
                    : respond(operation, JSON.readTree(request));
        }
        afterCall.accept(operation);
        byte[] body = JSON.writeValueAsBytes(response);
        exchange.sendResponseHeaders(response.containsKey("__type") ? 400 : 200, body.length);
        exchange.getResponseBody().write(body);
        exchange.close();
    }

    private Map<String, ?> respond(String operation, JsonNode request) {
        String path = request.at("/SchemaId/RegistryName").asText() + "/"
                + request.at("/SchemaId/SchemaName").asText();
        String registry = request.at("/RegistryId/RegistryName").asText();
        return switch (operation) {
            case "ListSchemas" ->
                page(
                        request,
                        versions.stream()
                                .map(Version::path)
                                .distinct()
                                .map(it -> it.split("/", 2))
                                .filter(it -> registry.isEmpty() || it[0].equals(registry))
                                .map(it ->
                                        Map.of("RegistryName", it[0], "SchemaName", it[1], "SchemaStatus", "AVAILABLE"))
                                .toList());
            case "ListSchemaVersions" ->
                page(request, of(path).reversed().stream().map(Version::summary).toList());
            case "GetSchema" -> Map.of("Compatibility", levels.getOrDefault(path, "BACKWARD"));
            case "GetSchemaVersion" -> {
                for (Version version : versions) {
                    if (version.id()
                            .toString()
                            .equals(request.path("SchemaVersionId").asText())) {
                        Map<String, Object> found = new HashMap<>(version.summary());
                        found.putAll(Map.of("DataFormat", version.format(), "SchemaDefinition", version.text()));
                        yield found;
                    }
                }
                yield error("EntityNotFoundException");
            }
            default -> error("UnknownOperationException");
        };
    }

    private static Map<String, ?> page(JsonNode request, List<?> all) {
        if (request.path("MaxResults").asInt(25) > 100) {
            return error("ValidationException");
        }
        int from = request.path("NextToken").asInt(0);
        if (from + 2 < all.size()) {
            return Map.of("Schemas", all.subList(from, from + 2), "NextToken", String.valueOf(from + 2));
        }
        return all.isEmpty() ? error("EntityNotFoundException") : Map.of("Schemas", all.subList(from, all.size()));
    }

    private static Map<String, ?> error(String type) {
        return Map.of("__type", type, "Message", "The mock says no");
    }

    private static boolean isSigned(HttpExchange exchange, byte[] body) {
        Matcher fields = AUTHORIZATION.matcher(exchange.getRequestHeaders().getFirst("Authorization"));
        if (!fields.matches()) {
            return false;
        }
        StringBuilder canonical = new StringBuilder("POST\n/\n\n");
        for (String name : fields.group(2).split(";", -1)) {
            canonical.append(name + ":" + exchange.getRequestHeaders().getFirst(name) + "\n");
        }
        canonical.append("\n" + fields.group(2) + "\n" + Hashing.sha256().hashBytes(body));
        byte[] key = ("AWS4" + SECRET_KEY).getBytes(UTF_8);
        for (String part : fields.group(1).split("/", -1)) {
            key = Hashing.hmacSha256(key).hashString(part, UTF_8).asBytes();
        }
        String signed = String.join(
                "\n",
                "AWS4-HMAC-SHA256",
                exchange.getRequestHeaders().getFirst("X-Amz-Date"),
                fields.group(1),
                Hashing.sha256().hashString(canonical, UTF_8).toString());
        return HexFormat.of()
                .formatHex(Hashing.hmacSha256(key).hashString(signed, UTF_8).asBytes())
                .equals(fields.group(3));
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
