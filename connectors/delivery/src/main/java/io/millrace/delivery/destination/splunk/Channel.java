package io.millrace.delivery.destination.splunk;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.millrace.workers.http.Endpoint;
import io.millrace.workers.http.EndpointAnswer;
import io.millrace.workers.http.EndpointCalls;
import io.millrace.workers.http.EndpointRequest;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * A channel of a collector. Acknowledgement IDs are valid only within one channel on one indexer, so the channel returns
 * the cookies with which a load balancer selects that indexer. Not thread-safe.
 */
final class Channel {

    private static final int MAX_RESPONSE_BYTES = 1 << 20;
    private static final int MAX_COOKIES = 20;
    private static final JsonMapper JSON = new JsonMapper();

    /** A response and its JSON body, which is a missing node if the body is not JSON. */
    record Response(EndpointAnswer http, JsonNode json) {

        boolean isOk() {
            return http.status() == 200;
        }

        /** Returns Splunk's own status code, or -1 if there is none. */
        int code() {
            return json.path("code").asInt(-1);
        }
    }

    private final String id;
    private final Map<String, String> cookies = new LinkedHashMap<>();

    /** @param seed differs from that of every other channel */
    Channel(String seed) {
        id = UUID.nameUUIDFromBytes(seed.getBytes(StandardCharsets.UTF_8)).toString();
    }

    /** Asks which of the requests with these IDs have been indexed. */
    Response queryAcks(EndpointCalls calls, Endpoint endpoint, Collection<Long> ackIds) {
        byte[] query = ("{\"acks\":" + List.copyOf(ackIds) + "}").getBytes(StandardCharsets.UTF_8);
        return post(calls, endpoint, new EndpointRequest.Body(query.length, () -> new ByteArrayInputStream(query)));
    }

    Response post(EndpointCalls calls, Endpoint endpoint, EndpointRequest.Body body) {
        Map<String, String> headers = new HashMap<>();
        headers.put("X-Splunk-Request-Channel", id);
        if (!cookies.isEmpty()) {
            headers.put("Cookie", String.join("; ", cookies.values()));
        }
        EndpointAnswer answer =
                calls.call(endpoint, new EndpointRequest(headers, "application/json", body, MAX_RESPONSE_BYTES));
        answer.cookies().forEach(this::keep);
        try {
            return new Response(answer, JSON.readTree(answer.body()));
        } catch (IOException notJson) {
            return new Response(answer, MissingNode.getInstance());
        }
    }

    private void keep(String setCookie) {
        String pair = setCookie.split(";", 2)[0].strip();
        String name = pair.substring(0, Math.max(0, pair.indexOf('=')));
        if (!name.isEmpty() && (cookies.size() < MAX_COOKIES || cookies.containsKey(name))) {
            cookies.put(name, pair);
        }
    }
}
