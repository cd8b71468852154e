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
import io.millrace.formats.value.ExactDecimal;
import io.millrace.formats.value.TimeValue;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Gives the numbers of a JSON Schema record the meaning that their schemas declare, as Kafka Connect does in the {@code title}. A finite
 * date or timestamp stays a number, because its column has the unit. Objects and arrays are changed in place. Thread-safe.
 */
final class JsonSchemaValues {
    private static final int MAX_PARTS = 100;

    /** A double holds all integers of this many bits. */
    private static final int DOUBLE_BITS = 53;

    /**
     * What a schema, its references and its alternatives say about a value.
     *
     * @param decimal the schema of Kafka Connect's decimal, if the value is one
     */
    private record Shape(
            @Nullable TimeType time,
            @Nullable JsonNode decimal,
            boolean mayBeFraction,
            Map<String, Target> members,
            @Nullable Target others,
            @Nullable Target elements) {}

    private final Target root;
    private final boolean mayHaveTitles;
    private final boolean mayHaveFractions;

    /** Weak keys are compared by identity. */
    private final Map<JsonNode, Shape> shapes = new MapMaker().weakKeys().makeMap();

    JsonSchemaValues(JsonSchema schema) {
        root = new Target(schema, schema.root());
        mayHaveFractions = !schema.references().isEmpty() || schema.text().contains("number");
        mayHaveTitles = !schema.references().isEmpty()
                || schema.text().contains("io.debezium.time.")
                || schema.text().contains("org.apache.kafka.connect.data.");
    }

    /** Returns a record of this schema with typed times. */
    JsonNode withTimes(JsonNode record) {
        return mayHaveTitles ? typed(record, root, JsonSchemaValues::time) : record;
    }

    /** Returns a record of this schema with typed decimals too. */
    JsonNode withTimesAndDecimals(JsonNode record) {
        return mayHaveTitles ? typed(record, root, (value, shape) -> decimal(time(value, shape), shape)) : record;
    }

    /** Returns a record whose large integers cannot be rounded in the columns of this schema. */
    JsonNode withExactIntegers(JsonNode record) {
        return mayHaveFractions ? typed(record, root, JsonSchemaValues::exactInteger) : record;
    }

    private JsonNode typed(JsonNode value, @Nullable Target schema, BiFunction<JsonNode, Shape, JsonNode> scalars) {
        if (schema == null) {
            return value;
        }
        Shape shape = shapes.computeIfAbsent(schema.node(), node -> shape(schema));
        if (value instanceof ObjectNode object) {
            for (Map.Entry<String, JsonNode> member : object.properties()) {
                member.setValue(typed(
                        member.getValue(), shape.members().getOrDefault(member.getKey(), shape.others()), scalars));
            }
        } else if (value instanceof ArrayNode array) {
            for (int i = 0; i < array.size(); i++) {
                array.set(i, typed(array.get(i), shape.elements(), scalars));
            }
        }
        return value.isContainerNode() ? value : scalars.apply(value, shape);
    }

    private static JsonNode time(JsonNode value, Shape shape) {
        TimeType time = shape.time();
        if (time == null || !value.isIntegralNumber() || !value.canConvertToLong()) {
            return value;
        }
        TimeValue typed = TimeValue.writtenAsNumber(time, value.longValue());
        return time.isSinceEpoch() && typed.infinity() == null ? value : typed;
    }

    /** Depending on its {@code decimal.format}, Kafka Connect writes a number, or the unscaled value in Base64. */
    private static JsonNode decimal(JsonNode value, Shape shape) {
        JsonNode schema = shape.decimal();
        if (schema == null) {
            return value;
        }
        JsonNode scale = schema.path("connect.parameters").path("scale");
        Optional<BigDecimal> number = value.isTextual() && !scale.isMissingNode()
                ? ConnectTypes.decimal(value.textValue(), scale.asInt())
                : Optional.of(value).filter(JsonNode::isNumber).map(JsonNode::decimalValue);
        return number.filter(it -> Math.abs((long) it.scale()) <= PlainJson.MAX_SCALE)
                .<JsonNode>map(ExactDecimal::new)
                .orElse(value);
    }

    private static JsonNode exactInteger(JsonNode value, Shape shape) {
        return shape.mayBeFraction()
                        && (value.isLong() || value.isBigInteger())
                        && value.bigIntegerValue().bitLength() > DOUBLE_BITS
                ? new ExactDecimal(value.decimalValue())
                : value;
    }

    private static Shape shape(Target schema) {
        List<Target> parts = parts(schema);
        Map<String, Target> members = new HashMap<>();
        for (Target part : parts) {
            part.node()
                    .path("properties")
                    .forEachEntry((name, node) ->
                            members.merge(name, new Target(part.document(), node), JsonSchemaValues::agreed));
        }
        List<Optional<TimeType>> times = parts.stream()
                .filter(part -> part.node().path("type").toString().matches(".*(integer|number).*"))
                .map(part -> ConnectTypes.time(part.node().path("title").asText()))
                .distinct()
                .toList();
        List<JsonNode> fractions = parts.stream()
                .map(Target::node)
                .filter(node -> node.path("type").toString().contains("number"))
                .toList();
        return new Shape(
                times.size() == 1 ? times.get(0).orElse(null) : null,
                fractions.size() == 1 && fractions.get(0).path("title").asText().equals(ConnectTypes.DECIMAL)
                        ? fractions.get(0)
                        : null,
                !fractions.isEmpty(),
                members,
                below(parts, "additionalProperties"),
                below(parts, "items"));
    }

    private static @Nullable Target below(List<Target> parts, String keyword) {
        return parts.stream()
                .filter(part -> part.node().path(keyword).isObject())
                .map(part -> new Target(part.document(), part.node().path(keyword)))
                .reduce(JsonSchemaValues::agreed)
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
