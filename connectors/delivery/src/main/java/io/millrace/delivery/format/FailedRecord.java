package io.millrace.delivery.format;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.RecordDetails;
import io.millrace.common.hash.MessageDigests;
import io.millrace.common.record.SequenceNumber;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A record that was not delivered, read from the line that says so.
 *
 * @param record with the payload of the line; what the line does not tell of its origin is made up, and no other record's
 * @param number of the payload among those of the record
 * @param stage what has been done with it already
 * @param deliveryId of the delivery that has written the line, if the line tells
 */
public record FailedRecord(ConsumerRecord record, int number, Stage stage, Optional<String> deliveryId) {

    /** How far it came. */
    public enum Stage {
        /** It is as it came in. */
        STORED,
        /** A function was to transform it next. */
        BEFORE_FUNCTION,
        /** Its last steps are done. */
        FINISHED
    }

    static final JsonMapper JSON = JsonMapper.builder(RecordFormat.DOCUMENTS).build();

    /** What {@link DocumentLines} and {@link WaitingRecords} make: sequence number, number in an aggregated record, number in the record. */
    private static final Pattern ORIGIN = Pattern.compile("(?:(.*)-)?(\\d+)-(\\d+)-(\\d+)");

    /**
     * Reads a line.
     *
     * @param place of the line in its object
     * @throws IllegalArgumentException when it is none, or comes from another source
     */
    public static FailedRecord parse(String line, ErrorSource source, int place) {
        String stream = source.stream();
        try {
            JsonNode read = JSON.readTree(line);
            byte[] data = read == null ? null : read.path("rawData").binaryValue();
            if (data == null) {
                throw new IllegalArgumentException("it has no rawData");
            }
            if (source.isForeign(read)) {
                throw new IllegalArgumentException("it belongs to an earlier delivery of this name, which may have read"
                        + " another stream; move the object out of the error output");
            }
            long arrival = read.path("arrivalTimestamp").asLong();
            String shard = read.path(RecordOrigin.SHARD).asText();
            String key = read.path(RecordOrigin.PARTITION_KEY).asText();
            RecordDetails details = RecordOrigin.decode(
                    Base64.getDecoder().decode(read.path(RecordOrigin.DETAILS).asText()));
            Optional<String> deliveryId =
                    Optional.ofNullable(read.path(ErrorSource.DELIVERY_ID).textValue());
            if (read.has("sequenceNumber")) {
                return new FailedRecord(
                        new ConsumerRecord(
                                stream,
                                shard,
                                SequenceNumber.parse(read.path("sequenceNumber").asText()),
                                read.path("subSequenceNumber").asInt(),
                                key,
                                Optional.empty(),
                                data,
                                arrival,
                                details),
                        0,
                        Stage.STORED,
                        deliveryId);
            }
            Matcher known = origin(read);
            boolean isKnown = known.matches();
            ConsumerRecord record = new ConsumerRecord(
                    isKnown && known.group(1) != null ? known.group(1) : stream,
                    shard,
                    isKnown ? SequenceNumber.parse(known.group(2)) : madeUp(place),
                    isKnown ? Integer.parseInt(known.group(3)) : 0,
                    key,
                    Optional.empty(),
                    data,
                    arrival,
                    details);
            return new FailedRecord(
                    record,
                    isKnown ? Integer.parseInt(known.group(4)) : 0,
                    read.has("lambdaArn") ? Stage.BEFORE_FUNCTION : Stage.FINISHED,
                    deliveryId);
        } catch (IOException e) {
            throw new IllegalArgumentException("it is not JSON: " + e.getMessage(), e);
        }
    }

    private static Matcher origin(JsonNode line) {
        return ORIGIN.matcher(
                line.path("esDocumentId").asText(line.path("recordId").asText()));
    }

    /** Returns the sequence number that a line names, alone or in the ID of its record, or an empty string. */
    public static String sequenceNumber(JsonNode line) {
        Matcher origin = origin(line);
        return line.path("sequenceNumber").asText(origin.matches() ? origin.group(2) : "");
    }

    static SequenceNumber madeUp(int place) {
        return new SequenceNumber(1, 0, place);
    }

    /** Returns a hash of its arrival time and its payload. */
    public long fingerprint() {
        MessageDigest hash = MessageDigests.sha256();
        hash.update((record.arrivalMillis() + "/").getBytes(StandardCharsets.UTF_8));
        return ByteBuffer.wrap(hash.digest(record.data())).getLong();
    }

    /** What a line says of its failure. */
    public static String reason(String line) throws IOException {
        return JSON.readTree(line).path("errorMessage").asText();
    }

    /**
     * What it adds to an object now.
     *
     * @param steps of the delivery, all of them
     * @param lines writes the dead letters
     */
    public RecordContents contents(
            List<RecordStep> steps, PayloadFormat format, DeadLetterLine lines, Decoder decoder) {
        return switch (stage) {
            case STORED -> RecordContents.of(record, steps, format, lines, decoder);
            case BEFORE_FUNCTION ->
                RecordStep.late(steps).isEmpty()
                        ? finished(format, lines)
                        : new RecordContents(List.of(WaitingRecords.piece(record, number, record.data())), false);
            // A database's error output has decoded records as they were stored, so that they keep their types,
            // unless another step has followed.
            case FINISHED ->
                RecordStep.decodes(steps) && steps.size() == 1 && format instanceof PayloadFormat.OfTrees && number == 0
                        ? RecordContents.of(record, steps, format, lines, decoder)
                        : finished(format, lines);
        };
    }

    private RecordContents finished(PayloadFormat format, DeadLetterLine lines) {
        try {
            return new RecordContents(format.pieces(record.data(), record, number), false);
        } catch (UnprocessableException problem) {
            return RecordContents.deadLetter(record, lines, problem);
        } catch (RuntimeException | StackOverflowError failure) {
            return RecordContents.deadLetter(record, lines, UnprocessableException.unexpected(failure));
        }
    }
}
