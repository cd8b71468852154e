package io.millrace.registry;

import static io.millrace.registry.WriteRequest.ANY_PARTITION;
import static io.millrace.registry.WriteRequest.quoted;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import io.millrace.registry.WriteRequest.Entry;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Set;

/** Reads the body of the REST Proxy's produce call, version 2. It builds no tree, so numbers keep their digits. */
final class RecordsBody {

    static final int MAX_RECORDS = 50_000;

    /** Only UTF-8 gives the positions of values in bytes. */
    private static final JsonFactory JSON = JsonFactory.builder()
            .disable(JsonFactory.Feature.CHARSET_DETECTION)
            .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
            .build();

    /** Clients send these as null with every format. */
    private static final Set<String> SCHEMAS = Set.of("key_schema", "key_schema_id", "value_schema", "value_schema_id");

    private static final List<String> MEMBERS = List.of("value", "key", "partition");

    private final byte[] body;
    private final JsonParser parser;
    private final boolean binary;
    private final int pathPartition;
    private final List<Entry> records = new ArrayList<>();

    private RecordsBody(byte[] body, JsonParser parser, boolean binary, int pathPartition) {
        this.body = body;
        this.parser = parser;
        this.binary = binary;
        this.pathPartition = pathPartition;
    }

    /**
     * Returns the records, which may be views of the body.
     *
     * @param body is overwritten
     * @param binary whether keys and values are in Base64, and not JSON
     * @throws WriteFailure if the body is malformed
     */
    static List<Entry> read(byte[] body, boolean binary, int pathPartition) {
        try (JsonParser parser = JSON.createParser(body)) {
            return new RecordsBody(body, parser, binary, pathPartition).envelope();
        } catch (IOException e) {
            String problem = e instanceof JsonProcessingException json ? json.getOriginalMessage() : e.getMessage();
            throw new WriteFailure(400, "The body of the request is not valid JSON: " + problem);
        }
    }

    private List<Entry> envelope() throws IOException {
        if (parser.nextToken() != JsonToken.START_OBJECT) {
            throw noRecords();
        }
        for (String name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
            JsonToken token = parser.nextToken();
            if (name.equals("records") && records.isEmpty()) {
                list();
            } else if (token != JsonToken.VALUE_NULL || !SCHEMAS.contains(name)) {
                throw new WriteFailure(
                        422, "The body has the member " + quoted(name) + ", but it may have only one list of records.");
            }
        }
        if (parser.nextToken() != null) {
            throw new WriteFailure(400, "The body continues after its JSON object. Put all records into one list.");
        }
        if (records.isEmpty()) {
            throw noRecords();
        }
        return records;
    }

    private void list() throws IOException {
        if (!parser.isExpectedStartArrayToken()) {
            throw noRecords();
        }
        while (parser.nextToken() != JsonToken.END_ARRAY) {
            if (records.size() == MAX_RECORDS) {
                throw new WriteFailure(413, "The body has more than " + MAX_RECORDS + " records. Send fewer at once.");
            }
            records.add(entry());
        }
    }

    private Entry entry() throws IOException {
        if (!parser.isExpectedStartObjectToken()) {
            throw invalid("is not an object such as {\"value\": ...}");
        }
        ByteBuffer key = null;
        ByteBuffer value = null;
        int partition = pathPartition;
        boolean[] seen = new boolean[MEMBERS.size()];
        parser.nextToken();
        while (parser.hasToken(JsonToken.FIELD_NAME)) {
            String name = parser.currentName();
            int member = MEMBERS.indexOf(name);
            if (member < 0 || seen[member]) {
                throw invalid("has the member " + quoted(name) + ", but it may have only one key, value and partition");
            }
            seen[member] = true;
            if (parser.nextToken() == JsonToken.VALUE_NULL) {
                parser.nextToken();
                continue;
            }
            switch (name) {
                case "key" -> key = binary ? base64(name) : normalized();
                case "value" -> value = binary ? base64(name) : compacted();
                default -> partition = partition();
            }
        }
        // Serializers leave out an undefined value, which must not delete its key.
        if (!seen[MEMBERS.indexOf("value")]) {
            throw invalid("has no value. For a tombstone, write \"value\": null");
        }
        return new Entry(key, value, partition);
    }

    // Each of the following methods reads one value, and leaves the parser at the token after it.

    private int partition() throws IOException {
        int partition = parser.hasToken(JsonToken.VALUE_NUMBER_INT) ? Exchange.number(parser.getText()) : -1;
        if (partition < 0) {
            throw invalid("has the partition " + quoted(parser.getText()) + ", which is not a number from 0");
        }
        if (pathPartition != ANY_PARTITION && partition != pathPartition) {
            throw invalid("has the partition " + partition + ", but the path has " + pathPartition);
        }
        parser.nextToken();
        return partition;
    }

    private ByteBuffer base64(String member) throws IOException {
        try {
            if (parser.hasToken(JsonToken.VALUE_STRING)) {
                byte[] bytes = Base64.getDecoder().decode(parser.getText());
                parser.nextToken();
                return ByteBuffer.wrap(bytes);
            }
        } catch (IllegalArgumentException e) {
            throw invalid("has a " + member + " that is not Base64: " + e.getMessage());
        }
        throw invalid("has a " + member + " that is not a string, but the binary format requires Base64");
    }

    /** Returns the JSON text as it was sent, without the white space between its tokens. */
    private ByteBuffer compacted() throws IOException {
        int start = position();
        parser.skipChildren().nextToken();
        int limit = position();
        int end = start;
        boolean inString = false;
        for (int at = start; at < limit; at++) {
            byte next = body[at];
            if (next == '\\') {
                body[end++] = next;
                body[end++] = body[++at];
            } else {
                inString ^= next == '"';
                if (inString || next > ' ') {
                    body[end++] = next;
                }
            }
        }
        return ByteBuffer.wrap(body, start, end - start - (body[end - 1] == ',' ? 1 : 0))
                .slice();
    }

    private int position() {
        return (int) parser.currentTokenLocation().getByteOffset();
    }

    /** Returns compact JSON text with the fewest escapes, so that a key has the same bytes whichever library wrote it. */
    private ByteBuffer normalized() throws IOException {
        StringWriter text = new StringWriter();
        try (JsonGenerator out = JSON.createGenerator(text)) {
            do {
                if (parser.currentToken().isNumeric()) {
                    out.writeNumber(parser.getText());
                } else {
                    out.copyCurrentEvent(parser);
                }
                parser.nextToken();
            } while (!out.getOutputContext().inRoot());
        }
        try {
            return UTF_8.newEncoder().encode(CharBuffer.wrap(text.getBuffer()));
        } catch (CharacterCodingException e) {
            throw invalid("has a key with half of a surrogate pair");
        }
    }

    private WriteFailure invalid(String predicate) {
        return new WriteFailure(422, "records[" + records.size() + "] " + predicate + ".");
    }

    private static WriteFailure noRecords() {
        return new WriteFailure(
                422, "The body must have at least one record, as in {\"records\": [{\"value\": ...}]}.");
    }
}
