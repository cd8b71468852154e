package io.millrace.formats.compatibility;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.millrace.formats.schema.JsonSchema;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** A place in a JSON Schema, with the keywords that its draft applies. Instances are equal if they are the same place. */
final class Subschema {

    private static final int DRAFT_7 = 7;
    private static final int DRAFT_2019 = 2019;
    private static final int DRAFT_2020 = 2020;

    private static final Map<String, Integer> INTRODUCED = Map.ofEntries(
            Map.entry("const", 6),
            Map.entry("contains", 6),
            Map.entry("propertyNames", 6),
            Map.entry("if", DRAFT_7),
            Map.entry("then", DRAFT_7),
            Map.entry("else", DRAFT_7),
            Map.entry("dependentRequired", DRAFT_2019),
            Map.entry("dependentSchemas", DRAFT_2019),
            // The validator applies these wherever it applies contains.
            Map.entry("minContains", 6),
            Map.entry("maxContains", 6),
            Map.entry("unevaluatedItems", DRAFT_2019),
            Map.entry("unevaluatedProperties", DRAFT_2019),
            Map.entry("$recursiveRef", DRAFT_2019),
            Map.entry("$dynamicRef", DRAFT_2020),
            Map.entry("prefixItems", DRAFT_2020));

    private static final Set<String> REFERENCES = Set.of("$ref", "$recursiveRef", "$dynamicRef");

    private final JsonSchema document;
    private final JsonNode node;
    private final int draft;

    private Subschema(JsonSchema document, JsonNode node, int draft) {
        this.document = document;
        this.node = node;
        this.draft = draft;
    }

    static Subschema root(JsonSchema document) {
        return new Subschema(document, document.root(), draftOf(document));
    }

    private static int draftOf(JsonSchema document) {
        String url = document.root().path("$schema").asText();
        if (url.contains("2020-12")) {
            return DRAFT_2020;
        }
        if (url.contains("2019-09")) {
            return DRAFT_2019;
        }
        return url.contains("draft-04") ? 4 : url.contains("draft-06") ? 6 : DRAFT_7;
    }

    static boolean isReference(String keyword) {
        return REFERENCES.contains(keyword);
    }

    int draft() {
        return draft;
    }

    JsonNode node() {
        return node;
    }

    boolean isFalse() {
        return node.isBoolean() && !node.booleanValue();
    }

    /** Returns the value of a keyword, which is missing if the draft ignores it here. */
    JsonNode get(String keyword) {
        boolean ignored = draft < INTRODUCED.getOrDefault(keyword, 0)
                || (draft <= DRAFT_7 && node.has("$ref") && !keyword.equals("$ref"));
        return ignored ? MissingNode.getInstance() : node.path(keyword);
    }

    boolean has(String keyword) {
        return !get(keyword).isMissingNode();
    }

    /** Returns a schema of the same document. A missing one accepts everything. */
    Subschema at(JsonNode child) {
        return new Subschema(document, child.isMissingNode() ? BooleanNode.TRUE : child, draft);
    }

    Subschema child(String keyword) {
        return at(get(keyword));
    }

    List<Subschema> list(String keyword) {
        List<Subschema> children = new ArrayList<>();
        get(keyword).forEach(child -> children.add(at(child)));
        return children;
    }

    Optional<Subschema> target(String keyword) {
        if (!get(keyword).isTextual()) {
            return Optional.empty();
        }
        JsonSchema.Target target = document.resolve(get(keyword).asText());
        return Optional.of(new Subschema(target.document(), target.node(), draftOf(target.document())));
    }

    /** Returns the other schemas that a value must also satisfy. */
    List<Subschema> conjuncts() {
        List<Subschema> all = list("allOf");
        target("$ref").ifPresent(all::add);
        return all;
    }

    /** Returns the other schemas that may apply to the same value, except for that of {@code not}. */
    List<Subschema> inPlace() {
        List<Subschema> all = new ArrayList<>();
        List.of("allOf", "anyOf", "oneOf", "dependentSchemas", "dependencies")
                .forEach(keyword -> all.addAll(list(keyword)));
        List.of("if", "then", "else").forEach(keyword -> all.add(child(keyword)));
        List.of("$ref", "$recursiveRef", "$dynamicRef")
                .forEach(keyword -> target(keyword).ifPresent(all::add));
        return all;
    }

    /** Returns the number of positions in an array that have schemas of their own. */
    int tupleSize() {
        return tuple().size();
    }

    Subschema item(int index) {
        if (index < tupleSize()) {
            return at(tuple().get(index));
        }
        return at(get(get("items").isArray() ? "additionalItems" : "items"));
    }

    private JsonNode tuple() {
        return get("items").isArray() ? get("items") : get("prefixItems");
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // Comparing contents would take too long, and ignore what references mean.
    public boolean equals(Object other) {
        return other instanceof Subschema that && node == that.node;
    }

    @Override
    public int hashCode() {
        return System.identityHashCode(node);
    }
}
