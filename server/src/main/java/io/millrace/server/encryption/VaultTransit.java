package io.millrace.server.encryption;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.millrace.common.encryption.KeyService;
import io.millrace.common.encryption.KeyService.Wrapped;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.file.TextFile;
import io.millrace.common.net.HttpCalls;
import io.millrace.server.config.VaultConfig;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.time.Duration;
import java.util.Base64;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** Wraps data keys with the transit engine of HashiCorp Vault. Thread-safe. */
final class VaultTransit implements KeyService {

    static final String NAME = "vault";

    private static final Pattern KEY_NAME = Pattern.compile("\\w([\\w.-]{0,200}\\w)?");
    private static final Pattern CIPHERTEXT = Pattern.compile("vault:(v[0-9]+):.+");
    private static final Pattern TOKEN = Pattern.compile("[!-~]+");
    private static final int MAX_REASON_CHARACTERS = 300;
    private static final ObjectMapper JSON = new ObjectMapper();

    private final VaultConfig config;
    private final HttpClient client;
    private final Duration timeout;

    VaultTransit(VaultConfig config, Optional<SSLContext> tls, Duration timeout) {
        this.config = config;
        this.timeout = timeout;
        HttpClient.Builder builder = HttpCalls.client(timeout);
        tls.ifPresent(builder::sslContext);
        client = builder.build();
    }

    @Override
    public String name() {
        return NAME;
    }

    /** AWS tools send aliases and ARNs, whose last part is taken as the key's name. */
    @Override
    public String masterKey(String keyId) {
        String name = keyId.replaceFirst("^(arn:[^/]*/|alias/)", "");
        if (!KEY_NAME.matcher(name).matches()) {
            throw new MillraceException(
                    ErrorCode.KEY_NOT_FOUND,
                    "'" + keyId + "' is not the name of a key in Vault; use letters, digits, '.', '-' and '_'.");
        }
        return name;
    }

    @Override
    public Wrapped wrap(String masterKey, long streamUid, byte[] dataKey) {
        // Vault would create a key with a mistyped name if the token allowed it.
        call("GET", "keys/" + masterKey, masterKey, null);
        String ciphertext = call(
                        "POST",
                        "encrypt/" + masterKey,
                        masterKey,
                        context(streamUid).put("plaintext", dataKey))
                .path("ciphertext")
                .asText();
        Matcher version = CIPHERTEXT.matcher(ciphertext);
        if (!version.matches()) {
            throw notVault();
        }
        return new Wrapped(masterKey, version.group(1), ByteString.copyFromUtf8(ciphertext));
    }

    @Override
    public byte[] unwrap(Wrapped wrapped, long streamUid) {
        ObjectNode request =
                context(streamUid).put("ciphertext", wrapped.bytes().toStringUtf8());
        JsonNode plain = call("POST", "decrypt/" + wrapped.masterKey(), wrapped.masterKey(), request)
                .path("plaintext");
        if (!plain.isTextual()) {
            throw notVault();
        }
        return Base64.getDecoder().decode(plain.asText());
    }

    @Override
    public void rotate(String masterKey) {
        call("GET", "keys/" + masterKey, masterKey, null);
        call("POST", "keys/" + masterKey + "/rotate", masterKey, JSON.createObjectNode());
    }

    /** Vault uses the context only for keys with derivation. */
    private static ObjectNode context(long streamUid) {
        return JSON.createObjectNode().put("context", ("millrace stream " + streamUid).getBytes(UTF_8));
    }

    private JsonNode call(String method, String path, String masterKey, @Nullable ObjectNode body) {
        HttpRequest.Builder request = HttpRequest.newBuilder(
                        URI.create(config.url().replaceFirst("/+$", "") + "/v1/" + config.mount() + "/" + path))
                .method(
                        method,
                        body == null
                                ? HttpRequest.BodyPublishers.noBody()
                                : HttpRequest.BodyPublishers.ofString(body.toString()))
                .header("X-Vault-Token", token());
        if (!config.namespace().isEmpty()) {
            request.header("X-Vault-Namespace", config.namespace());
        }
        HttpResponse<String> response = send(request.build());
        JsonNode json = parse(response.body());
        if (response.statusCode() / 100 != 2) {
            throw failure(response.statusCode(), json.path("errors").path(0).asText(""), masterKey);
        }
        return json.path("data");
    }

    private HttpResponse<String> send(HttpRequest request) {
        try {
            return HttpCalls.send(client, request, HttpResponse.BodyHandlers.ofString(), timeout);
        } catch (HttpTimeoutException e) {
            throw unavailable("did not respond within " + timeout.toSeconds() + " s", e);
        } catch (IOException e) {
            throw unavailable("cannot be reached: " + e, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw unavailable("did not respond before this server began to stop", e);
        }
    }

    /** The file is read for each call, because Vault Agent replaces it when it signs in again. */
    private String token() {
        String token = config.token().value();
        if (config.tokenFile().isPresent()) {
            try {
                token = TextFile.read(config.tokenFile().get());
            } catch (IOException e) {
                throw new MillraceException(
                        ErrorCode.KEY_ACCESS_DENIED, "encryption.vault.token-file cannot be read: " + e, e);
            }
        }
        if (!TOKEN.matcher(token.strip()).matches()) {
            throw new MillraceException(
                    ErrorCode.KEY_ACCESS_DENIED,
                    "The token for Vault is empty, or is not one line of ASCII; correct it.");
        }
        return token.strip();
    }

    private static JsonNode parse(String body) {
        try {
            return JSON.readTree(body);
        } catch (IOException notJson) {
            return JSON.missingNode();
        }
    }

    private MillraceException failure(int status, String error, String masterKey) {
        String reason = error.replaceAll("\\s+", " ").strip();
        reason = reason.substring(0, Math.min(reason.length(), MAX_REASON_CHARACTERS));
        String key = config.mount() + "/keys/" + masterKey;
        if (status == 404 || reason.contains("key not found")) {
            return new MillraceException(
                    ErrorCode.KEY_NOT_FOUND,
                    "Vault has no key " + key + ". For a new stream, create it with `vault write -f " + key
                            + "`; otherwise, restore it.");
        }
        return switch (status) {
            case 401, 403 ->
                new MillraceException(
                        ErrorCode.KEY_ACCESS_DENIED,
                        "Vault denies the use of " + key
                                + "; check that the token is valid and has the policy for it.");
            case 429 -> new MillraceException(ErrorCode.KEY_THROTTLED, "Vault is throttling calls: " + reason);
            case 400 -> new MillraceException(ErrorCode.KEY_INVALID, "Vault cannot use " + key + ": " + reason);
            case 307 ->
                new MillraceException(
                        ErrorCode.KEY_SERVICE_UNAVAILABLE,
                        "Vault at " + config.url()
                                + " is a standby that redirects; set encryption.vault.url to the active server.");
            default ->
                new MillraceException(
                        ErrorCode.KEY_SERVICE_UNAVAILABLE,
                        "Vault at " + config.url() + " responded with status " + status + ": " + reason);
        };
    }

    private MillraceException unavailable(String what, Exception cause) {
        return new MillraceException(
                ErrorCode.KEY_SERVICE_UNAVAILABLE, "Vault at " + config.url() + " " + what + ".", cause);
    }

    private MillraceException notVault() {
        return new MillraceException(
                ErrorCode.KEY_SERVICE_UNAVAILABLE,
                config.url() + " does not respond like Vault's transit engine; check encryption.vault.url and mount.");
    }
}
