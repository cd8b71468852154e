package io.millrace.delivery.shard;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.workers.http.Endpoint;
import io.millrace.workers.http.EndpointAnswer;
import io.millrace.workers.http.EndpointCalls;
import io.millrace.workers.http.EndpointException;
import io.millrace.workers.http.EndpointException.Kind;
import io.millrace.workers.http.EndpointRequest;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** An endpoint that remembers the ids of requests, and can refuse. */
final class MemoryEndpoint implements EndpointCalls {

    private static final ObjectMapper JSON = new ObjectMapper();

    /** Payloads by request id; a request that is known already adds nothing. */
    final Map<String, List<String>> requests = new LinkedHashMap<>();

    Optional<Kind> refuses = Optional.empty();
    int status = 200;
    int tries;

    @Override
    public EndpointAnswer call(Endpoint endpoint, EndpointRequest request) {
        tries++;
        String requestId = request.headers().get("X-Amz-Firehose-Request-Id");
        if (refuses.isPresent()) {
            throw new EndpointException(refuses.get(), "the \"endpoint\" refuses");
        }
        if (status != 200) {
            return new EndpointAnswer(status, "", "", "");
        }
        requests.computeIfAbsent(requestId, id -> payloads(id, request.body()));
        return new EndpointAnswer(200, "application/json", "", "{\"requestId\": \"" + requestId + "\"}");
    }

    private static List<String> payloads(String requestId, EndpointRequest.Body body) {
        try (InputStream in = body.open()) {
            JsonNode request = JSON.readTree(in);
            if (!request.path("requestId").asText().equals(requestId)) {
                throw new AssertionError(request);
            }
            List<String> payloads = new ArrayList<>();
            for (JsonNode one : request.path("records")) {
                payloads.add(
                        new String(Base64.getDecoder().decode(one.path("data").asText()), StandardCharsets.UTF_8));
            }
            return payloads;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** All payloads that it counts. */
    List<String> payloads() {
        return requests.values().stream().flatMap(List::stream).toList();
    }
}
