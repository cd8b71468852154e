package io.millrace.formats.schema;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.HashMap;
import java.util.Map;

/**
 * Rejects a schema whose records are nested too deeply through their names, before Avro parses it. Avro walks from each record
 * through all that it refers to, which takes most of a minute for a chain of thousands.
 *
 * <p>{@link AvroSchema} measures the depth afterward. It may count a recursive schema as shallower, so the limit here is much higher.
 */
final class AvroChains {
    private static final int MAX_CHAIN = 8 * SchemaParser.MAX_DEPTH;

    private final Map<String, Integer> depths = new HashMap<>();

    private AvroChains() {}

    static void check(JsonNode schema) {
        new AvroChains().depth(schema, "");
    }

    private int depth(JsonNode type, String namespace) {
        if (type.isTextual()) {
            return depths.getOrDefault(fullName(type.asText(), namespace), 0);
        }
        if (type.isArray()) {
            return type.valueStream()
                    .mapToInt(branch -> depth(branch, namespace))
                    .max()
                    .orElse(0);
        }
        return switch (type.path("type").asText()) {
            case "record", "error" -> recordDepth(type, namespace);
            case "array" -> 1 + depth(type.path("items"), namespace);
            case "map" -> 1 + depth(type.path("values"), namespace);
            default -> 0;
        };
    }

    private int recordDepth(JsonNode record, String outerNamespace) {
        String name =
                fullName(record.path("name").asText(), record.path("namespace").asText(outerNamespace));
        String namespace = name.substring(0, name.lastIndexOf('.'));
        int depth = 0;
        for (JsonNode field : record.path("fields")) {
            depth = Math.max(depth, 1 + depth(field.path("type"), namespace));
        }
        if (depth > MAX_CHAIN) {
            throw SchemaParser.tooDeep();
        }
        depths.put(name, depth);
        return depth;
    }

    private static String fullName(String name, String namespace) {
        return name.contains(".") ? name : namespace + "." + name;
    }
}
