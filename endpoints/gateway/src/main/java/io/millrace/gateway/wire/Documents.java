package io.millrace.gateway.wire;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.BinaryNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.DoubleNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.millrace.common.record.Utf8;
import java.io.IOException;
import java.util.Map;

/** Reads and writes values that have no shape. */
final class Documents {

    private Documents() {}

    /** The value at the parser's token. */
    static JsonNode read(JsonParser parser) throws IOException, SerializationException {
        JsonToken token = parser.currentToken();
        return switch (token) {
            case START_OBJECT -> object(parser);
            case START_ARRAY -> array(parser);
            case VALUE_STRING -> text(parser);
            case VALUE_TRUE, VALUE_FALSE -> BooleanNode.valueOf(token == JsonToken.VALUE_TRUE);
            case VALUE_NULL -> NullNode.instance;
            case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> DoubleNode.valueOf(parser.getDoubleValue());
            case VALUE_EMBEDDED_OBJECT -> BinaryNode.valueOf(parser.getBinaryValue());
            default -> throw new SerializationException();
        };
    }

    private static ObjectNode object(JsonParser parser) throws IOException, SerializationException {
        ObjectNode node = JsonNodeFactory.instance.objectNode();
        for (String name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
            if (!Utf8.isWellFormed(name)) {
                throw new SerializationException();
            }
            parser.nextToken();
            node.set(name, read(parser));
        }
        return node;
    }

    private static ArrayNode array(JsonParser parser) throws IOException, SerializationException {
        ArrayNode node = JsonNodeFactory.instance.arrayNode();
        for (JsonToken token = parser.nextToken(); token != JsonToken.END_ARRAY; token = parser.nextToken()) {
            if (token == null) {
                throw new SerializationException();
            }
            node.add(read(parser));
        }
        return node;
    }

    private static TextNode text(JsonParser parser) throws IOException, SerializationException {
        String text = parser.getText();
        if (!Utf8.isWellFormed(text)) {
            throw new SerializationException();
        }
        return TextNode.valueOf(text);
    }

    static void write(JsonGenerator out, JsonNode node) throws IOException {
        if (node instanceof ObjectNode object) {
            out.writeStartObject(object, object.size());
            for (Map.Entry<String, JsonNode> entry : object.properties()) {
                out.writeFieldName(entry.getKey());
                write(out, entry.getValue());
            }
            out.writeEndObject();
        } else if (node instanceof ArrayNode array) {
            out.writeStartArray(array, array.size());
            for (JsonNode element : array) {
                write(out, element);
            }
            out.writeEndArray();
        } else if (node.isTextual()) {
            out.writeString(node.textValue());
        } else if (node.isBoolean()) {
            out.writeBoolean(node.booleanValue());
        } else if (node.isBinary()) {
            out.writeBinary(node.binaryValue());
        } else if (node instanceof DecimalNode || node.isFloatingPointNumber()) {
            out.writeNumber(node.decimalValue());
        } else if (node.isNumber()) {
            out.writeNumber(node.longValue());
        } else {
            out.writeNull();
        }
    }
}
