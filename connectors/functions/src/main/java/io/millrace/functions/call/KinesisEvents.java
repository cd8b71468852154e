package io.millrace.functions.call;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.Header;
import io.millrace.client.RecordDetails;
import io.millrace.common.batch.BatchRecord;
import io.millrace.common.batch.RecordHeader;
import io.millrace.common.batch.RecordHeaders;
import io.millrace.common.record.StoredRecord;
import io.millrace.functions.plan.EventRecord;
import io.millrace.functions.plan.Step;
import io.millrace.functions.plan.Window;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/** Writes the records of one shard as Lambda's Kinesis event has them. Thread-safe. */
public final class KinesisEvents {

    /** A record may have very many tiny headers, whose JSON would be many times its size. */
    private static final int MAX_HEADERS = 1000;

    private final EventSource source;
    private final String shardId;
    private final RecordFilters filters;
    private final boolean deaggregated;
    private final byte[] start;
    private final String eventId;

    /** @param deaggregated whether records also show their place in an aggregate */
    public KinesisEvents(EventSource source, String shardId, RecordFilters filters, boolean deaggregated) {
        this.source = source;
        this.shardId = shardId;
        this.filters = filters;
        this.deaggregated = deaggregated;
        start = ("{\"eventSource\":\"aws:kinesis\",\"eventVersion\":\"1.0\",\"eventName\":\"aws:kinesis:record\""
                        + ",\"invokeIdentityArn\":"
                        + JsonFormat.quoted("arn:aws:iam::" + source.account() + ":role/millrace")
                        + ",\"awsRegion\":" + JsonFormat.quoted(source.region())
                        + ",\"eventSourceARN\":" + JsonFormat.quoted(source.sourceArn())
                        + ",\"kinesis\":{\"kinesisSchemaVersion\":\"1.0\",\"data\":\"")
                .getBytes(StandardCharsets.US_ASCII);
        eventId = "},\"eventID\":\"" + shardId + ":";
    }

    /** Returns the record for the handler, or null if it matches no filter. */
    public @Nullable EventRecord encode(ConsumerRecord record) {
        String number = record.sequenceNumber().toString();
        if (!filters.accept(record, data -> fields(record, data, number))) {
            return null;
        }
        long millis = record.arrivalMillis() % 1000;
        byte[] data = Base64.getEncoder().encode(record.data());
        byte[] end = ("\",\"partitionKey\":" + JsonFormat.quoted(record.partitionKey()) + ",\"sequenceNumber\":\""
                        + number
                        + "\",\"approximateArrivalTimestamp\":" + record.arrivalMillis() / 1000
                        + (millis < 10 ? ".00" : millis < 100 ? ".0" : ".") + millis
                        + (deaggregated ? ",\"subSequenceNumber\":" + record.subSequenceNumber() : "")
                        + originalFields(record) + headerFields(record) + eventId
                        + number + "\"}")
                .getBytes(StandardCharsets.ISO_8859_1);
        byte[] json = Arrays.copyOf(start, start.length + data.length + end.length);
        System.arraycopy(data, 0, json, start.length, data.length);
        System.arraycopy(end, 0, json, start.length + data.length, end.length);
        return new EventRecord(number, record.arrivalMillis(), json);
    }

    /**
     * Returns the record whose member {@code kinesis} this is, with its keys, data and headers.
     *
     * @throws IllegalArgumentException if a member is not Base64
     */
    static StoredRecord decode(JsonNode fields) {
        ByteBuffer partitionKey =
                StandardCharsets.UTF_8.encode(fields.path("partitionKey").asText());
        ByteBuffer data = Objects.requireNonNullElse(bytes(fields.path("data")), ByteBuffer.allocate(0));
        RecordHeaders headers = RecordHeaders.of(fields.path("headers")
                .valueStream()
                .map(header -> new RecordHeader(
                        StandardCharsets.UTF_8.encode(header.path("key").asText()), bytes(header.path("value"))))
                .toList());
        ByteBuffer key = fields.has("key") ? bytes(fields.path("key")) : partitionKey;
        return new StoredRecord(0, partitionKey, null, data, new BatchRecord(key, data, headers, -1));
    }

    /** Returns the number and the time of the record whose member {@code kinesis} this is. */
    static EventRecord withoutContents(JsonNode fields) {
        long millis = Math.round(fields.path("approximateArrivalTimestamp").asDouble() * 1000);
        return new EventRecord(fields.path("sequenceNumber").asText(), millis, new byte[0]);
    }

    private static @Nullable ByteBuffer bytes(JsonNode base64) {
        return base64.isTextual() ? ByteBuffer.wrap(Base64.getDecoder().decode(base64.asText())) : null;
    }

    /** Returns what the partition key and the data do not tell, and what a failure record would therefore lose. */
    private static String originalFields(ConsumerRecord record) {
        String hashKey = record.explicitHashKey()
                .map(key -> ",\"explicitHashKey\":\"" + key + '"')
                .orElse("");
        RecordDetails details = record.details();
        if (details == null) {
            return hashKey;
        }
        String partitionKey = record.partitionKey();
        byte[] implied = partitionKey.isEmpty() ? null : partitionKey.getBytes(StandardCharsets.UTF_8);
        byte[] key = details.key();
        return hashKey
                + (Arrays.equals(key, implied) ? "" : ",\"key\":" + base64(key))
                + (details.hasNullValue() ? ",\"nullValue\":true" : "")
                + (details.timestampMillis() < 0 ? "" : ",\"timestampMillis\":" + details.timestampMillis());
    }

    private static String base64(byte @Nullable [] bytes) {
        return bytes == null ? "null" : '"' + Base64.getEncoder().encodeToString(bytes) + '"';
    }

    private static String headerFields(ConsumerRecord record) {
        RecordDetails details = record.details();
        if (details == null || details.headerCount() == 0) {
            return "";
        }
        StringJoiner json = new StringJoiner(",", ",\"headers\":[", "]");
        for (Header header : details.headers(MAX_HEADERS)) {
            json.add("{\"key\":" + JsonFormat.quoted(header.name()) + ",\"value\":" + base64(header.value()) + "}");
        }
        int omitted = details.headerCount() - MAX_HEADERS;
        return json + (omitted > 0 ? ",\"omittedHeaders\":" + omitted : "");
    }

    /** Filters see the values of each name as text. */
    private static Map<String, List<@Nullable String>> headerTexts(ConsumerRecord record) {
        Map<String, List<@Nullable String>> texts = new HashMap<>();
        RecordDetails details = record.details();
        if (details != null) {
            details.headers(MAX_HEADERS)
                    .forEach(header -> texts.computeIfAbsent(header.name(), name -> new ArrayList<>())
                            .add(header.text()));
        }
        return texts;
    }

    private Map<String, Object> fields(ConsumerRecord record, byte[] data, String number) {
        Map<String, Object> fields = new HashMap<>();
        fields.put("data", new String(data, StandardCharsets.UTF_8));
        fields.put("partitionKey", record.partitionKey());
        fields.put("headers", headerTexts(record));
        fields.put("sequenceNumber", number);
        fields.put("approximateArrivalTimestamp", record.arrivalMillis() / 1000.0);
        fields.put("kinesisSchemaVersion", "1.0");
        fields.put("eventSource", "aws:kinesis");
        fields.put("eventVersion", "1.0");
        fields.put("eventID", shardId + ":" + number);
        fields.put("eventName", "aws:kinesis:record");
        fields.put("awsRegion", source.region());
        fields.put("eventSourceARN", source.sourceArn());
        return fields;
    }

    /** Returns the event of a step. */
    public Invocation invocation(Step step) {
        List<EventRecord> records = step.records();
        String id = Invocation.id(source.functionArn()
                + source.sourceArn()
                + shardId
                + step.first()
                + records.size()
                + (records.isEmpty()
                        ? step.window().orElseThrow().startMillis() + "-" + step.delivered()
                        : records.get(records.size() - 1).id()));
        return new Invocation(
                id,
                step.attempts() + 1,
                records,
                step.window()
                        .map(window -> windowFields(window, records.isEmpty()))
                        .orElse(""),
                step.window().isPresent() && !records.isEmpty());
    }

    private String windowFields(Window window, boolean isFinal) {
        return ",\"window\":{\"start\":\"" + Instant.ofEpochMilli(window.startMillis()) + "\",\"end\":\""
                + Instant.ofEpochMilli(window.endMillis())
                + "\"},\"state\":" + window.state() + ",\"shardId\":\"" + shardId + "\",\"eventSourceARN\":"
                + JsonFormat.quoted(source.sourceArn())
                + ",\"isFinalInvokeForWindow\":" + isFinal + ",\"isWindowTerminatedEarly\":"
                + (isFinal && window.isTooLarge());
    }
}
