package io.millrace.formats.column;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.common.schema.Column;
import io.millrace.common.schema.ColumnType;
import io.millrace.common.schema.ColumnType.Plain;
import io.millrace.common.schema.ConnectTypes;
import io.millrace.common.schema.EpochUnit;
import io.millrace.common.schema.TimeType;
import io.millrace.formats.schema.JsonSchema.Target;
import io.millrace.formats.value.Members;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** The column types of JSON Schemas. */
record JsonColumns(Nesting nesting, SubjectColumns.Rules rules) {

    private static final int MAX_PARTS = 100;

    /** Returns the type of a whole record, which has columns even if only its alternatives have properties. */
    ColumnType row(Target schema) {
        ColumnType type = type(schema);
        return type == Plain.TEXT ? nesting.inside(schema.node(), () -> object(parts(schema))) : type;
    }

    /** An object has the properties that always apply, followed by those of its alternatives. */
    private ColumnType object(List<Target> parts) {
        if (rules == SubjectColumns.Rules.SQL) {
            return Nesting.group(properties(parts).entrySet().stream()
                    .map(property ->
                            new Column(property.getKey(), property.getValue().get(0)))
                    .toList());
        }
        List<Column> always = new ArrayList<>();
        properties(parts)
                .forEach((name, types) -> always.add(
                        new Column(name, types.stream().reduce(Nesting::merged).orElseThrow())));
        List<Column> sometimes = new ArrayList<>();
        properties(branches(parts)).forEach((name, types) -> sometimes.add(new Column(name, either(types))));
        boolean hasProperties = !always.isEmpty() || !sometimes.isEmpty();
        if (rules.isExact()
                && hasProperties
                && Stream.concat(parts.stream(), branches(parts).stream()).anyMatch(JsonColumns::declaresOthers)) {
            sometimes.removeIf(column -> column.name().equals(Members.OTHERS));
            sometimes.add(new Column(Members.OTHERS, Plain.TEXT));
        }
        return always.isEmpty()
                ? Nesting.group(sometimes)
                : Nesting.merged(Nesting.group(always), Nesting.group(sometimes));
    }

    private static boolean declaresOthers(Target part) {
        return !part.node().path("patternProperties").isEmpty()
                || Stream.of("additionalProperties", "unevaluatedProperties")
                        .map(part.node()::path)
                        .anyMatch(others -> others.isObject() || others.booleanValue());
    }

    /** Returns the type that holds a property in each alternative. Objects get the members of all of them. */
    private static ColumnType either(List<ColumnType> types) {
        Map<String, List<ColumnType>> members = new LinkedHashMap<>();
        for (ColumnType type : types) {
            if (!(type instanceof ColumnType.Group group)) {
                return Nesting.common(types);
            }
            group.members()
                    .forEach(member -> members.computeIfAbsent(member.name(), name -> new ArrayList<>())
                            .add(member.type()));
        }
        return Nesting.group(members.entrySet().stream()
                .map(member -> new Column(member.getKey(), either(member.getValue())))
                .toList());
    }

    private Map<String, List<ColumnType>> properties(List<Target> parts) {
        Map<String, List<ColumnType>> properties = new LinkedHashMap<>();
        for (Target part : parts) {
            part.node()
                    .path("properties")
                    .forEachEntry((name, node) -> properties
                            .computeIfAbsent(name, unused -> new ArrayList<>())
                            .add(type(new Target(part.document(), node))));
        }
        return properties;
    }

    /** The schemas that apply to only some values of an object. */
    private List<Target> branches(List<Target> parts) {
        List<Target> all = new ArrayList<>(parts);
        Set<JsonNode> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        parts.forEach(part -> seen.add(part.node()));
        for (int i = 0; i < all.size(); i++) {
            Target part = all.get(i);
            Stream.concat(
                            Stream.of("oneOf", "anyOf", "dependentSchemas", "dependencies")
                                    .flatMap(
                                            keyword -> part.node().path(keyword).valueStream()),
                            Stream.of("then", "else").map(part.node()::path))
                    .filter(JsonNode::isObject)
                    .flatMap(node -> parts(new Target(part.document(), node)).stream())
                    .filter(branch -> seen.add(branch.node()))
                    .forEach(all::add);
        }
        return all.subList(parts.size(), all.size());
    }

    private ColumnType type(Target schema) {
        nesting.count();
        List<Target> parts = parts(schema);
        if (parts.stream().anyMatch(part -> !part.node().path("properties").isEmpty())) {
            return nesting.inside(owner(parts, "properties").node(), () -> object(parts));
        }
        JsonNode declared = owner(parts, "type").node().path("type");
        List<String> names = (declared.isArray() ? declared.valueStream() : Stream.of(declared))
                .map(JsonNode::asText)
                .filter(name -> !name.isEmpty() && !name.equals("null"))
                .toList();
        return names.isEmpty()
                ? alternatives(parts)
                : Nesting.common(names.stream().map(name -> named(name, parts)).toList());
    }

    /** A schema and those that also apply to its values through {@code $ref} and {@code allOf}. */
    private List<Target> parts(Target schema) {
        List<Target> parts = new ArrayList<>(List.of(schema));
        for (int i = 0; i < parts.size() && i < MAX_PARTS; i++) {
            nesting.count();
            Target part = parts.get(i);
            if (part.node().path("$ref").isTextual()) {
                parts.add(part.document().resolve(part.node().path("$ref").asText()));
            }
            part.node().path("allOf").forEach(node -> parts.add(new Target(part.document(), node)));
        }
        return parts;
    }

    /** The first part that has a keyword, or else the schema itself. */
    private static Target owner(List<Target> parts, String keyword) {
        return parts.stream()
                .filter(part -> part.node().has(keyword))
                .findFirst()
                .orElse(parts.get(0));
    }

    private ColumnType alternatives(List<Target> parts) {
        String keyword = owner(parts, "oneOf").node().has("oneOf") ? "oneOf" : "anyOf";
        Target owner = owner(parts, keyword);
        return nesting.inside(
                owner.node(),
                () -> Nesting.common(owner.node()
                        .path(keyword)
                        .valueStream()
                        .filter(node -> !node.path("type").asText().equals("null"))
                        .map(node -> type(new Target(owner.document(), node)))
                        .toList()));
    }

    private ColumnType named(String name, List<Target> parts) {
        String title = owner(parts, "title").node().path("title").asText();
        return switch (name) {
            case "boolean" -> Plain.BOOLEAN;
            case "number" ->
                rules.isExact() && title.equals(ConnectTypes.DECIMAL)
                        ? decimal(owner(parts, "title").node().path("connect.parameters"))
                        : Plain.DOUBLE;
            case "integer" -> ConnectTypes.time(title).map(this::time).orElse(Plain.INTEGER);
            case "string" ->
                switch (owner(parts, "format").node().path("format").asText()) {
                    case "date-time" -> Plain.TIMESTAMP;
                    case "date" -> Plain.DATE;
                    default ->
                        rules.hasTypedTimes() && title.equals(ConnectTypes.ZONED_TIMESTAMP)
                                ? Plain.TIMESTAMP
                                : Plain.TEXT;
                };
            case "array" -> container(parts, "items", ColumnType.Sequence::new);
            case "object" ->
                rules.isExact() && owner(parts, "patternProperties").node().has("patternProperties")
                        ? Plain.TEXT
                        : container(parts, "additionalProperties", value -> new ColumnType.Mapping(Plain.TEXT, value));
            default -> Plain.TEXT;
        };
    }

    private static ColumnType decimal(JsonNode parameters) {
        return Nesting.decimal(
                parameters.path("connect.decimal.precision").asInt(0),
                parameters.path("scale").asInt(-1));
    }

    private ColumnType time(TimeType time) {
        if (time.isSinceEpoch()) {
            return rules.time(time.unit() == EpochUnit.DAYS ? Plain.DATE : Plain.TIMESTAMP, time.unit());
        }
        return rules.hasTypedTimes() ? Plain.TEXT : Plain.INTEGER;
    }

    private ColumnType container(List<Target> parts, String keyword, UnaryOperator<ColumnType> wrap) {
        Target owner = owner(parts, keyword);
        JsonNode content = owner.node().path(keyword);
        return content.isObject() && !owner.node().has("prefixItems")
                ? nesting.inside(owner.node(), () -> wrap.apply(type(new Target(owner.document(), content))))
                : Plain.TEXT;
    }
}
