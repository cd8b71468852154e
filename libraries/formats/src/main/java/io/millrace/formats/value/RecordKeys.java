package io.millrace.formats.value;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.google.common.base.Utf8;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/** Reads the keys of records, by which tombstones name their rows. */
public final class RecordKeys {
    private RecordKeys() {}

    /** Returns the members of a key that is a JSON object, or else a missing node. */
    public static JsonNode members(byte[] key) {
        JsonNode value = value(key);
        return value.isObject() ? value : MissingNode.getInstance();
    }

    /** Reads a key as text, or returns a missing node if it is not UTF-8. */
    static JsonNode value(byte[] key) {
        if (!Utf8.isWellFormed(key)) {
            return MissingNode.getInstance();
        }
        String text = new String(key, StandardCharsets.UTF_8);
        return text.stripLeading().startsWith("{") || text.startsWith("\"")
                ? Envelopes.openKey(JsonTrees.parseOrKeep(text))
                : TextNode.valueOf(text);
    }

    /** Returns a key that is a JSON object without its envelope and its spaces, or empty for any other key. SQL stores this text. */
    public static Optional<String> identity(byte[] key) {
        JsonNode value = JsonTrees.parseOrKeep(new String(key, StandardCharsets.UTF_8));
        JsonNode content = Envelopes.isConnectEnvelope(value) ? value.path("payload") : value;
        return content.isObject()
                ? Optional.of(new String(JsonTrees.bytes(content), StandardCharsets.UTF_8))
                : Optional.empty();
    }
}
