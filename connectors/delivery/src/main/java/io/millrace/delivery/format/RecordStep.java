package io.millrace.delivery.format;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import io.millrace.common.delivery.RetryLimits;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.zip.GZIPInputStream;

/**
 * One thing that is done with records before they are written. It stands in stored plans: members are only ever added.
 *
 * @param kind what it does
 * @param delimiter bytes between records, each as the character of its number (ISO 8859-1); empty where there is none
 * @param text name of the function that is called, the query for partition keys, or the ID of the schema to decode to; otherwise empty
 * @param retries how often a call of the function is made again
 * @param batch bytes of records in a call of the function
 * @param jqNumbers whether a query prints numbers as jq does; false before feature level 6, whose folders have names such as {@code 12.0}
 * @param waits whether an unavailable function is called again without a limit; it is not stored, so the present definition decides
 */
public record RecordStep(
        Kind kind,
        String delimiter,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) String text,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) int retries,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) int batch,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean jqNumbers,
        @JsonIgnore boolean waits) {

    /** Bytes of records that are read at once. */
    public static final long DEFAULT_BATCH = 1 << 20;

    /** Most bytes of a record that was compressed: a small one can be the beginning of a very large one. */
    private static final int MAX_DECOMPRESSED = 10 << 20;

    /** What a step does. */
    public enum Kind {
        /** Puts the delimiter behind each record that does not end with it. */
        APPEND_DELIMITER,
        /** Makes a record of each JSON value. */
        SPLIT_JSON,
        /** Makes a record of what stands between delimiters. */
        SPLIT_DELIMITED,
        /** Undoes gzip. */
        DECOMPRESS_GZIP,
        /** Makes a record of each message in a CloudWatch Logs record. */
        EXTRACT_LOG_MESSAGES,
        /** Has a function transform many records at once. */
        CALL_FUNCTION,
        /** Finds the partition keys, which say which object gets the record. */
        EXTRACT_KEYS,
        /** Converts a record with a schema to JSON. It is always the first step. */
        DECODE
    }

    public RecordStep {
        text = Objects.requireNonNullElse(text, ""); // plans from before there were functions have none
    }

    /** One that needs no more than a delimiter. */
    public RecordStep(Kind kind, String delimiter) {
        this(kind, delimiter, "", 0, 0, false, false);
    }

    /** Has a function transform records. */
    public static RecordStep function(String name, int retries, int batch) {
        return new RecordStep(Kind.CALL_FUNCTION, "", name, retries, batch, false, false);
    }

    /** Has a function transform records, and waits for it while it is unavailable. */
    public static RecordStep function(String name, int batch) {
        return new RecordStep(Kind.CALL_FUNCTION, "", name, RetryLimits.AFTER_REJECTION, batch, false, true);
    }

    /** Decodes records to the version of a subject with this schema ID, or as they were written if it is empty. */
    public static RecordStep decode(String schemaId) {
        return new RecordStep(Kind.DECODE, "", schemaId, 0, 0, false, false);
    }

    /** Whether the first of these steps decodes. */
    public static boolean decodes(List<RecordStep> steps) {
        return !steps.isEmpty() && steps.get(0).kind == Kind.DECODE;
    }

    /** Whether a function or a registry decides which records fail, so that two runs of these steps can differ. */
    public static boolean canVary(List<RecordStep> steps) {
        return decodes(steps) || steps.stream().anyMatch(step -> step.kind == Kind.CALL_FUNCTION);
    }

    /** Finds partition keys. */
    public static RecordStep keys(String query) {
        return new RecordStep(Kind.EXTRACT_KEYS, "", query, 0, 0, true, false);
    }

    /** Finds partition keys for a delivery from before feature level 6. */
    public static RecordStep legacyKeys(String query) {
        return new RecordStep(Kind.EXTRACT_KEYS, "", query, 0, 0, false, false);
    }

    /** The same, but a function that fails is not asked again. */
    public RecordStep once() {
        return new RecordStep(kind, delimiter, text, 0, batch, jqNumbers, false);
    }

    /** The names of objects have a hash of this text, so it must be the same in every version. */
    @Override
    public String toString() {
        return "RecordStep[kind=" + kind + ", delimiter=" + delimiter + ", text=" + text + ", retries=" + retries
                + ", batch=" + batch + ", jqNumbers=" + jqNumbers + "]";
    }

    /** Steps that are done when the range of the records has ended: from the first one that needs that. */
    public static List<RecordStep> late(List<RecordStep> steps) {
        for (int i = 0; i < steps.size(); i++) {
            if (steps.get(i).kind == Kind.CALL_FUNCTION || steps.get(i).kind == Kind.EXTRACT_KEYS) {
                return steps.subList(i, steps.size());
            }
        }
        return List.of();
    }

    /** What becomes of a record's payload, in order. */
    List<byte[]> apply(byte[] data) throws UnprocessableException {
        return switch (kind) {
            case APPEND_DELIMITER -> List.of(endsWithDelimiter(data) ? data : withDelimiter(data));
            case SPLIT_JSON -> json(data);
            case SPLIT_DELIMITED -> delimited(data);
            case DECOMPRESS_GZIP -> List.of(decompressed(data));
            case EXTRACT_LOG_MESSAGES -> LogMessages.of(data);
            case DECODE -> throw new IllegalStateException("a Decoder carries out " + kind);
            case CALL_FUNCTION, EXTRACT_KEYS -> throw new IllegalStateException(kind + " waits for the range's end");
        };
    }

    private byte[] bytes() {
        return delimiter.getBytes(StandardCharsets.ISO_8859_1);
    }

    private byte[] withDelimiter(byte[] data) {
        byte[] end = bytes();
        byte[] both = Arrays.copyOf(data, data.length + end.length);
        System.arraycopy(end, 0, both, data.length, end.length);
        return both;
    }

    private boolean endsWithDelimiter(byte[] data) {
        byte[] end = bytes();
        return data.length >= end.length
                && Arrays.equals(data, data.length - end.length, data.length, end, 0, end.length);
    }

    private List<byte[]> delimited(byte[] data) throws UnprocessableException {
        byte[] mark = bytes();
        Expansion records = new Expansion();
        int begin = 0;
        for (int at = 0; at + mark.length <= data.length; ) {
            if (Arrays.equals(data, at, at + mark.length, mark, 0, mark.length)) {
                add(records, data, begin, at);
                at += mark.length;
                begin = at;
            } else {
                at++;
            }
        }
        add(records, data, begin, data.length);
        return records.parts();
    }

    private static void add(Expansion records, byte[] data, int begin, int end) throws UnprocessableException {
        if (end > begin) {
            records.add(Arrays.copyOfRange(data, begin, end));
        }
    }

    private static List<byte[]> json(byte[] data) throws UnprocessableException {
        Expansion records = new Expansion();
        try {
            String text = RecordFormat.text(data);
            try (JsonParser parser = RecordFormat.DOCUMENTS.createParser(text)) {
                while (parser.nextToken() != null) {
                    if (!parser.currentToken().isStructStart()) {
                        throw new UnprocessableException(
                                "the payload has a JSON value that is neither object nor array");
                    }
                    int begin = (int) parser.currentTokenLocation().getCharOffset();
                    parser.skipChildren();
                    int end = (int) parser.currentLocation().getCharOffset();
                    records.add(text.substring(begin, end).getBytes(StandardCharsets.UTF_8));
                }
            }
        } catch (CharacterCodingException e) {
            throw new UnprocessableException("the payload is not UTF-8");
        } catch (JsonProcessingException e) {
            throw new UnprocessableException("the payload is not JSON: " + e.getOriginalMessage());
        } catch (IOException e) {
            throw new UncheckedIOException("memory cannot be read", e);
        }
        return records.parts();
    }

    private static byte[] decompressed(byte[] data) throws UnprocessableException {
        try (InputStream in = new GZIPInputStream(new ByteArrayInputStream(data))) {
            byte[] plain = in.readNBytes(MAX_DECOMPRESSED + 1);
            if (plain.length > MAX_DECOMPRESSED) {
                throw new UnprocessableException(
                        "the payload has more than " + MAX_DECOMPRESSED + " bytes once it is" + " decompressed");
            }
            return plain;
        } catch (IOException e) {
            throw new UnprocessableException("the payload is not compressed with gzip: " + e.getMessage());
        }
    }
}
