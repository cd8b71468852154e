package io.millrace.delivery.shard;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.workers.http.Endpoint;
import io.millrace.workers.http.EndpointAnswer;
import io.millrace.workers.http.EndpointCalls;
import io.millrace.workers.http.EndpointRequest;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Iterator;
import java.util.Map;
import java.util.TreeMap;

/** Documents by index and id, as the bulk API of OpenSearch keeps them. One with a member {@code wrong} is never indexed. */
final class MemoryCluster implements EndpointCalls {

    private static final ObjectMapper JSON = new ObjectMapper();

    final Map<String, String> documents = new TreeMap<>();

    /** Status of whole answers. */
    int status = 200;

    /** It has no time for the first documents of each request. */
    int busyWith;

    int tries;

    @Override
    public EndpointAnswer call(Endpoint endpoint, EndpointRequest request) {
        tries++;
        StringBuilder items = new StringBuilder();
        try (InputStream in = request.body().open()) {
            Iterator<String> lines = new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .iterator();
            for (int number = 0; lines.hasNext() && status == 200; number++) {
                items.append(items.isEmpty() ? "" : ",").append(indexed(number, lines.next(), lines.next()));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return new EndpointAnswer(status, "application/json", "", "{\"items\":[" + items + "]}");
    }

    private String indexed(int number, String action, String document) throws IOException {
        JsonNode index = JSON.readTree(action).path("index");
        if (number < busyWith) {
            return item(429, "rejected_execution_exception");
        }
        if (JSON.readTree(document).has("wrong")) {
            return item(400, "mapper_parsing_exception");
        }
        documents.put(index.path("_index").asText() + "/" + index.path("_id").asText(), document);
        return "{\"index\":{\"status\":201}}";
    }

    private static String item(int status, String type) {
        return "{\"index\":{\"status\":" + status + ",\"error\":{\"type\":\"" + type
                + "\",\"reason\":\"it \\\"says\\\" so\"}}}";
    }
}
