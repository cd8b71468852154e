package io.millrace.formats.registry;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.millrace.formats.schema.SchemaParser;
import io.millrace.formats.schema.SchemaType;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;

/** A registry with Confluent's REST API. */
public final class RestRegistry implements Registry {

    /** Leaves room for the escapes of a schema inside JSON. */
    public static final int MAX_RESPONSE_BYTES = 4 * SchemaParser.MAX_BYTES;

    private static final int TIMEOUT_MILLIS = 15_000;
    private static final JsonMapper JSON = new JsonMapper();

    /** Sends GET requests, and follows no redirects. */
    public interface Http {
        /** @throws IOException with a message that has no secrets, if there is no response */
        Response get(URI url, Map<String, String> headers) throws IOException;
    }

    public record Response(int status, String body) {}

    private final String base;
    private final Map<String, String> headers;
    private final Http http;

    /**
     * Creates a client that has not connected yet.
     *
     * @param user empty to send the password as a bearer token
     * @param password empty to send no credentials
     */
    public RestRegistry(URI url, String user, String password, Http http) {
        this.base = url.toString().replaceFirst("/+$", "");
        this.http = http;
        String accept = "application/vnd.schemaregistry.v1+json, application/json";
        String basic = Base64.getEncoder().encodeToString((user + ":" + password).getBytes(StandardCharsets.UTF_8));
        this.headers = password.isEmpty()
                ? Map.of("Accept", accept)
                : Map.of("Accept", accept, "Authorization", user.isEmpty() ? "Bearer " + password : "Basic " + basic);
    }

    /**
     * Returns a client for a program that runs on behalf of its own user, and may therefore call any host.
     *
     * @throws IllegalArgumentException with a predicate for the name of the setting, if the URL is malformed
     */
    public static RestRegistry direct(String url, String user, String password) {
        if (!url.matches("https?://[\\w.:\\[\\]-]+(/[\\w./~-]*)?")) {
            throw new IllegalArgumentException(
                    "must be a URL like https://registry.example.com:8081, without a user, a password or a query");
        }
        return new RestRegistry(URI.create(url), user, password, RestRegistry::get);
    }

    private static Response get(URI url, Map<String, String> headers) throws IOException {
        HttpURLConnection connection = (HttpURLConnection) url.toURL().openConnection();
        connection.setInstanceFollowRedirects(false);
        connection.setConnectTimeout(TIMEOUT_MILLIS);
        connection.setReadTimeout(TIMEOUT_MILLIS);
        // Without this, a registry leaves out the GUIDs.
        connection.setRequestProperty("Confluent-Accept-Unknown-Properties", "true");
        headers.forEach(connection::setRequestProperty);
        int status = connection.getResponseCode();
        try (InputStream in = status < 400 ? connection.getInputStream() : connection.getErrorStream()) {
            return new Response(
                    status, in == null ? "" : new String(in.readNBytes(MAX_RESPONSE_BYTES), StandardCharsets.UTF_8));
        }
    }

    @Override
    public Optional<Entry> byId(int id) {
        return find("/schemas/ids/" + id, id);
    }

    @Override
    public Optional<Entry> byGuid(UUID guid) {
        return find("/schemas/guids/" + guid, 0);
    }

    @Override
    public Optional<Entry> version(String subject, int version) {
        return find(versionsPath(subject) + "/" + version + "?deleted=true", 0);
    }

    @Override
    public Optional<Entry> latest(String subject) {
        return find(versionsPath(subject) + "/latest", 0);
    }

    @Override
    public List<Integer> versions(String subject) {
        return read(versionsPath(subject) + "?deleted=true", JsonNode::isArray).stream()
                .flatMap(JsonNode::valueStream)
                .map(JsonNode::asInt)
                .sorted()
                .toList();
    }

    @Override
    public boolean isVersion(String subject, int id) {
        return read("/schemas/ids/" + id + "/versions?deleted=true", JsonNode::isArray).stream()
                .flatMap(JsonNode::valueStream)
                .anyMatch(use -> use.path("subject").asText().equals(subject));
    }

    private static String versionsPath(String subject) {
        return "/subjects/" + URLEncoder.encode(subject, StandardCharsets.UTF_8).replace("+", "%20") + "/versions";
    }

    /**
     * Returns the response to a GET request, or empty if the registry has no such resource.
     *
     * @throws RegistryUnavailableException if the request fails, or its response is not valid
     */
    public Optional<JsonNode> read(String path, Predicate<JsonNode> valid) {
        URI url = URI.create(base + path);
        Response response;
        try {
            response = http.get(url, headers);
        } catch (IOException e) {
            throw new RegistryUnavailableException(url.getHost() + ": " + e.getMessage());
        }
        JsonNode body = parse(response.body());
        // A proxy or a wrong URL also responds with 404, but without one of the registry's codes.
        if (response.status() == 404 && body.path("error_code").asInt() / 100 == 404) {
            return Optional.empty();
        }
        if (response.status() != 200 || !valid.test(body)) {
            throw new RegistryUnavailableException(url.getHost() + " responded to GET " + path + " with status "
                    + response.status() + advice(response.status()));
        }
        return Optional.of(body);
    }

    private Optional<Entry> find(String path, int id) {
        return read(path, body -> body.path("schema").isTextual())
                .map(body -> new Entry(
                        body.path("id").asInt(id),
                        switch (body.path("schemaType").asText()) {
                            case "PROTOBUF" -> SchemaType.PROTOBUF;
                            case "JSON" -> SchemaType.JSON;
                            default -> SchemaType.AVRO;
                        },
                        body.path("schema").asText(),
                        body.path("references")
                                .valueStream()
                                .map(it -> new Reference(
                                        it.path("name").asText(),
                                        it.path("subject").asText(),
                                        it.path("version").asInt()))
                                .toList()));
    }

    private static String advice(int status) {
        if (status == 401 || status == 403) {
            return "; check the registry's user and password";
        }
        return status < 500 && status != 429 ? " and no schema; check the registry's URL" : "";
    }

    private static JsonNode parse(String body) {
        try {
            return JSON.readTree(body);
        } catch (JsonProcessingException notJson) {
            return MissingNode.getInstance();
        }
    }
}
