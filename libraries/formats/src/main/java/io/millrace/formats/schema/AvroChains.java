package io.millrace.formats.schema;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Rejects a schema whose records are nested too deeply through their names, before Avro parses it. Avro walks from each record
 * through all that it refers to, which takes most of a minute for a chain of thousands.
 *
 * <p>{@link AvroSchema} measures the depth afterward. It may count a recursive schema as shallower, so the limit here is much higher.
 */
final class AvroChains {
    private static final int MAX_CHAIN = 8 * SchemaParser.MAX_DEPTH;

    private final Map<String, JsonNode> fieldsByRecord = new HashMap<>();
    private final Map<String, Integer> depths = new HashMap<>();

    private AvroChains() {}

    static void check(JsonNode schema) {
        AvroChains chains = new AvroChains();
        // A name may be used before its definition.
        chains.collect(schema, "");
        chains.depth(schema, "", 0);
    }

    private void collect(JsonNode type, String namespace) {
        if (isRecord(type)) {
            String name = nameOf(type, namespace);
            fieldsByRecord.putIfAbsent(name, type.path("fields"));
            type.path("fields").forEach(field -> collect(field.path("type"), namespaceOf(name)));
        } else {
            members(type).forEach(member -> collect(member, namespace));
        }
    }

    private int depth(JsonNode type, String namespace, int above) {
        int depth = 0;
        if (above > MAX_CHAIN) {
            throw SchemaParser.tooDeep();
        } else if (type.isTextual()) {
            // Avro falls back to a name without a namespace.
            String name = fullName(type.asText(), namespace);
            depth = recordDepth(fieldsByRecord.containsKey(name) ? name : fullName(type.asText(), ""), above);
        } else if (isRecord(type)) {
            depth = recordDepth(nameOf(type, namespace), above);
        } else {
            for (JsonNode member : members(type)) {
                depth = Math.max(depth, 1 + depth(member, namespace, above + 1));
            }
        }
        return depth;
    }

    /** Recursion counts once. */
    private int recordDepth(String name, int above) {
        JsonNode fields = fieldsByRecord.get(name);
        if (fields == null || depths.containsKey(name)) {
            return depths.getOrDefault(name, 0);
        }
        depths.put(name, 0);
        int depth = 0;
        for (JsonNode field : fields) {
            depth = Math.max(depth, 1 + depth(field.path("type"), namespaceOf(name), above + 1));
        }
        if (depth > MAX_CHAIN) {
            throw SchemaParser.tooDeep();
        }
        depths.put(name, depth);
        return depth;
    }

    /** Returns the branches of a union, or the type in an array or a map. */
    private static Iterable<JsonNode> members(JsonNode type) {
        return switch (type.path("type").asText()) {
            case "array" -> List.of(type.path("items"));
            case "map" -> List.of(type.path("values"));
            default -> type.isArray() ? type : List.of();
        };
    }

    private static boolean isRecord(JsonNode type) {
        return List.of("record", "error").contains(type.path("type").asText());
    }

    private static String nameOf(JsonNode record, String outerNamespace) {
        return fullName(record.path("name").asText(), record.path("namespace").asText(outerNamespace));
    }

    private static String namespaceOf(String fullName) {
        return fullName.substring(0, fullName.lastIndexOf('.'));
    }

    private static String fullName(String name, String namespace) {
        return name.contains(".") ? name : namespace + "." + name;
    }
}
