package io.millrace.formats.value;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;

/** A string that holds JSON according to its schema, and can therefore fill an object, a list or a map. */
public final class JsonDocument extends TextNode {
    private static final long serialVersionUID = 1;

    public JsonDocument(String text) {
        super(text);
    }

    /** Returns the contents of a document, and any other value as it is. */
    static JsonNode opened(JsonNode value) {
        return value instanceof JsonDocument ? JsonTrees.parseOrKeep(value.textValue()) : value;
    }
}
