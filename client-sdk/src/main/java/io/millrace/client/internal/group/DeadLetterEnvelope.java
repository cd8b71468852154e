package io.millrace.client.internal.group;

import io.millrace.client.ConsumerRecord;
import io.millrace.client.Header;
import io.millrace.client.NewRecord;
import io.millrace.client.RecordDetails;
import io.millrace.common.batch.BatchRecord;
import io.millrace.common.batch.RecordHeader;
import io.millrace.common.batch.RecordHeaders;
import io.millrace.common.hash.HashKey;
import io.millrace.common.record.SequenceNumber;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Converts between a whole record and its dead letter, in the format that {@code DeadLetter} describes. Pure. */
public final class DeadLetterEnvelope {

    public static final int VERSION = 1;
    private static final String KEY = "key";
    private static final String VALUE = "value";
    private static final String TIMESTAMP = "timestampMillis";
    private static final String EXPLICIT_HASH_KEY = "explicitHashKey";
    private static final String NULL = "null";
    private static final String EMPTY = "empty";

    private DeadLetterEnvelope() {}

    /** Returns the record to write to the dead-letter stream, given its data without the optional members. */
    static NewRecord wrap(byte[] letter, ConsumerRecord record) {
        Map<String, Object> more = new LinkedHashMap<>();
        byte[] key = record.key();
        if (key == null || key.length == 0) {
            more.put(KEY, key == null ? NULL : EMPTY);
            // A record needs a key to select its shard, and this one keeps the order of the source.
            key = record.shardId().getBytes(StandardCharsets.UTF_8);
        }
        if (record.value() == null) {
            more.put(VALUE, NULL);
        }
        RecordDetails details = record.details();
        if (details != null) {
            more.put(TIMESTAMP, details.timestampMillis());
        }
        record.explicitHashKey().ifPresent(hash -> more.put(EXPLICIT_HASH_KEY, hash.toString()));
        return new NewRecord(key, withMembers(letter, more), record.headers());
    }

    /** Restores the record from the key, data and headers of its dead letter. */
    public static ConsumerRecord unwrap(byte @Nullable [] key, byte[] bytes, List<Header> headers) {
        byte[] data = data(bytes);
        Map<String, String> head = head(bytes);
        RecordDetails details = null;
        if (head.containsKey(TIMESTAMP)) {
            byte[] originalKey = switch (head.getOrDefault(KEY, "")) {
                case NULL -> null;
                case EMPTY -> new byte[0];
                default -> key;
            };
            details = new RecordDetails(new BatchRecord(
                    buffer(originalKey),
                    NULL.equals(head.get(VALUE)) ? null : ByteBuffer.wrap(data),
                    RecordHeaders.of(headers.stream()
                            .map(header -> new RecordHeader(
                                    ByteBuffer.wrap(header.name().getBytes(StandardCharsets.UTF_8)),
                                    buffer(header.value())))
                            .toList()),
                    Long.parseLong(DeadLetterHeader.text(head, TIMESTAMP))));
        }
        return new ConsumerRecord(
                DeadLetterHeader.text(head, "stream"),
                DeadLetterHeader.text(head, "shardId"),
                SequenceNumber.parse(DeadLetterHeader.text(head, "sequenceNumber")),
                Integer.parseInt(DeadLetterHeader.text(head, "subSequenceNumber")),
                DeadLetterHeader.text(head, "partitionKey"),
                Optional.ofNullable(head.get(EXPLICIT_HASH_KEY)).map(HashKey::parse),
                data,
                Long.parseLong(DeadLetterHeader.text(head, "arrivalMillis")),
                details);
    }

    private static @Nullable ByteBuffer buffer(byte @Nullable [] bytes) {
        return bytes == null ? null : ByteBuffer.wrap(bytes);
    }

    /** Returns the original data. */
    public static byte[] data(byte[] bytes) {
        return Arrays.copyOfRange(bytes, endOfLine(bytes) + 1, bytes.length);
    }

    /** Returns the members of the first line. */
    public static Map<String, String> head(byte[] bytes) {
        Map<String, String> head =
                DeadLetterHeader.parse(new String(bytes, 0, endOfLine(bytes), StandardCharsets.UTF_8));
        if (!String.valueOf(VERSION).equals(head.get("version"))) {
            throw new IllegalArgumentException("not a dead letter of version " + VERSION + ": " + head.get("version"));
        }
        return head;
    }

    private static int endOfLine(byte[] bytes) {
        for (int end = 0; end < bytes.length; end++) {
            if (bytes[end] == '\n') {
                return end;
            }
        }
        throw new IllegalArgumentException("not a dead letter: it does not start with a line of JSON");
    }

    /** Joins the first line and the data. */
    public static byte[] join(String line, byte[] data) {
        byte[] start = (line + "\n").getBytes(StandardCharsets.UTF_8);
        byte[] bytes = Arrays.copyOf(start, start.length + data.length);
        System.arraycopy(data, 0, bytes, start.length, data.length);
        return bytes;
    }

    /** Released parsers ignore further members, but only if their values are strings or whole numbers. */
    private static byte[] withMembers(byte[] letter, Map<String, Object> more) {
        if (more.isEmpty()) {
            return letter;
        }
        String withoutLastBrace = new String(letter, 0, endOfLine(letter) - 1, StandardCharsets.UTF_8);
        return join(withoutLastBrace + "," + DeadLetterHeader.format(more).substring(1), data(letter));
    }
}
