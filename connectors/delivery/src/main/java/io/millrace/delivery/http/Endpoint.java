package io.millrace.delivery.http;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.millrace.delivery.format.Compression;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * An HTTP endpoint that takes records as Amazon Data Firehose delivers them, or a cluster of OpenSearch or Elasticsearch.
 *
 * @param url where it is
 * @param headers what each request says beside its own id; there are secrets in it
 * @param compression of bodies: none or gzip
 * @param timeout how long the pauses between the tries of a request may be together
 */
public record Endpoint(URI url, Map<String, String> headers, Compression compression, Duration timeout) {

    private static final String PREFIX = "X-Amz-Firehose-";
    static final String REQUEST_ID = PREFIX + "Request-Id";
    static final String ACCESS_KEY = PREFIX + "Access-Key";
    static final String ATTRIBUTES = PREFIX + "Common-Attributes";

    /** Headers are ASCII. */
    private static final JsonMapper JSON =
            JsonMapper.builder().enable(JsonWriteFeature.ESCAPE_NON_ASCII).build();

    public Endpoint {
        headers = Map.copyOf(headers);
    }

    /**
     * What each request to a cluster of OpenSearch or Elasticsearch says.
     *
     * @param user empty: the access key is an API key
     * @param accessKey the user's password, or an API key; empty: there is none
     */
    public static Map<String, String> credentials(String user, String accessKey) {
        if (user.isEmpty() && accessKey.isEmpty()) {
            return Map.of();
        }
        return Map.of(
                "Authorization",
                user.isEmpty()
                        ? "ApiKey " + accessKey
                        : "Basic "
                                + Base64.getEncoder()
                                        .encodeToString((user + ":" + accessKey).getBytes(StandardCharsets.UTF_8)));
    }

    /**
     * What each request says.
     *
     * @param arn whose delivery it is
     * @param accessKey empty: there is none
     * @param attributes what users want to have with each request
     */
    public static Map<String, String> headers(String arn, String accessKey, Map<String, String> attributes) {
        Map<String, String> headers = new LinkedHashMap<>();
        headers.put(PREFIX + "Protocol-Version", "1.0");
        headers.put(PREFIX + "Source-Arn", arn);
        if (!accessKey.isEmpty()) {
            headers.put(ACCESS_KEY, accessKey);
        }
        if (!attributes.isEmpty()) {
            try {
                headers.put(ATTRIBUTES, JSON.writeValueAsString(Map.of("commonAttributes", attributes)));
            } catch (JsonProcessingException e) {
                throw new IllegalStateException("texts are JSON", e);
            }
        }
        return headers;
    }

    /** Without the headers, so that no secret gets into a log. */
    @Override
    public String toString() {
        return url.getHost();
    }
}
