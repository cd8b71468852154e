package io.millrace.delivery.function;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.client.ConsumerRecord;
import io.millrace.common.delivery.Deliveries;
import io.millrace.common.function.Functions;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.WaitingRecords.Waiting;
import io.millrace.workers.http.Endpoint;
import io.millrace.workers.http.EndpointAnswer;
import io.millrace.workers.http.EndpointCalls;
import io.millrace.workers.http.EndpointException;
import io.millrace.workers.http.EndpointRequest;
import io.millrace.workers.http.NamedFunction;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Calls functions that transform records. They get what AWS Lambda functions get of Amazon Data Firehose (developer guide, "Transform source data"), over
 * HTTP. Thread-safe.
 *
 * @param functions that the operator allows
 * @param calls reaches them
 */
public record FunctionCalls(List<NamedFunction> functions, EndpointCalls calls) {

    private static final JsonMapper JSON = new JsonMapper();

    private static final String FAILED = "Lambda.FunctionError";
    private static final String MISSING = "Lambda.MissingRecordId";
    private static final String UNREADABLE = "Lambda.JsonProcessingException";

    /** AWS Lambda answers at most 6 MB. */
    private static final int MAX_ANSWERED = 8 << 20;

    /** What becomes of a record. */
    public enum Result {
        OK,
        DROPPED,
        FAILED
    }

    /**
     * What a function says of a record.
     *
     * @param data the new payload; empty unless the result is OK
     * @param keys partition keys by their names
     */
    @SuppressWarnings("ArrayRecordComponent") // handed over, never compared
    public record Transformed(Result result, byte[] data, Map<String, String> keys) {}

    /**
     * A function by the name or ARN that users write.
     *
     * @throws IllegalArgumentException when the operator has none of that name
     */
    public URI url(String function) {
        String name = Functions.handlerName(function);
        return functions.stream()
                .filter(it -> it.name().equals(name))
                .findFirst()
                .map(NamedFunction::url)
                .orElseThrow(() -> new IllegalArgumentException("there is no function '" + name
                        + "'; the operator can add " + name + "=https://... to delivery.functions of the servers"));
    }

    /**
     * Has records transformed, once.
     *
     * @param deliveryArn whose delivery it is
     * @param invocation id of the call
     * @return what became of each record, by its id
     * @throws EndpointException when the call has failed
     * @throws WrongResponseException when the function has not answered for each record once
     */
    public Map<String, Transformed> transform(
            String function, String deliveryArn, String invocation, List<Waiting> records) {
        Endpoint endpoint = Endpoint.of(url(function));
        ObjectBytes body = body(deliveryArn, invocation, records);
        EndpointAnswer answer = calls.call(
                endpoint,
                new EndpointRequest(
                        Map.of(),
                        "application/json",
                        new EndpointRequest.Body(body.length(), body::open),
                        MAX_ANSWERED));
        if (answer.status() != 200) {
            throw answer.refusal();
        }
        Map<String, Transformed> results = new HashMap<>();
        JsonNode read;
        try {
            read = JSON.readTree(answer.body()).path("records");
        } catch (IOException e) {
            throw new WrongResponseException(UNREADABLE, "is not JSON");
        }
        if (!read.isArray()) {
            throw new WrongResponseException(FAILED, "has no list of records");
        }
        for (JsonNode one : read) {
            String id = one.path("recordId").asText();
            if (results.put(id, transformed(one, id)) != null) {
                throw new WrongResponseException("Lambda.DuplicatedRecordId", "has the recordId " + id + " twice");
            }
        }
        records.stream()
                .map(Waiting::id)
                .filter(id -> !results.containsKey(id))
                .findFirst()
                .ifPresent(id -> {
                    throw new WrongResponseException(MISSING, "has no result for the recordId " + id);
                });
        if (results.size() != records.size()) {
            throw new WrongResponseException(MISSING, "has records that were not sent");
        }
        return results;
    }

    private static Transformed transformed(JsonNode record, String id) {
        Map<String, String> keys = new HashMap<>();
        record.at("/metadata/partitionKeys")
                .properties()
                .forEach(key -> keys.put(key.getKey(), key.getValue().asText()));
        Result result = switch (record.path("result").asText()) {
            case "Ok" -> Result.OK;
            case "Dropped" -> Result.DROPPED;
            case "ProcessingFailed" -> Result.FAILED;
            default ->
                throw new WrongResponseException(
                        UNREADABLE,
                        "has the result '" + record.path("result").asText() + "' for the recordId " + id
                                + "; use Ok, Dropped or ProcessingFailed");
        };
        try {
            byte[] data = result == Result.OK ? record.path("data").binaryValue() : new byte[0];
            if (data != null) {
                return new Transformed(result, data, keys);
            }
        } catch (IOException notBase64) {
            // refused below
        }
        throw new WrongResponseException(FAILED, "has no data in base64 for the recordId " + id);
    }

    /** An ARN has region and account in its fourth and fifth part. */
    private static ObjectBytes body(String deliveryArn, String invocation, List<Waiting> records) {
        String[] arn = deliveryArn.split(":", -1);
        ObjectNode body = JSON.createObjectNode()
                .put("invocationId", invocation)
                .put("deliveryStreamArn", deliveryArn)
                .put("region", arn.length > 3 ? arn[3] : "");
        String stream = records.get(0).record().stream();
        boolean isOwn = stream.equals(Deliveries.ownStream(deliveryArn.substring(deliveryArn.lastIndexOf('/') + 1)));
        if (!isOwn && arn.length > 4) {
            body.put("sourceKinesisStreamArn", "arn:aws:kinesis:" + arn[3] + ":" + arn[4] + ":stream/" + stream);
        }
        ArrayNode all = body.putArray("records");
        for (Waiting waiting : records) {
            ConsumerRecord record = waiting.record();
            ObjectNode one = all.addObject()
                    .put("recordId", waiting.id())
                    .put("approximateArrivalTimestamp", record.arrivalMillis())
                    .put("data", record.data());
            if (!isOwn) {
                one.putObject("kinesisRecordMetadata")
                        .put("sequenceNumber", record.sequenceNumber().toString())
                        .put("subsequenceNumber", record.subSequenceNumber())
                        .put("partitionKey", record.partitionKey())
                        .put("shardId", record.shardId())
                        .put("approximateArrivalTimestamp", record.arrivalMillis());
            }
        }
        ObjectBytes bytes = new ObjectBytes();
        try {
            JSON.writeValue(bytes, body);
        } catch (IOException e) {
            throw new UncheckedIOException("memory cannot be written", e);
        }
        return bytes;
    }
}
