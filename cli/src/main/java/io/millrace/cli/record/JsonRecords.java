package io.millrace.cli.record;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.millrace.cli.input.BadRecordException;
import io.millrace.cli.record.InputRecord.Encoding;
import io.millrace.client.Header;
import io.millrace.common.error.MillraceException;
import io.millrace.common.hash.HashKey;
import io.millrace.common.record.Utf8;
import io.millrace.formats.key.KeyNotation;
import io.millrace.formats.record.Framing;
import io.millrace.formats.record.PlainJson;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/** Reads the lines that {@code get -o json} prints and that the console exports. Members that it does not know are ignored. */
final class JsonRecords {

    static final String DATA_FORMAT = "dataFormat";
    static final String DECODED = "schema";
    static final String KEY_FORMAT = "keyFormat";
    static final String HASH_KEY = "explicitHashKey";
    static final String KEY_SCHEMA_ID = "keySchemaId";

    private static final List<String> CONTENTS =
            List.of("key", "keyBase64", "partitionKey", KEY_FORMAT, "data", "dataBase64", "headers", HASH_KEY);
    private static final String DEAD_LETTER_HEADERS = "__dlq.errors.";
    /** A record of the largest size may have six characters for each byte. */
    private static final int MAX_STRING_LENGTH = 64 << 20;

    private static final JsonMapper JSON = JsonMapper.builder(JsonFactory.builder()
                    .streamReadConstraints(StreamReadConstraints.builder()
                            .maxStringLength(MAX_STRING_LENGTH)
                            .build())
                    .build())
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
            .build();

    private JsonRecords() {}

    /** Returns why an input that begins with this line has no records at all, if that is so. */
    static Optional<String> wrongFormat(byte[] firstLine) {
        String line = new String(firstLine, StandardCharsets.UTF_8).strip();
        if (line.startsWith("{") && !line.equals("{")) {
            return Optional.empty();
        }
        return line.startsWith("arrivalTime,")
                ? Optional.of("is the header of a CSV export, which alters values for spreadsheets; export JSON Lines")
                : line.startsWith("[") || line.equals("{")
                        ? Optional.of("is not one whole JSON object; write one object on each line, as jq -c does")
                        : line.startsWith("ARRIVED")
                                ? Optional.of("is the header of a table; add -o json to the command that printed it")
                                : Optional.empty();
    }

    /** @throws BadRecordException if the line is not a record */
    static InputRecord parse(byte[] line) {
        JsonNode json = object(line);
        json.fieldNames().forEachRemaining(JsonRecords::checkSpelling);
        if (!json.has("data") && !json.has("dataBase64")) {
            throw new BadRecordException(
                    "has no member \"data\"", "write {\"key\": KEY, \"data\": VALUE}, with null for a tombstone");
        }
        byte[] value = bytes(json, "data");
        List<Header> headers = headers(json.path("headers"));
        InputRecord.Key key = key(json);
        if (value == null
                && key.equals(new InputRecord.Bytes(null))
                && (headers.isEmpty()
                        || headers.stream().anyMatch(header -> header.name().startsWith(DEAD_LETTER_HEADERS)))) {
            throw new BadRecordException(
                    "has no key and no data, like a dead letter without a copy of its record",
                    "read the record at the offset that the letter's headers name");
        }
        InputRecord.Origin origin =
                new InputRecord.Origin(json.path("partition").asInt(-1), hashKey(json));
        if (value != null && json.path("decompressed").asBoolean()) {
            return new InputRecord(key, gzip(value), Encoding.NONE, headers, origin);
        }
        return new InputRecord(key, value, encoding(json, value), headers, origin);
    }

    private static Optional<HashKey> hashKey(JsonNode json) {
        try {
            return json.hasNonNull(HASH_KEY) ? Optional.of(HashKey.parse(text(json.path(HASH_KEY)))) : Optional.empty();
        } catch (MillraceException | IllegalArgumentException e) {
            throw new BadRecordException("has a wrong " + HASH_KEY + ": " + e.getMessage());
        }
    }

    private static void checkSpelling(String member) {
        for (String known : CONTENTS) {
            if (known.equalsIgnoreCase(member) && !known.equals(member)) {
                throw new BadRecordException("has the member \"" + member + "\"", "write \"" + known + "\"");
            }
        }
    }

    private static JsonNode object(byte[] line) {
        try (JsonParser parser = PlainJson.withExactNumbers(JSON.createParser(line))) {
            JsonNode json = JSON.readTree(parser);
            if (json == null || !json.isObject()) {
                throw new BadRecordException("is not a JSON object");
            }
            return json;
        } catch (IOException | NumberFormatException e) {
            throw new BadRecordException("is not JSON: "
                    + (e instanceof JsonProcessingException parsing ? parsing.getOriginalMessage() : e.getMessage()));
        }
    }

    private static Encoding encoding(JsonNode json, byte @Nullable [] value) {
        if (json.path(DATA_FORMAT).asText().equals(DECODED)) {
            return Encoding.REQUIRED;
        }
        // A record with a schema ID can be valid UTF-8 too.
        return isBase64(json, "data") || (value != null && Framing.isLikely(value)) ? Encoding.NONE : Encoding.OPTIONAL;
    }

    private static InputRecord.Key key(JsonNode json) {
        if (json.hasNonNull(KEY_FORMAT) && json.hasNonNull("key")) {
            JsonNode id = json.path(KEY_SCHEMA_ID);
            try {
                return new InputRecord.Typed(
                        text(json.path("key")),
                        Optional.of(KeyNotation.named(json.path(KEY_FORMAT).asText())),
                        id.isInt() ? OptionalInt.of(id.intValue()) : OptionalInt.empty());
            } catch (MillraceException e) {
                throw new BadRecordException("has a wrong " + KEY_FORMAT + ": " + e.getMessage());
            }
        }
        // The tools say where a record comes from, and print its key exactly. A person may mean another notation.
        if (json.hasNonNull("key") && !json.has("sequenceNumber") && !isBase64(json, "key")) {
            return new InputRecord.Typed(text(json.path("key")), Optional.empty(), OptionalInt.empty());
        }
        boolean hasKey = json.has("key") || json.has("keyBase64");
        byte[] key = bytes(json, hasKey ? "key" : "partitionKey");
        return new InputRecord.Bytes(hasKey || (key != null && key.length > 0) ? key : null);
    }

    private static List<Header> headers(JsonNode json) {
        if (!json.isArray() && !json.isMissingNode() && !json.isNull()) {
            throw new BadRecordException(
                    "has headers that are not an array", "write [{\"name\": NAME, \"value\": VALUE}]");
        }
        List<Header> headers = new ArrayList<>();
        for (JsonNode header : json) {
            if (!header.path("name").isTextual()) {
                throw new BadRecordException("has a header without a name");
            }
            headers.add(new Header(header.path("name").asText(), bytes(header, "value")));
        }
        return headers;
    }

    private static boolean isBase64(JsonNode json, String name) {
        return json.has(name + "Base64")
                || json.path(name + "Encoding").asText().equals("base64");
    }

    private static byte @Nullable [] bytes(JsonNode json, String name) {
        if (json.has(name) && json.has(name + "Base64")) {
            throw new BadRecordException("has both " + name + " and " + name + "Base64", "remove one of them");
        }
        JsonNode value = json.path(json.has(name) ? name : name + "Base64");
        if (value.isNull() || value.isMissingNode()) {
            return null;
        }
        String text = text(value);
        if (!isBase64(json, name)) {
            if (!Utf8.isWellFormed(text)) {
                throw new BadRecordException("has a " + name + " that is not valid Unicode");
            }
            return text.getBytes(StandardCharsets.UTF_8);
        }
        try {
            return Base64.getDecoder().decode(text);
        } catch (IllegalArgumentException e) {
            throw new BadRecordException("has a " + name + " that is not valid Base64");
        }
    }

    /** A value that is not a string stands for its JSON. */
    private static String text(JsonNode value) {
        return value.isTextual() ? value.asText() : value.toString();
    }

    /** The console exports gzip data decompressed, but the stream's readers expect gzip. */
    private static byte[] gzip(byte[] data) {
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        try (GZIPOutputStream out = new GZIPOutputStream(compressed)) {
            out.write(data);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return compressed.toByteArray();
    }
}
