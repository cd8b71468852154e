package io.millrace.functions.call;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.batch.BatchRecord;
import io.millrace.common.batch.RecordHeaders;
import io.millrace.common.erasure.Envelopes;
import io.millrace.common.erasure.Verdict;
import io.millrace.common.record.StoredRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.util.Arrays;
import java.util.Base64;
import java.util.Optional;
import java.util.function.Function;

/**
 * Opens the SDK's dead letters and the failure records of functions. An envelope that loses a record also loses the error message and
 * the window's state, which may quote it. Pure.
 */
public final class FailureEnvelopes implements Envelopes {

    private static final ByteBuffer DEAD_LETTER = ascii("{\"version\":1,\"application\":");
    private static final ByteBuffer FAILURE_RECORD = ascii("{\"requestContext\":{");
    private static final String STREAM_IN_ARN = ":stream/";

    /** The records that stay keep the digits of their times. */
    private static final ObjectReader READER =
            JsonFormat.MAPPER.reader().without(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES);

    @Override
    public Verdict open(StoredRecord envelope, Contents contents) {
        try {
            if (startsWith(envelope.data(), DEAD_LETTER)) {
                return deadLetter(envelope, contents);
            }
            return startsWith(envelope.data(), FAILURE_RECORD)
                    ? failureRecord(envelope.dataBytes(), number -> contents)
                    : Verdict.KEEP;
        } catch (IOException | IllegalArgumentException | ArithmeticException | DateTimeException garbage) {
            // Any producer can write a record that begins like an envelope.
            return Verdict.KEEP;
        }
    }

    private static Verdict deadLetter(StoredRecord envelope, Contents contents) throws IOException {
        byte[] bytes = envelope.dataBytes();
        int end = 0;
        while (end < bytes.length && bytes[end] != '\n') {
            end++;
        }
        if (end == bytes.length || !(READER.readTree(Arrays.copyOf(bytes, end)) instanceof ObjectNode head)) {
            return Verdict.KEEP;
        }
        ByteBuffer data =
                ByteBuffer.wrap(bytes, end + 1, bytes.length - end - 1).slice();
        BatchRecord outer = envelope.original();
        // The letter of a record without a key has the shard's ID as its key.
        BatchRecord original = new BatchRecord(
                head.has("key") ? null : envelope.key(),
                data,
                outer == null ? RecordHeaders.NONE : outer.headers(),
                -1);
        ByteBuffer partitionKey =
                StandardCharsets.UTF_8.encode(head.path("partitionKey").asText());
        Verdict verdict =
                contents.judge(head.path("stream").asText(), new StoredRecord(0, partitionKey, null, data, original));
        if (!(verdict instanceof Verdict.Edit(ByteBuffer rest))) {
            return verdict;
        }
        byte[] line = JsonFormat.bytes(head.put("cause", ""));
        return new Verdict.Edit(ByteBuffer.allocate(line.length + 1 + rest.remaining())
                .put(line)
                .put((byte) '\n')
                .put(rest.duplicate())
                .flip());
    }

    /**
     * Judges a failure record.
     *
     * @param judges returns the judge of the record with a sequence number, which is empty for a part
     * @throws IOException if it is not JSON
     */
    public static Verdict failureRecord(byte[] bytes, Function<String, Contents> judges) throws IOException {
        if (!(READER.readTree(bytes) instanceof ObjectNode document)
                || !(document.path("KinesisBatchInfo") instanceof ObjectNode batch)) {
            return Verdict.KEEP;
        }
        Optional<String> stream = streamIn(batch.path("streamArn").asText());
        if (stream.isEmpty()) {
            return Verdict.KEEP;
        }
        if (document.has("parts")) {
            return PartKeys.judge(document, stream.get(), judges.apply(""));
        }
        if (!(READER.readTree(document.path("payload").asText()) instanceof ObjectNode event)) {
            return Verdict.KEEP;
        }
        ArrayNode kept = event.arrayNode();
        boolean isChanged = false;
        for (JsonNode record : event.path("Records")) {
            if (!(record.path("kinesis") instanceof ObjectNode fields)) {
                return Verdict.KEEP;
            }
            Verdict verdict = judges.apply(fields.path("sequenceNumber").asText())
                    .judge(stream.get(), KinesisEvents.decode(fields));
            if (verdict.equals(Verdict.MIXED)) {
                return verdict;
            }
            if (verdict instanceof Verdict.Edit(ByteBuffer rest)) {
                fields.put("data", base64(rest));
            }
            if (!verdict.equals(Verdict.REMOVE)) {
                kept.add(record);
            }
            isChanged |= !verdict.equals(Verdict.KEEP);
        }
        if (!isChanged) {
            return Verdict.KEEP;
        }
        return kept.isEmpty() ? Verdict.REMOVE : edited(document, batch, event, kept);
    }

    private static Verdict edited(ObjectNode document, ObjectNode batch, ObjectNode event, ArrayNode kept) {
        event.set("Records", kept);
        if (event.has("state")) {
            event.putObject("state");
        }
        if (document.path("responseContext") instanceof ObjectNode response) {
            response.remove("errorMessage");
        }
        FailureRecords.describeEnds(
                batch,
                KinesisEvents.withoutContents(kept.get(0).path("kinesis")),
                KinesisEvents.withoutContents(kept.get(kept.size() - 1).path("kinesis")));
        batch.put("batchSize", kept.size());
        document.put("payload", new String(JsonFormat.bytes(event), StandardCharsets.US_ASCII));
        return new Verdict.Edit(ByteBuffer.wrap(JsonFormat.bytes(document)));
    }

    static Optional<String> streamIn(String arn) {
        int at = arn.indexOf(STREAM_IN_ARN);
        return at < 0 ? Optional.empty() : Optional.of(arn.substring(at + STREAM_IN_ARN.length()));
    }

    static String base64(ByteBuffer bytes) {
        return StandardCharsets.US_ASCII
                .decode(Base64.getEncoder().encode(bytes.duplicate()))
                .toString();
    }

    private static boolean startsWith(ByteBuffer data, ByteBuffer start) {
        return data.remaining() >= start.remaining()
                && data.slice(data.position(), start.remaining()).equals(start);
    }

    private static ByteBuffer ascii(String text) {
        return StandardCharsets.US_ASCII.encode(text).asReadOnlyBuffer();
    }
}
