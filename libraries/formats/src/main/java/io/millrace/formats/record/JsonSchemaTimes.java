package io.millrace.formats.record;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.MapMaker;
import io.millrace.common.schema.ConnectTypes;
import io.millrace.common.schema.TimeType;
import io.millrace.formats.schema.JsonSchema;
import io.millrace.formats.schema.JsonSchema.Target;
import io.millrace.formats.value.TimeValue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Gives the numbers of a JSON Schema record the meaning that Kafka Connect declares in the {@code title} of their schemas. A finite
 * date or timestamp stays a number, because its column has the unit. Thread-safe.
 */
final class JsonSchemaTimes {
    private static final int MAX_PARTS = 100;

    /** What a schema, its references and its alternatives say about a value. */
    private record Shape(
            @Nullable TimeType time,
            Map<String, Target> members,
            @Nullable Target others,
            @Nullable Target elements) {}

    private final Target root;
    private final boolean mayHaveTimes;

    /** Weak keys are compared by identity. */
    private final Map<JsonNode, Shape> shapes = new MapMaker().weakKeys().makeMap();

    JsonSchemaTimes(JsonSchema schema) {
        root = new Target(schema, schema.root());
        mayHaveTimes = !schema.references().isEmpty()
                || schema.text().contains("io.debezium.time.")
                || schema.text().contains("org.apache.kafka.connect.data.");
    }

    /** Returns a record with typed times. Objects and arrays are changed in place. */
    JsonNode typed(JsonNode record) {
        return mayHaveTimes ? typed(record, root) : record;
    }

    private JsonNode typed(JsonNode value, @Nullable Target schema) {
        if (schema == null) {
            return value;
        }
        Shape shape = shapes.computeIfAbsent(schema.node(), node -> shape(schema));
        TimeType time = shape.time();
        if (value instanceof ObjectNode object) {
            for (Map.Entry<String, JsonNode> member : object.properties()) {
                member.setValue(
                        typed(member.getValue(), shape.members().getOrDefault(member.getKey(), shape.others())));
            }
        } else if (value instanceof ArrayNode array) {
            for (int i = 0; i < array.size(); i++) {
                array.set(i, typed(array.get(i), shape.elements()));
            }
        } else if (time != null && value.isIntegralNumber() && value.canConvertToLong()) {
            TimeValue typed = TimeValue.writtenAsNumber(time, value.longValue());
            return time.isSinceEpoch() && typed.infinity() == null ? value : typed;
        }
        return value;
    }

    private static Shape shape(Target schema) {
        List<Target> parts = parts(schema);
        Map<String, Target> members = new HashMap<>();
        for (Target part : parts) {
            part.node()
                    .path("properties")
                    .forEachEntry((name, node) ->
                            members.merge(name, new Target(part.document(), node), JsonSchemaTimes::agreed));
        }
        List<Optional<TimeType>> times = parts.stream()
                .filter(part -> part.node().path("type").toString().matches(".*(integer|number).*"))
                .map(part -> ConnectTypes.time(part.node().path("title").asText()))
                .distinct()
                .toList();
        return new Shape(
                times.size() == 1 ? times.get(0).orElse(null) : null,
                members,
                below(parts, "additionalProperties"),
                below(parts, "items"));
    }

    private static @Nullable Target below(List<Target> parts, String keyword) {
        return parts.stream()
                .filter(part -> part.node().path(keyword).isObject())
                .map(part -> new Target(part.document(), part.node().path(keyword)))
                .reduce(JsonSchemaTimes::agreed)
                .orElse(null);
    }

    /** A value about which two alternatives disagree stays as it is written. */
    private static Target agreed(Target one, Target other) {
        return one.equals(other) ? one : new Target(one.document(), MissingNode.getInstance());
    }

    private static List<Target> parts(Target schema) {
        List<Target> parts = new ArrayList<>(List.of(schema));
        for (int i = 0; i < parts.size() && i < MAX_PARTS; i++) {
            Target part = parts.get(i);
            if (part.node().path("$ref").isTextual()) {
                parts.add(part.document().resolve(part.node().path("$ref").asText()));
            }
            for (String keyword : List.of("allOf", "oneOf", "anyOf")) {
                part.node().path(keyword).forEach(node -> parts.add(new Target(part.document(), node)));
            }
        }
        return parts;
    }
}
