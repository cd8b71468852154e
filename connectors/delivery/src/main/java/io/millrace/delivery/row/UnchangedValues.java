package io.millrace.delivery.row;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BinaryNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.millrace.common.schema.ConnectTypes;
import io.millrace.formats.value.TimeValue;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;

/** Recognizes Debezium's placeholder for a large value that an update has left unchanged. Each type has its own form of it. */
final class UnchangedValues {

    private static final String TEXT = ConnectTypes.UNAVAILABLE_VALUE;
    private static final byte[] BYTES = TEXT.getBytes(StandardCharsets.UTF_8);
    private static final Set<String> TEXTS = Set.of(
            TEXT,
            Base64.getEncoder().encodeToString(BYTES),
            UUID.nameUUIDFromBytes(BYTES).toString(),
            "{\"" + TEXT + "\":\"" + TEXT + "\"}");

    private UnchangedValues() {}

    static boolean isPlaceholder(JsonNode value) {
        if (value instanceof BinaryNode binary) {
            return Arrays.equals(binary.binaryValue(), BYTES);
        }
        if (!value.isArray()) {
            return value instanceof TextNode ? TEXTS.contains(value.textValue()) : value.has(TEXT);
        }
        if (value.size() == 1) {
            return TEXTS.contains(value.get(0).asText());
        }
        return value.size() == BYTES.length
                && IntStream.range(0, BYTES.length).allMatch(i -> isByte(value.get(i), BYTES[i]));
    }

    private static boolean isByte(JsonNode element, byte expected) {
        if (element instanceof TimeValue time) {
            return time.count() == expected;
        }
        return element.asDouble() == expected;
    }
}
