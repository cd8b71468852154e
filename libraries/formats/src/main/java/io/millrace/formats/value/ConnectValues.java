package io.millrace.formats.value;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.DecimalNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.schema.ConnectTypes;
import java.util.Base64;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Optional;

/** Decodes the decimals and times of one Kafka Connect record by its embedded schema. Not thread-safe. */
final class ConnectValues {

    /** Keeps the time linear when many elements of an array share a schema with many fields. */
    private final IdentityHashMap<JsonNode, Map<String, JsonNode>> fieldsBySchema = new IdentityHashMap<>();

    /** Returns the decoded value. Objects and arrays are changed in place, and what does not match the schema stays as it is. */
    JsonNode decode(JsonNode value, JsonNode schema) {
        String name = schema.path("name").asText();
        if (value instanceof ObjectNode object) {
            if (name.equals(ConnectTypes.VARIABLE_SCALE_DECIMAL)) {
                return decimal(object.path("value"), object.path("scale")).orElse(value);
            }
            decodeMembers(object, schema);
        } else if (value instanceof ArrayNode array && schema.has("items")) {
            for (int i = 0; i < array.size(); i++) {
                array.set(i, decode(array.get(i), schema.path("items")));
            }
        } else if (name.equals(ConnectTypes.DECIMAL)) {
            return decimal(value, schema.path("parameters").path("scale")).orElse(value);
        } else if (value.isIntegralNumber() && value.canConvertToLong() && !name.isEmpty()) {
            return ConnectTypes.time(name)
                    .<JsonNode>map(type -> new TimeValue(type, value.longValue()))
                    .orElse(value);
        } else if (value.isTextual() && name.equals(ConnectTypes.JSON)) {
            return new JsonDocument(value.textValue());
        } else if (value.isTextual() && name.equals(ConnectTypes.BITS)) {
            return bits(value);
        }
        return value;
    }

    private static JsonNode bits(JsonNode base64) {
        try {
            return new Bits(Base64.getDecoder().decode(base64.textValue()));
        } catch (IllegalArgumentException notBase64) {
            return base64;
        }
    }

    private void decodeMembers(ObjectNode object, JsonNode schema) {
        Map<String, JsonNode> fields = fieldsBySchema.computeIfAbsent(schema, ConnectValues::fields);
        for (Map.Entry<String, JsonNode> member : object.properties()) {
            member.setValue(decode(member.getValue(), fields.getOrDefault(member.getKey(), schema.path("values"))));
        }
    }

    private static Map<String, JsonNode> fields(JsonNode schema) {
        Map<String, JsonNode> fields = new HashMap<>();
        schema.path("fields").forEach(field -> fields.put(field.path("field").asText(), field));
        return fields;
    }

    private static Optional<JsonNode> decimal(JsonNode unscaled, JsonNode scale) {
        return unscaled.isTextual()
                ? ConnectTypes.decimal(unscaled.textValue(), scale.asInt()).map(DecimalNode::valueOf)
                : Optional.empty();
    }
}
