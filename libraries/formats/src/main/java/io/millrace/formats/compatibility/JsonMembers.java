package io.millrace.formats.compatibility;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/** Finds the schemas that apply to the properties of objects, and the shapes that their properties keep apart. */
final class JsonMembers {

    /** How deep in an object the property that tells two shapes apart may be. */
    private static final int MAX_NESTING = 3;

    private final Findings findings;
    private final JsonScalars scalars;

    /** Each branch of a {@code oneOf} is compared with every other one. */
    private final Map<List<Subschema>, List<JsonShape>> shapes = new HashMap<>();

    JsonMembers(Findings findings, JsonScalars scalars) {
        this.findings = findings;
        this.scalars = scalars;
    }

    List<JsonShape> shapes(List<Subschema> schemas) {
        findings.step(schemas.size());
        return shapes.computeIfAbsent(schemas, it -> JsonShape.of(it, findings));
    }

    /** Returns whether kinds, constants or required properties show that no value of a shape satisfies a schema. */
    boolean areDisjoint(JsonShape shape, Subschema schema) {
        return shapes(List.of(schema)).stream().allMatch(other -> areDisjoint(shape, other, MAX_NESTING));
    }

    private boolean areDisjoint(JsonShape one, JsonShape other, int nesting) {
        findings.step(1);
        if (one.kind() != other.kind()) {
            return true;
        }
        if (one.isConstant() && other.isConstant()) {
            return !one.is(other.value());
        }
        if (one.kind() != JsonKind.OBJECT || nesting == 0) {
            return false;
        }
        Set<String> required = required(one);
        required.addAll(required(other));
        return required.stream().anyMatch(name -> {
            List<JsonShape> others = shapes(property(other, name));
            return shapes(property(one, name)).stream()
                    .allMatch(value -> others.stream().allMatch(it -> areDisjoint(value, it, nesting - 1)));
        });
    }

    Set<String> required(JsonShape shape) {
        Set<String> names = new LinkedHashSet<>();
        shape.all("required").forEach(list -> list.forEach(name -> names.add(name.asText())));
        findings.step(names.size());
        return names;
    }

    /** Returns the properties that a shape names. */
    Set<String> names(JsonShape shape) {
        Set<String> names = new LinkedHashSet<>();
        for (Subschema part : shape.parts()) {
            for (Subschema schema : evaluators(part, shape)) {
                findings.step(schema.get("properties").size());
                schema.get("properties").fieldNames().forEachRemaining(names::add);
            }
        }
        return names;
    }

    /** Returns the schemas that a property of a shape satisfies. */
    List<Subschema> property(JsonShape shape, String name) {
        List<Subschema> schemas = new ArrayList<>();
        for (Subschema part : shape.parts()) {
            schemas.addAll(property(part, name));
            if (part.has("unevaluatedProperties")
                    && evaluators(part, shape).stream()
                            .noneMatch(schema -> !declared(schema, name).isEmpty()
                                    || rest(schema, part).stream().anyMatch(it -> !it.isFalse()))) {
                schemas.add(part.child("unevaluatedProperties"));
            }
        }
        return schemas;
    }

    /** Returns the schemas that apply to a property, except for {@code unevaluatedProperties}. */
    List<Subschema> property(Subschema schema, String name) {
        List<Subschema> schemas = declared(schema, name);
        return schemas.isEmpty() ? List.of(schema.child("additionalProperties")) : schemas;
    }

    /** Returns the schemas that apply to a property because of its name. */
    List<Subschema> declared(Subschema schema, String name) {
        findings.step(2);
        List<Subschema> schemas = new ArrayList<>();
        if (schema.get("properties").has(name)) {
            schemas.add(schema.at(schema.get("properties").path(name)));
        }
        for (Map.Entry<String, JsonNode> pattern :
                schema.get("patternProperties").properties()) {
            if (scalars.matches(pattern.getKey(), name)) {
                schemas.add(schema.at(pattern.getValue()));
            }
        }
        return schemas;
    }

    /** Returns the schemas of which each unnamed property satisfies one, unless it matches a pattern that is left out. */
    List<Subschema> unnamed(Subschema part, JsonShape shape, Set<String> leftOut) {
        List<Subschema> schemas = new ArrayList<>();
        for (Subschema schema : evaluators(part, shape)) {
            findings.step(1 + schema.get("patternProperties").size());
            schema.get("patternProperties").properties().stream()
                    .filter(pattern -> !leftOut.contains(pattern.getKey()))
                    .forEach(pattern -> schemas.add(schema.at(pattern.getValue())));
            schemas.addAll(rest(schema, part));
        }
        if (!part.has("additionalProperties")) {
            schemas.add(part.child("unevaluatedProperties"));
        }
        return schemas;
    }

    /** Returns the schemas with which a schema takes all remaining properties away from the {@code unevaluatedProperties} of its owner. */
    static List<Subschema> rest(Subschema schema, Subschema owner) {
        if (schema.has("additionalProperties")) {
            return List.of(schema.child("additionalProperties"));
        }
        return schema.has("unevaluatedProperties") && !schema.equals(owner)
                ? List.of(schema.child("unevaluatedProperties"))
                : List.of();
    }

    /** Returns a part, and the schemas that may evaluate properties for its {@code unevaluatedProperties}. */
    private Set<Subschema> evaluators(Subschema part, JsonShape shape) {
        if (!part.has("unevaluatedProperties") || part.has("additionalProperties")) {
            return Set.of(part);
        }
        findings.step(shape.excluded().size());
        Set<Subschema> excluded = Set.copyOf(shape.excluded());
        return reachable(
                part,
                schema -> schema.inPlace().stream()
                        .filter(it -> !excluded.contains(it))
                        .toList());
    }

    Set<Subschema> reachable(Subschema start, Function<Subschema, List<Subschema>> next) {
        Set<Subschema> found = new LinkedHashSet<>();
        for (Deque<Subschema> open = new ArrayDeque<>(List.of(start)); !open.isEmpty(); ) {
            Subschema schema = open.removeFirst();
            findings.step(4);
            if (found.add(schema)) {
                open.addAll(next.apply(schema));
            }
        }
        return found;
    }
}
