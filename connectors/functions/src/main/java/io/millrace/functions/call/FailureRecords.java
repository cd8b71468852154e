package io.millrace.functions.call;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.functions.plan.EventRecord;
import io.millrace.functions.plan.Step;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Writes the documents for a failure destination: Lambda's description of a batch, with the event as {@code payload}. */
public final class FailureRecords {

    private final EventSource source;
    private final String shardId;
    private final KinesisEvents events;

    public FailureRecords(EventSource source, String shardId, KinesisEvents events) {
        this.source = source;
        this.shardId = shardId;
        this.events = events;
    }

    /**
     * Returns the documents of a step.
     *
     * @param maxPayload the most characters in one payload. A larger batch is divided, and the payload of a single larger
     *     record is cut into numbered parts.
     */
    public List<byte[]> documents(Step step, int maxPayload, long nowMillis) {
        Invocation whole = events.invocation(step);
        List<byte[]> documents = new ArrayList<>();
        List<EventRecord> records = step.records();
        int from = 0;
        do {
            int to = from;
            long size = 100;
            while (to < records.size()) {
                size += records.get(to).json().length + 1;
                if (size > maxPayload && to > from) {
                    break;
                }
                to++;
            }
            List<EventRecord> some = records.subList(from, to);
            String payload = new String(
                    new Invocation(whole.id(), 0, some, whole.otherFields(), false).event(), StandardCharsets.UTF_8);
            int parts = (payload.length() - 1) / maxPayload + 1;
            Optional<JsonNode> keys = parts == 1 ? Optional.empty() : keys(some);
            for (int part = 0; part < parts; part++) {
                ObjectNode document = description(step, whole.id(), some, nowMillis);
                if (parts > 1) {
                    document.put("part", part + 1).put("parts", parts);
                    keys.ifPresent(list -> document.set(PartKeys.MEMBER, list));
                }
                int end = (int) Math.min(payload.length(), (part + 1L) * maxPayload);
                documents.add(JsonFormat.bytes(document.put("payload", payload.substring(part * maxPayload, end))));
            }
            from = to;
        } while (from < records.size());
        return documents;
    }

    private Optional<JsonNode> keys(List<EventRecord> records) {
        return FailureEnvelopes.streamIn(source.sourceArn()).flatMap(stream -> PartKeys.of(stream, records));
    }

    private ObjectNode description(Step step, String id, List<EventRecord> records, long nowMillis) {
        ObjectNode document = JsonFormat.MAPPER.createObjectNode();
        document.putObject("requestContext")
                .put("requestId", id)
                .put("functionArn", source.functionArn())
                .put("condition", step.kind() == Step.Kind.EXPIRE ? "RecordAgeExceeded" : "RetryAttemptsExhausted")
                .put("approximateInvokeCount", step.attempts());
        if (step.attempts() > 0) {
            document.putObject("responseContext")
                    .put("statusCode", step.failureStatus())
                    .put("executedVersion", "$LATEST")
                    .put("functionError", "Unhandled")
                    .put("errorMessage", step.failure());
        }
        document.put("version", "1.0")
                .put("timestamp", Instant.ofEpochMilli(nowMillis).toString());
        ObjectNode batch = document.putObject("KinesisBatchInfo").put("shardId", shardId);
        if (!records.isEmpty()) {
            describeEnds(batch, records.getFirst(), records.getLast());
        }
        batch.put("batchSize", records.size()).put("streamArn", source.sourceArn());
        return document;
    }

    static void describeEnds(ObjectNode batch, EventRecord first, EventRecord last) {
        batch.put("startSequenceNumber", first.id())
                .put("endSequenceNumber", last.id())
                .put(
                        "approximateArrivalOfFirstRecord",
                        Instant.ofEpochMilli(first.arrivalMillis()).toString())
                .put(
                        "approximateArrivalOfLastRecord",
                        Instant.ofEpochMilli(last.arrivalMillis()).toString());
    }
}
