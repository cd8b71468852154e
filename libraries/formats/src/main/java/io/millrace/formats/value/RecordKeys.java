package io.millrace.formats.value;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.LongNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.google.common.base.Utf8;
import io.millrace.common.schema.ColumnType;
import java.math.BigInteger;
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

    /**
     * Returns the members of a key. One that is not an object is the value of a column.
     *
     * @param type that of the column, which decides whether the key can be binary
     */
    public static JsonNode members(byte[] key, String column, ColumnType type) {
        JsonNode value = value(key);
        if (value.isObject()) {
            return value;
        }
        return JsonNodeFactory.instance
                .objectNode()
                .set(
                        column,
                        type.widened() == ColumnType.Plain.INTEGER && isBinaryInteger(key)
                                ? LongNode.valueOf(new BigInteger(key).longValue())
                                : value);
    }

    /** Kafka's serializers write integers in big-endian order. Printable characters, and digits with a line end, are text. */
    private static boolean isBinaryInteger(byte[] key) {
        return (key.length == Short.BYTES || key.length == Integer.BYTES || key.length == Long.BYTES)
                && !new String(key, StandardCharsets.ISO_8859_1).matches("[ -~]+|-?\\d+[\\r\\n]+");
    }

    private static JsonNode value(byte[] key) {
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
