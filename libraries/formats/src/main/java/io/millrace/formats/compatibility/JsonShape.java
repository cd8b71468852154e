package io.millrace.formats.compatibility;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.NullNode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * One alternative among the values that a schema allows. A shape may include values that the schema does not allow, because it
 * leaves out keywords such as {@code if}, but all shapes of a schema together include every value that it does allow.
 *
 * @param value the only value, or a missing node
 * @param parts the schemas that each value satisfies
 * @param excluded the schemas that no value satisfies, which are those of {@code not} and the other branches of a {@code oneOf}
 */
record JsonShape(JsonKind kind, JsonNode value, List<Subschema> parts, List<Subschema> excluded) {

    private record Choice(List<Subschema> branches, boolean exclusive) {}

    private record Draft(List<Subschema> parts, List<Choice> choices, List<Subschema> excluded) {}

    /** Returns the shapes of the values that satisfy all of the schemas. */
    static List<JsonShape> of(List<Subschema> schemas, Findings findings) {
        return of(new Draft(List.of(), List.of(), List.of()), schemas, findings);
    }

    /** Returns the shapes of those of its values that also satisfy all of the schemas. */
    List<JsonShape> and(List<Subschema> schemas, Findings findings) {
        return of(new Draft(parts, List.of(), excluded), schemas, findings).stream()
                .filter(shape -> shape.kind == kind && (!isConstant() || is(shape.value)))
                .toList();
    }

    private static List<JsonShape> of(Draft start, List<Subschema> schemas, Findings findings) {
        List<JsonShape> shapes = new ArrayList<>();
        Deque<Draft> open = new ArrayDeque<>();
        open.add(extend(start, schemas, findings));
        while (!open.isEmpty()) {
            Draft draft = open.removeFirst();
            if (draft.choices().isEmpty()) {
                split(draft, shapes, findings);
                continue;
            }
            Choice choice = draft.choices().get(0);
            for (Subschema branch : choice.branches()) {
                List<Subschema> excluded = new ArrayList<>(draft.excluded());
                if (choice.exclusive()) {
                    choice.branches().stream()
                            .filter(other -> !other.equals(branch))
                            .forEach(excluded::add);
                }
                findings.step(excluded.size());
                List<Choice> rest = draft.choices().subList(1, draft.choices().size());
                open.add(extend(new Draft(draft.parts(), rest, excluded), List.of(branch), findings));
            }
        }
        return shapes;
    }

    private static Draft extend(Draft draft, List<Subschema> schemas, Findings findings) {
        Set<Subschema> parts = new LinkedHashSet<>(draft.parts());
        List<Choice> choices = new ArrayList<>(draft.choices());
        List<Subschema> excluded = new ArrayList<>(draft.excluded());
        findings.step(20 + parts.size() + choices.size() + excluded.size() / 16);
        for (Deque<Subschema> open = new ArrayDeque<>(schemas); !open.isEmpty(); ) {
            Subschema schema = open.removeFirst();
            findings.step(1);
            if (parts.add(schema)) {
                open.addAll(schema.conjuncts());
                if (schema.has("not")) {
                    excluded.add(schema.child("not"));
                }
                for (String keyword : List.of("anyOf", "oneOf")) {
                    if (schema.has(keyword)) {
                        choices.add(new Choice(schema.list(keyword), keyword.equals("oneOf")));
                    }
                }
            }
        }
        return new Draft(List.copyOf(parts), choices, excluded);
    }

    private static void split(Draft draft, List<JsonShape> shapes, Findings findings) {
        Optional<List<JsonNode>> values =
                draft.parts().stream().flatMap(part -> values(part).stream()).findFirst();
        for (JsonKind kind : JsonKind.values()) {
            findings.step(draft.parts().size() + values.map(List::size).orElse(0));
            if (draft.parts().stream().allMatch(kind::isAllowedBy)) {
                for (JsonNode value : values.orElseGet(() -> allValues(kind))) {
                    if (value.isMissingNode() || JsonKind.of(value) == kind) {
                        findings.step(10);
                        shapes.add(new JsonShape(kind, value, draft.parts(), draft.excluded()));
                    }
                }
            }
        }
    }

    private static List<JsonNode> allValues(JsonKind kind) {
        return switch (kind) {
            case NULL -> List.of(NullNode.getInstance());
            case BOOLEAN -> List.of(BooleanNode.TRUE, BooleanNode.FALSE);
            default -> List.of(MissingNode.getInstance());
        };
    }

    /** Returns the values to which {@code const} or {@code enum} limits a schema. */
    static Optional<List<JsonNode>> values(Subschema schema) {
        if (schema.has("const")) {
            return Optional.of(List.of(schema.get("const")));
        }
        return schema.has("enum")
                ? Optional.of(StreamSupport.stream(schema.get("enum").spliterator(), false)
                        .toList())
                : Optional.empty();
    }

    boolean isConstant() {
        return !value.isMissingNode();
    }

    boolean is(JsonNode other) {
        return isConstant() && value.equals((a, b) -> a.equals(b) || sameNumber(a, b) ? 0 : 1, other);
    }

    private static boolean sameNumber(JsonNode a, JsonNode b) {
        return a.isNumber() && b.isNumber() && JsonScalars.number(a).compareTo(JsonScalars.number(b)) == 0;
    }

    /** Returns the values that the parts have for a keyword. */
    Stream<JsonNode> all(String keyword) {
        return parts.stream().map(part -> part.get(keyword)).filter(node -> !node.isMissingNode());
    }
}
