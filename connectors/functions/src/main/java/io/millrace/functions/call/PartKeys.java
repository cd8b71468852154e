package io.millrace.functions.call;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.batch.BatchRecord;
import io.millrace.common.batch.RecordHeader;
import io.millrace.common.erasure.Envelopes;
import io.millrace.common.erasure.ErasedRecords;
import io.millrace.common.erasure.Verdict;
import io.millrace.common.record.KplAggregate;
import io.millrace.common.record.StoredRecord;
import io.millrace.functions.plan.EventRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Lists the keys of a record that is cut into parts. Each part has the list, so that an erasure decides the same for all of them. Not
 * thread-safe.
 */
final class PartKeys implements Envelopes.Contents {

    static final String MEMBER = "keys";

    /** The list must leave room for the part in a message. */
    private static final int MAX_BYTES = 32 << 10;

    private static final int MAX_DEPTH = 16;

    /** The keys under which one record is erased, in Base64, and the streams from which it was copied. */
    private record Keys(List<String> streams, List<String> keys) {}

    /** The records that contain no others. */
    private final Set<Keys> records = new LinkedHashSet<>();

    /** The aggregates and envelopes around them. */
    private final Set<Keys> wrappers = new LinkedHashSet<>();

    private int visited;
    private int depth;
    private boolean isUnknown;

    private PartKeys() {}

    /** Returns the list for the parts of a record; nothing if the record has too many keys, or some cannot be told. */
    static Optional<JsonNode> of(String stream, List<EventRecord> cut) {
        PartKeys found = new PartKeys();
        try {
            for (EventRecord record : cut) {
                JsonNode fields = JsonFormat.MAPPER.readTree(record.json()).path("kinesis");
                found.collect(stream, KinesisEvents.decode(fields));
            }
        } catch (IOException tooLong) {
            return Optional.empty();
        }
        ObjectNode list = JsonFormat.MAPPER.createObjectNode();
        write(found.records, list.putArray("records"));
        write(found.wrappers, list.putArray("wrappers"));
        return found.isUnknown || JsonFormat.bytes(list).length > MAX_BYTES ? Optional.empty() : Optional.of(list);
    }

    private static void write(Set<Keys> all, ArrayNode array) {
        for (Keys keys : all) {
            ObjectNode entry = array.addObject();
            keys.streams().forEach(entry.putArray("streams")::add);
            keys.keys().forEach(entry.putArray("keys")::add);
        }
    }

    @Override
    public Verdict judge(String stream, StoredRecord record) {
        collect(stream, record);
        return Verdict.KEEP;
    }

    @Override
    public Verdict judgeUnknown(String stream) {
        isUnknown = true;
        return Verdict.KEEP;
    }

    private void collect(String stream, StoredRecord record) {
        List<String> streams = streams(stream, record);
        int before = ++visited;
        for (ByteBuffer key : KplAggregate.listedKeys(record.data())) {
            visited++;
            records.add(new Keys(streams, List.of(FailureEnvelopes.base64(key))));
        }
        if (depth < MAX_DEPTH) {
            depth++;
            var unused = new FailureEnvelopes().open(record, this);
            depth--;
        }
        List<String> keys = Stream.concat(Stream.of(record.keyUtf8()), Stream.ofNullable(record.key()))
                .map(FailureEnvelopes::base64)
                .distinct()
                .toList();
        (visited == before ? records : wrappers).add(new Keys(streams, keys));
    }

    /** The dead letter of a share group is also erased with the record of its topic. */
    private static List<String> streams(String stream, StoredRecord record) {
        List<String> streams = new ArrayList<>(List.of(stream));
        BatchRecord original = record.original();
        if (original != null) {
            ByteBuffer name = StandardCharsets.UTF_8.encode(ErasedRecords.DEAD_LETTER_TOPIC);
            for (RecordHeader header : original.headers()) {
                ByteBuffer value = header.value();
                if (value != null && header.name().equals(name)) {
                    streams.add(StandardCharsets.UTF_8.decode(value.duplicate()).toString());
                }
            }
        }
        return streams;
    }

    /** Judges one part. A part cannot be edited, so one that has erased records among others is judged like an aggregate. */
    static Verdict judge(JsonNode part, String stream, Envelopes.Contents contents) {
        JsonNode list = part.path(MEMBER);
        if (!list.isObject()) {
            return contents.judgeUnknown(stream);
        }
        List<Optional<String>> records = erasedFrom(list.path("records"), contents);
        if (!records.isEmpty() && records.stream().allMatch(Optional::isPresent)) {
            return Verdict.REMOVE;
        }
        return Stream.concat(records.stream(), erasedFrom(list.path("wrappers"), contents).stream())
                .flatMap(Optional::stream)
                .findFirst()
                .map(contents::judgeUnknown)
                .orElse(Verdict.KEEP);
    }

    /** Returns, for each entry, a stream from which it is erased. */
    private static List<Optional<String>> erasedFrom(JsonNode entries, Envelopes.Contents contents) {
        return entries.valueStream()
                .map(entry -> entry.path("streams")
                        .valueStream()
                        .map(JsonNode::asText)
                        .filter(stream -> entry.path("keys")
                                .valueStream()
                                .limit(2)
                                .map(key -> ByteBuffer.wrap(Base64.getDecoder().decode(key.asText())))
                                .map(key -> new StoredRecord(0, key, null, ByteBuffer.allocate(0)))
                                .anyMatch(record ->
                                        !contents.judge(stream, record).equals(Verdict.KEEP)))
                        .findFirst())
                .toList();
    }
}
