package io.millrace.delivery.destination.iceberg;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.millrace.delivery.destination.CatalogSettings;
import io.millrace.delivery.destination.TableException;
import io.millrace.delivery.destination.TableSink;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.objectstore.RequestSigner;
import io.millrace.workers.http.Endpoint;
import io.millrace.workers.http.EndpointAnswer;
import io.millrace.workers.http.EndpointException;
import io.millrace.workers.http.EndpointRequest;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Sends authenticated requests to a REST catalog, through {@code delivery.allowed-hosts}. Thread-safe. */
final class RestCalls {

    /** The metadata of a table with many snapshots is large. */
    private static final int MAX_RESPONSE_BYTES = 64 << 20;

    private static final int MAX_TOKEN_BYTES = 64 << 10;
    private static final String DEFAULT_SCOPE = "catalog";
    /** Iceberg's status for an expired token, besides 401. */
    private static final int AUTHENTICATION_TIMEOUT = 419;

    private static final long DEFAULT_TOKEN_SECONDS = 3600;
    private static final String CREDENTIALS =
            "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY of the server or the credentials of delivery.iceberg.profile";
    private static final JsonMapper JSON = new JsonMapper();

    private record Token(String value, long renewMillis) {}

    private final CatalogSettings settings;
    private final TableSink.Context context;
    private final String base;
    private volatile @Nullable Token token;

    RestCalls(CatalogSettings settings, TableSink.Context context) {
        this.settings = settings;
        this.context = context;
        base = settings.url().replaceFirst("(?:/v1)?/*$", "") + "/v1/";
    }

    EndpointAnswer get(String path) {
        return call(path, EndpointRequest.get(MAX_RESPONSE_BYTES));
    }

    EndpointAnswer post(String path, String json) {
        return call(path, request("application/json", json, MAX_RESPONSE_BYTES));
    }

    private EndpointAnswer call(String path, EndpointRequest request) {
        if (settings.signer().isPresent()) {
            return sendSigned(URI.create(base + path), settings.signer().get(), request);
        }
        boolean hadToken = token != null;
        EndpointAnswer answer = send(base + path, bearer(), request);
        if (answer.status() == HttpURLConnection.HTTP_UNAUTHORIZED || answer.status() == AUTHENTICATION_TIMEOUT) {
            token = null;
            return hadToken ? send(base + path, bearer(), request) : answer;
        }
        return answer;
    }

    private EndpointAnswer sendSigned(URI url, RequestSigner signer, EndpointRequest request) {
        Map<String, String> headers;
        try (InputStream body = request.body().open()) {
            Instant now = Instant.ofEpochMilli(context.environment().time().wallMillis());
            headers = signer.headers(request.isGet() ? "GET" : "POST", url, body.readAllBytes(), now);
        } catch (IOException | ObjectStoreException e) {
            throw new TableException(
                    "a request to the catalog cannot be signed: " + e.getMessage() + "; check " + CREDENTIALS, e);
        }
        // Amazon's errors quote the request that was signed.
        String session = headers.getOrDefault(RequestSigner.SESSION_TOKEN, "");
        EndpointAnswer answer = send(new Endpoint(url, headers, List.of(session, encode(session)), false), request);
        if (answer.status() != HttpURLConnection.HTTP_UNAUTHORIZED
                && answer.status() != HttpURLConnection.HTTP_FORBIDDEN) {
            return answer;
        }
        return new EndpointAnswer(
                answer.status(),
                "text/plain",
                "",
                "it rejected the server's signature or identity; check " + CREDENTIALS
                        + ", their permissions, and delivery.iceberg.signing-name and region. It said: "
                        + reason(answer));
    }

    private String bearer() {
        if (settings.user().isEmpty()) {
            return settings.accessKey();
        }
        long now = context.environment().time().wallMillis();
        Token current = token;
        if (current == null || now >= current.renewMillis()) {
            current = requestToken(now);
            token = current;
        }
        return current.value();
    }

    private Token requestToken(long now) {
        String form = "grant_type=client_credentials&client_id=" + encode(settings.user()) + "&client_secret="
                + encode(settings.accessKey()) + "&scope="
                + encode(settings.oauthScope().isEmpty() ? DEFAULT_SCOPE : settings.oauthScope());
        JsonNode granted = json(
                "issue a token",
                send(
                        settings.oauthUrl().isEmpty() ? base + "oauth/tokens" : settings.oauthUrl(),
                        "",
                        request("application/x-www-form-urlencoded", form, MAX_TOKEN_BYTES)));
        String value = granted.path("access_token").asText();
        if (!value.matches("[!-~]+")) {
            throw new TableException("the token endpoint returned no access_token; check the OAuth URL");
        }
        Duration life = Duration.ofSeconds(granted.path("expires_in").asLong(DEFAULT_TOKEN_SECONDS));
        return new Token(value, now + life.toMillis() / 2);
    }

    private static EndpointRequest request(String contentType, String text, int maxResponseBytes) {
        byte[] body = text.getBytes(StandardCharsets.UTF_8);
        return new EndpointRequest(
                Map.of(),
                contentType,
                new EndpointRequest.Body(body.length, () -> new ByteArrayInputStream(body)),
                maxResponseBytes);
    }

    private EndpointAnswer send(String url, String bearer, EndpointRequest request) {
        Endpoint endpoint = new Endpoint(
                URI.create(url),
                bearer.isEmpty() ? Map.of() : Map.of("Authorization", "Bearer " + bearer),
                List.of(settings.accessKey(), encode(settings.accessKey())),
                false);
        return send(endpoint, request);
    }

    private EndpointAnswer send(Endpoint endpoint, EndpointRequest request) {
        try {
            return context.calls().call(endpoint, request);
        } catch (EndpointException e) {
            throw new TableException(String.valueOf(e.getMessage()), e);
        }
    }

    /**
     * Returns the body of a successful response.
     *
     * @param action what was requested, for the message
     */
    static JsonNode json(String action, EndpointAnswer answer) {
        requireSuccess(action, answer);
        try {
            return JSON.readTree(answer.body());
        } catch (JsonProcessingException e) {
            throw new TableException(
                    "the catalog did not " + action + ", because its response is not JSON; check its URL", e);
        }
    }

    static void requireSuccess(String action, EndpointAnswer answer) {
        if (answer.status() / 100 != 2) {
            throw new TableException(
                    "the catalog did not " + action + " (status " + answer.status() + "): " + reason(answer));
        }
    }

    /** Leaves out the stack trace that many catalogs send. */
    private static String reason(EndpointAnswer answer) {
        if (answer.status() / 100 == 3) {
            return "redirects are not followed; specify its final URL";
        }
        try {
            JsonNode message = JSON.readTree(answer.body()).path("error").path("message");
            return EndpointAnswer.shown(
                    message.isTextual() ? message.textValue() : answer.body().strip());
        } catch (JsonProcessingException e) {
            return EndpointAnswer.shown(answer.body().strip());
        }
    }

    /** Encodes a value for a path, a query or a form. */
    static String encode(String value) {
        return URLEncoder.encode(value, StandardCharsets.UTF_8).replace("+", "%20");
    }
}
