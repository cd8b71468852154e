package io.millrace.console;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.client.Header;
import io.millrace.client.ReadRecord;
import io.millrace.client.RecordDetails;
import io.millrace.client.kpl.KplDeaggregator;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.QuotedText;
import io.millrace.common.record.SequenceNumber;
import io.millrace.console.SearchSteps.Step;
import io.millrace.console.records.RecordExport;
import io.millrace.console.records.ShardReader.Part;
import io.millrace.formats.key.TopicKeys;
import io.millrace.formats.search.Decoded;
import io.millrace.formats.search.Payload;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Looking for records, and one record whole. */
final class RecordPages {

    private static final int MAX_RECORDS = 100;
    /** As many as the page keeps, so that its list has no holes. */
    private static final int MAX_FOLLOWED = 500;

    private static final int MAX_EXPORTED = 1000;
    private static final int PREVIEW_CHARACTERS = 400;
    private static final int PREVIEW_BYTES = 64;
    private static final int SHOWN_HEADERS = 100;
    /** Of one record on a page; it can be downloaded whole. */
    private static final int SHOWN_BYTES = 96 * 1024;

    private RecordPages() {}

    /** A step of a search, as {@link SearchSteps} describes it. With `follow`, it returns the newest records since the last step. */
    static ObjectNode search(Viewer viewer, Visible visible, TimeSource time, JsonNode request) {
        TopicLayout topic = TopicLayout.of(visible, text(request, "stream"));
        ViewerFormats formats = formats(viewer, time, request);
        SearchSteps steps = new SearchSteps(viewer, visible, time, request, topic, formats);
        Step step = request.path("follow").asBoolean()
                ? steps.follow(MAX_FOLLOWED)
                : steps.next(MAX_RECORDS, record -> true);
        step.json().set("may", visible.rights().onRecords(text(request, "stream")));
        step.json()
                .put("fixed", topic.isFixed())
                .put(
                        "placed",
                        topic.placement().filter(it -> !it.possible().isEmpty()).isPresent());
        if (!request.path("positions").isArray()
                && step.json().path("may").path("put").asBoolean()) {
            step.json().set("subjects", RecordPuts.subjects(viewer, text(request, "stream")));
        }
        return step.json().set("records", Json.array(step.records(), record -> row(record, topic, formats)));
    }

    private static ViewerFormats formats(Viewer viewer, TimeSource time, JsonNode request) {
        return ViewerFormats.of(viewer, time, text(request, "stream"), text(request, "keyFormat"));
    }

    /**
     * Returns the next part of an export, which the browser appends to the file.
     *
     * @param request as for a search, with `format`, and with `first` for the first part
     */
    static ObjectNode export(Viewer viewer, Visible visible, TimeSource time, JsonNode request) {
        TopicLayout topic = TopicLayout.of(visible, text(request, "stream"));
        RecordExport export =
                new RecordExport(text(request, "format"), request.path("first").asBoolean(), topic::position);
        Step step = new SearchSteps(viewer, visible, time, request, topic, formats(viewer, time, request))
                .next(MAX_EXPORTED, export::add);
        return step.json().put("count", step.records().size()).put("text", export.text());
    }

    private static String text(JsonNode request, String name) {
        return request.path(name).asText("");
    }

    private static ObjectNode row(ReadRecord record, TopicLayout topic, ViewerFormats formats) {
        ObjectNode json = head(record, formats, PREVIEW_CHARACTERS);
        Decoded decoded = formats.value(record);
        // An offset is a string, because JavaScript rounds large numbers.
        topic.position(record)
                .ifPresent(position ->
                        json.put("partition", position.partition()).put("offset", Long.toString(position.offset())));
        // A character has up to four bytes.
        Payload payload = Payload.of(decoded.json().orElse(record.data()), 4 * PREVIEW_CHARACTERS);
        Optional<String> text = payload.text();
        text.ifPresent(all -> json.put("text", all.substring(0, Math.min(all.length(), PREVIEW_CHARACTERS))));
        if (text.isEmpty() || payload.isDecompressed()) {
            json.put("hex", HexFormat.of().formatHex(record.data(), 0, Math.min(record.data().length, PREVIEW_BYTES)));
        }
        json.put("gzip", payload.isDecompressed());
        json.put("decoded", decoded.json().isPresent());
        Optional.ofNullable(record.details()).ifPresent(details -> json.put("headerCount", details.headerCount()));
        return json;
    }

    private static ObjectNode head(ReadRecord record, ViewerFormats formats, int keyCharacters) {
        Optional<TopicKeys.Printed> key = formats.key(record);
        return Json.object()
                .put("sequence", record.sequenceNumber().toString())
                .put("sub", record.subSequenceNumber())
                .put("shard", record.sequenceNumber().shardNumber())
                .put(
                        "key",
                        QuotedText.shortened(key.map(TopicKeys.Printed::text).orElse(""), keyCharacters))
                .put("keyFormat", key.map(it -> it.notation().label()).orElse(""))
                .put("millis", record.arrivalMillis())
                .put("size", record.data().length)
                .put("isNull", record.value() == null);
    }

    /**
     * One record with its data, as far as a page shows it.
     *
     * @param sub place in an aggregate, from 0
     */
    static ObjectNode record(Viewer viewer, Visible visible, TimeSource time, String stream, String sequence, int sub) {
        ReadRecord stored = stored(viewer, visible, stream, sequence);
        List<ReadRecord> users = KplDeaggregator.userRecords(stored).orElse(List.of());
        ReadRecord record = user(stored, users, sub);
        ViewerFormats formats = ViewerFormats.of(viewer, time, stream, "");
        ObjectNode json = head(record, formats, SHOWN_BYTES);
        formats.key(record).ifPresent(key -> key.schemaId().ifPresent(id -> json.put("keySchemaId", id)));
        json.put("aggregated", users.size());
        Optional.ofNullable(record.explicitHashKey())
                .ifPresent(hashKey -> json.put("explicitHashKey", hashKey.toString()));
        Optional.ofNullable(record.details()).ifPresent(details -> addDetails(record, details, json));
        json.put("readable", Payload.text(record.data()).isPresent());
        Payload payload = Payload.of(record.data(), SHOWN_BYTES);
        json.put("corruptGzip", payload.state() == Payload.State.CORRUPT);
        if (payload.isDecompressed()) {
            json.putObject("decompressed")
                    .put("readable", payload.text().isPresent())
                    .put("cut", payload.state() == Payload.State.TRUNCATED)
                    .put("data", Base64.getEncoder().encodeToString(payload.bytes()));
        }
        Decoded decoded = formats.value(record);
        json.put("undecodable", decoded.problem());
        decoded.json()
                .ifPresent(text -> json.putObject("decoded")
                        .put("readable", true)
                        .put("cut", text.length > SHOWN_BYTES)
                        .put(
                                "data",
                                Base64.getEncoder()
                                        .encodeToString(Arrays.copyOf(text, Math.min(text.length, SHOWN_BYTES)))));
        json.put("cut", record.data().length > SHOWN_BYTES);
        json.put(
                "data",
                Base64.getEncoder()
                        .encodeToString(Arrays.copyOf(record.data(), Math.min(record.data().length, SHOWN_BYTES))));
        return json;
    }

    private static void addDetails(ReadRecord record, RecordDetails details, ObjectNode json) {
        if (record.timestampMillis() != record.arrivalMillis()) {
            json.put("timestamp", record.timestampMillis());
        }
        json.put("headerCount", details.headerCount());
        json.set("headers", Json.array(details.headers(SHOWN_HEADERS), RecordPages::header));
    }

    /** Frameworks such as Spring store partitions and offsets in headers as big-endian integers. */
    private static ObjectNode header(Header header) {
        byte[] value = header.value();
        ObjectNode json = Json.object()
                .put("name", QuotedText.shortened(header.name(), PREVIEW_CHARACTERS))
                .put("value", shown(value));
        if (value != null
                && (value.length == Integer.BYTES || value.length == Long.BYTES)
                && Payload.text(value).isEmpty()) {
            json.put("integer", new BigInteger(value).toString());
        }
        return json;
    }

    private static @Nullable String shown(byte @Nullable [] bytes) {
        return bytes == null
                ? null
                : QuotedText.shortened(
                        Payload.text(bytes)
                                .orElseGet(() -> "0x"
                                        + HexFormat.of()
                                                .formatHex(bytes, 0, Math.min(bytes.length, PREVIEW_CHARACTERS))),
                        PREVIEW_CHARACTERS);
    }

    /** The whole data of one record. */
    static byte[] data(Viewer viewer, Visible visible, String stream, String sequence, int sub) {
        ReadRecord stored = stored(viewer, visible, stream, sequence);
        return user(stored, KplDeaggregator.userRecords(stored).orElse(List.of()), sub)
                .data();
    }

    private static ReadRecord user(ReadRecord stored, List<ReadRecord> users, int sub) {
        return sub >= 0 && sub < users.size() ? users.get(sub) : stored;
    }

    private static ReadRecord stored(Viewer viewer, Visible visible, String stream, String sequence) {
        SequenceNumber number = SequenceNumber.parse(sequence.strip());
        return Shards.all(visible, stream).stream()
                .map(Shards::searched)
                .filter(shard -> shard.number() == number.shardNumber())
                .map(shard -> new GrpcShardReader(viewer, stream)
                        .read(List.of(new Part(shard, number.offset(), 1)))
                        .get(0)
                        .records())
                .flatMap(List::stream)
                .filter(record -> record.sequenceNumber().equals(number))
                .findFirst()
                .orElseThrow(() -> new MillraceException(
                        ErrorCode.RESOURCE_NOT_FOUND, "stream " + stream + " no longer has this record"));
    }
}
