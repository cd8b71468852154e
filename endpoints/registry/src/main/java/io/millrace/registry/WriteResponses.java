package io.millrace.registry;

import com.fasterxml.jackson.core.JsonGenerator;
import io.millrace.web.WebServer.Answer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Builds the responses to write requests. Unlike the REST Proxy, it gives 200 only if every record is stored. */
final class WriteResponses {

    private static final Map<String, String> HEADERS =
            Map.of("content-type", "application/vnd.kafka.v2+json", "x-content-type-options", "nosniff");

    /** A client that reads only the status must learn of records that may be stored, and retry those that can be. */
    private static final Comparator<WriteFailure> URGENCY = Comparator.comparing(WriteFailure::mayBeStored)
            .thenComparing(WriteFailure::isRetriable)
            .thenComparing(WriteFailure::retryAfter);

    private WriteResponses() {}

    /** Returns the response to a request of which nothing is stored. */
    static Answer error(WriteFailure failure) {
        Answer error = Responses.error(failure.number(), String.valueOf(failure.getMessage()));
        return new Answer(error.status(), headers(failure, error.headers()), error.body());
    }

    static Answer of(List<WriteOutcome> outcomes) {
        List<WriteFailure> failures = outcomes.stream()
                .filter(WriteFailure.class::isInstance)
                .map(WriteFailure.class::cast)
                .toList();
        WriteFailure worst = failures.stream().max(URGENCY).orElse(null);
        if (worst != null && !worst.mayBeStored() && outcomes.stream().allMatch(worst::equals)) {
            return error(worst);
        }
        ByteArrayOutputStream body = new ByteArrayOutputStream(64 + 72 * outcomes.size());
        try (JsonGenerator json = Responses.MAPPER.createGenerator(body)) {
            json.writeStartObject();
            if (worst != null) {
                long unknown =
                        failures.stream().filter(WriteFailure::mayBeStored).count();
                json.writeNumberField("error_code", worst.number());
                json.writeStringField(
                        "message",
                        "Records stored: " + (outcomes.size() - failures.size()) + ", not stored: "
                                + (failures.size() - unknown) + ", unknown: " + unknown + ". " + worst.getMessage());
            }
            json.writeArrayFieldStart("offsets");
            for (WriteOutcome outcome : outcomes) {
                json.writeStartObject();
                write(outcome, json);
                if (worst != null) {
                    json.writeStringField("outcome", label(outcome));
                }
                json.writeEndObject();
            }
            json.writeEndArray();
            json.writeNullField("key_schema_id");
            json.writeNullField("value_schema_id");
            json.writeEndObject();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return worst == null
                ? new Answer(200, HEADERS, body.toByteArray())
                : new Answer(worst.status(), headers(worst, Map.of()), body.toByteArray());
    }

    /** Returns the word for an outcome in responses and metrics. */
    static String label(WriteOutcome outcome) {
        return outcome instanceof WriteFailure failure ? (failure.mayBeStored() ? "unknown" : "not_stored") : "stored";
    }

    private static void write(WriteOutcome outcome, JsonGenerator json) throws IOException {
        if (outcome instanceof WriteOutcome.Stored(int partition, long offset) && partition >= 0) {
            json.writeNumberField("partition", partition);
            json.writeNumberField("offset", offset);
        } else {
            json.writeNullField("partition");
            json.writeNullField("offset");
        }
        if (outcome instanceof WriteFailure failure) {
            json.writeNumberField("error_code", failure.isRetriable() ? 2 : 1);
            json.writeStringField("error", failure.getMessage());
        } else {
            json.writeNullField("error_code");
            json.writeNullField("error");
        }
    }

    private static Map<String, String> headers(WriteFailure failure, Map<String, String> others) {
        Map<String, String> headers = new HashMap<>(others);
        headers.putAll(HEADERS);
        if (failure.isRetriable() && !failure.mayBeStored()) {
            headers.put(
                    "retry-after",
                    Long.toString(Math.max(1, Math.ceilDiv(failure.retryAfter().toMillis(), 1000))));
        }
        if (failure.status() == 405) {
            headers.put("allow", "POST");
        }
        return headers;
    }
}
