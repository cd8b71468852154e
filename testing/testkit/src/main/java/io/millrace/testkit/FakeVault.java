package io.millrace.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The calls of Vault's transit engine that servers make. A ciphertext is the key's name and the plaintext. */
public final class FakeVault implements AutoCloseable {
    public final Set<String> keys = ConcurrentHashMap.newKeySet();
    public volatile boolean sealed;

    /** Runs when the response to a decryption has been decided. */
    public volatile Runnable afterDecryption = () -> {};

    private final ObjectMapper json = new ObjectMapper();
    private final HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);

    public FakeVault(String... names) throws IOException {
        keys.addAll(Set.of(names));
        server.createContext("/v1/transit/", this::handle);
        server.start();
    }

    public Map<String, String> settings(Path tokenFile) throws IOException {
        return Map.of(
                "encryption.key-service",
                "vault",
                "encryption.vault.url",
                "http://127.0.0.1:" + server.getAddress().getPort(),
                "encryption.vault.token-file",
                Files.writeString(tokenFile, "dummy").toString());
    }

    private void handle(HttpExchange exchange) throws IOException {
        String[] path = exchange.getRequestURI().getPath().split("/", -1);
        JsonNode request = json.readTree(exchange.getRequestBody());
        String prefix = "vault:v1:" + path[4] + ":";
        Map<String, String> data = switch (path[3]) {
            case "encrypt" ->
                Map.of("ciphertext", prefix + request.path("plaintext").asText());
            case "decrypt" ->
                Map.of("plaintext", request.path("ciphertext").asText().replace(prefix, ""));
            default -> Map.of("name", path[4]);
        };
        int status = sealed ? 503 : keys.contains(path[4]) ? 200 : 404;
        byte[] body = status == 200
                ? json.writeValueAsBytes(Map.of("data", data))
                : (sealed ? "{\"errors\": [\"Vault is sealed\"]}" : "{\"errors\": []}").getBytes(UTF_8);
        if (path[3].equals("decrypt")) {
            afterDecryption.run();
        }
        exchange.sendResponseHeaders(status, body.length);
        exchange.getResponseBody().write(body);
        exchange.close();
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
