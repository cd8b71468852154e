package io.millrace.formats.value;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.BigIntegerNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.IntNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.millrace.common.error.QuotedText;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reads the JSON values of one payload as trees, within limits. Numbers keep their notation. Not thread-safe. */
public final class JsonTrees {

    /** Trees are read and written recursively, and that must fit a stack of 512 KiB. */
    private static final int MAX_DEPTH = 500;

    /** The limit on the names, values and brackets of one tree. */
    private static final int MAX_TOKENS = 1_000_000;

    private static final int MAX_REASON_LENGTH = 300;

    private static final JsonFactory JSON = JsonFactory.builder()
            .streamReadConstraints(
                    StreamReadConstraints.builder().maxNestingDepth(MAX_DEPTH).build())
            // The table of names would outlive the record, and grow with the names of all of them.
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .build();

    /** Receives the values of a payload in order. */
    public interface Visitor {
        void visit(JsonNode value) throws MisfitException;
    }

    private final JsonParser parser;
    private int tokens;

    private JsonTrees(JsonParser parser) {
        this.parser = parser;
    }

    /**
     * Reads each value of a payload.
     *
     * @throws MisfitException if the payload is empty, is not JSON, or exceeds a limit
     */
    public static void each(byte[] payload, Visitor visitor) throws MisfitException {
        each(parser(payload), visitor);
    }

    private static JsonParser parser(byte[] payload) throws MisfitException {
        try {
            return JSON.createParser(JsonEncoding.strict(payload));
        } catch (IOException e) {
            throw notJson(e.getMessage());
        }
    }

    private static void each(JsonParser parser, Visitor visitor) throws MisfitException {
        try (parser) {
            if (parser.nextToken() == null) {
                throw MisfitException.malformed("the payload is empty, not a JSON object");
            }
            do {
                visitor.visit(value(parser));
            } while (parser.nextToken() != null);
        } catch (JsonProcessingException e) {
            throw notJson(e.getOriginalMessage());
        } catch (IOException | NumberFormatException e) {
            throw notJson(e.getMessage());
        }
    }

    /**
     * Reads the only value of a payload.
     *
     * @throws MisfitException as {@link #each} does, and if there are several
     */
    public static JsonNode single(byte[] payload) throws MisfitException {
        return single(parser(payload));
    }

    /** Reads the only value of a parser that has limits of its own, and closes it. */
    public static JsonNode single(JsonParser parser) throws MisfitException {
        JsonNode[] found = new JsonNode[1];
        each(parser, value -> {
            if (found[0] != null) {
                throw MisfitException.malformed("the payload has more data after its JSON document");
            }
            found[0] = value;
        });
        return found[0];
    }

    /** Returns the value in a text, or the text itself if it is not exactly one JSON value. */
    public static JsonNode parseOrKeep(String text) {
        try {
            return single(text.getBytes(StandardCharsets.UTF_8));
        } catch (MisfitException notJson) {
            return TextNode.valueOf(text);
        }
    }

    private static MisfitException notJson(@Nullable String reason) {
        return MisfitException.malformed(
                "the payload is not JSON: " + QuotedText.shortened(String.valueOf(reason), MAX_REASON_LENGTH));
    }

    /** Reads the value at a parser's current token, and leaves the parser at its last token. */
    static JsonNode value(JsonParser parser) throws IOException, MisfitException {
        return new JsonTrees(parser).tree(parser.currentToken());
    }

    private JsonToken next() throws IOException, MisfitException {
        if (++tokens > MAX_TOKENS) {
            throw new MisfitException(
                    "an object has more than " + MAX_TOKENS + " names, values and brackets; send smaller records");
        }
        return parser.nextToken();
    }

    private JsonNode tree(JsonToken first) throws IOException, MisfitException {
        return switch (first) {
            case START_OBJECT -> object();
            case START_ARRAY -> array();
            case VALUE_STRING -> TextNode.valueOf(parser.getText());
            case VALUE_NUMBER_INT ->
                switch (parser.getNumberType()) {
                    case INT -> IntNode.valueOf(parser.getIntValue());
                    case LONG -> LongNode.valueOf(parser.getLongValue());
                    default -> BigIntegerNode.valueOf(parser.getBigIntegerValue());
                };
            case VALUE_NUMBER_FLOAT -> new WrittenNumber(parser.getText(), parser.getDecimalValue());
            case VALUE_TRUE -> BooleanNode.TRUE;
            case VALUE_FALSE -> BooleanNode.FALSE;
            default -> NullNode.getInstance();
        };
    }

    private ObjectNode object() throws IOException, MisfitException {
        ObjectNode object = JsonNodeFactory.instance.objectNode();
        while (next() != JsonToken.END_OBJECT) {
            object.set(parser.currentName(), tree(next()));
        }
        return object;
    }

    private ArrayNode array() throws IOException, MisfitException {
        ArrayNode array = JsonNodeFactory.instance.arrayNode();
        for (JsonToken token = next(); token != JsonToken.END_ARRAY; token = next()) {
            array.add(tree(token));
        }
        return array;
    }

    /** Returns a string without its quotes, a number as it was written or else without an exponent, and anything else as JSON. */
    public static String text(JsonNode value) {
        if (value instanceof WrittenNumber number) {
            return number.written;
        }
        if (value.isValueNode()) {
            return value.isBigDecimal() ? value.decimalValue().toPlainString() : value.asText();
        }
        StringWriter text = new StringWriter();
        try (JsonGenerator json = JSON.createGenerator(text)) {
            write(value, json);
        } catch (IOException e) {
            throw new UncheckedIOException("memory cannot be written", e);
        }
        return text.toString();
    }

    /** Returns a value as JSON in UTF-8. */
    static byte[] bytes(JsonNode value) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try (JsonGenerator json = JSON.createGenerator(out)) {
            write(value, json);
        } catch (IOException e) {
            throw new UncheckedIOException("memory cannot be written", e);
        }
        return out.toByteArray();
    }

    private static void write(JsonNode value, JsonGenerator json) throws IOException {
        if (value.isObject()) {
            json.writeStartObject();
            for (Map.Entry<String, JsonNode> member : value.properties()) {
                json.writeFieldName(member.getKey());
                write(member.getValue(), json);
            }
            json.writeEndObject();
        } else if (value.isArray()) {
            json.writeStartArray();
            for (JsonNode element : value) {
                write(element, json);
            }
            json.writeEndArray();
        } else if (value.isTextual() || value.isBinary() || isNotFinite(value)) {
            json.writeString(value.asText());
        } else {
            json.writeRawValue(text(value));
        }
    }

    /** Returns whether a schema has declared a value to be a decimal, so that all its digits count. */
    static boolean isDeclaredDecimal(JsonNode value) {
        return value.isBigDecimal() && !(value instanceof WrittenNumber);
    }

    private static boolean isNotFinite(JsonNode value) {
        return (value.isDouble() || value.isFloat()) && !Double.isFinite(value.doubleValue());
    }

    /** BigDecimal alone would print 0.0000001 as 1E-7. */
    private static final class WrittenNumber extends DecimalNode {

        private static final long serialVersionUID = 1;

        private final String written;

        WrittenNumber(String written, BigDecimal value) {
            super(value);
            this.written = written;
        }

        /** BigDecimal has no negative zero. */
        @Override
        public double doubleValue() {
            return Math.copySign(super.doubleValue(), written.startsWith("-") ? -1 : 1);
        }

        @Override
        public float floatValue() {
            return Math.copySign(super.floatValue(), written.startsWith("-") ? -1 : 1);
        }
    }
}
