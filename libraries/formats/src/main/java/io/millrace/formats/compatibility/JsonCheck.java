package io.millrace.formats.compatibility;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.formats.schema.JsonSchema;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Tries to prove that every value that is valid for the writer is also valid for the reader. It splits the writer into shapes, and
 * checks each keyword of the reader against each shape. Keywords that it cannot reason about must be the same on both sides.
 */
final class JsonCheck {

    private static final int MAX_DEPTH = 200;
    private static final int MAX_QUOTED_LENGTH = 80;
    private static final int MAX_NAME_LENGTH = 100;

    private static final List<String> DEPENDENCIES = List.of("dependencies", "dependentRequired", "dependentSchemas");

    /** Ends an attempt at its first problem. */
    private static final class UnprovedException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        UnprovedException() {
            super(null, null, false, false);
        }
    }

    private record Claim(Subschema reader, List<Subschema> writers) {}

    private final Findings findings;
    private final JsonScalars scalars;
    private final JsonMembers members;
    private final Map<List<Subschema>, Boolean> equivalent = new HashMap<>();

    /** What is proved or being proved, which ends the recursion. A failed attempt takes back what it added. */
    private final Set<Claim> assumed = new HashSet<>();

    private final List<Claim> trail = new ArrayList<>();
    private int attempts;
    private int depth;

    JsonCheck(Findings findings) {
        this.findings = findings;
        scalars = new JsonScalars(findings);
        members = new JsonMembers(findings, scalars);
    }

    void run(JsonSchema reader, JsonSchema writer) {
        var unused = accepts(Subschema.root(reader), List.of(Subschema.root(writer)), "$");
    }

    /** Returns whether the reader accepts every value that satisfies all writers. */
    private boolean accepts(Subschema reader, List<Subschema> writers, String path) {
        Claim claim = new Claim(reader, writers);
        if (reader.node().booleanValue() || !assumed.add(claim)) {
            return true;
        }
        trail.add(claim);
        if (writers.stream().anyMatch(writer -> isSame(reader, writer))) {
            return true;
        }
        boolean all = true;
        Set<JsonKind> failed = new HashSet<>();
        for (JsonShape shape : members.shapes(writers)) {
            if (!failed.contains(shape.kind()) && !accepts(reader, shape, path)) {
                all = false;
                failed.add(shape.kind());
            }
        }
        return all;
    }

    private boolean accepts(Subschema reader, JsonShape shape, String path) {
        findings.step(10 * (1 + shape.parts().size()));
        if (++depth > MAX_DEPTH) {
            throw new Findings.TooComplexException();
        }
        boolean accepted = shape.kind().isAllowedBy(reader)
                ? acceptsKeywords(reader, shape, path)
                : fail(path + " can be " + describe(shape) + " in " + findings.writer + ", but not in "
                        + findings.reader);
        depth--;
        return accepted;
    }

    private boolean acceptsKeywords(Subschema reader, JsonShape shape, String path) {
        boolean all = true;
        for (String keyword : scalars.unmet(reader, shape)) {
            all = fail(path + " can be " + describe(shape) + " that violates \"" + keyword + "\": "
                    + quote(reader.get(keyword)) + " in " + findings.reader);
        }
        for (Subschema conjunct : reader.conjuncts()) {
            all &= accepts(conjunct, shape, path);
        }
        for (String keyword : List.of("anyOf", "oneOf")) {
            if (reader.has(keyword) && !isShared(reader, shape, List.of(keyword))) {
                all &= acceptsInBranch(reader, keyword, shape, path);
            }
        }
        for (String keyword : List.of("$dynamicRef", "$recursiveRef")) {
            all &= holds(reader, shape, path, () -> false, keyword);
        }
        all &= holds(reader, shape, path, () -> excludes(shape, reader.child("not")), "not");
        all &= holds(reader, shape, path, () -> meetsCondition(reader, shape), "if", "then", "else");
        if (shape.kind() == JsonKind.OBJECT) {
            all &= acceptsObject(reader, shape, path);
        } else if (shape.kind() == JsonKind.ARRAY) {
            all &= acceptsArray(reader, shape, path);
        }
        return all;
    }

    /** Checks a group of keywords whose meaning depends only on each other. Without the first, they have no effect. */
    private boolean holds(Subschema reader, JsonShape shape, String path, BooleanSupplier proof, String... keywords) {
        return !reader.has(keywords[0])
                || isShared(reader, shape, List.of(keywords))
                || attempt(proof)
                || undecided(keywords[0], path);
    }

    private boolean isShared(Subschema reader, JsonShape shape, List<String> keywords) {
        return shape.parts().stream().anyMatch(part -> JsonEquivalence.sameKeywords(reader, part, keywords, findings));
    }

    private boolean isSame(Subschema first, Subschema second) {
        findings.step(1);
        return equivalent.computeIfAbsent(List.of(first, second), it -> JsonEquivalence.same(first, second, findings));
    }

    private boolean proves(Subschema reader, List<JsonShape> shapes) {
        for (JsonShape shape : shapes) {
            if (!attempt(() -> accepts(reader, shape, ""))) {
                return false;
            }
        }
        return true;
    }

    private boolean acceptsInBranch(Subschema reader, String keyword, JsonShape shape, String path) {
        List<Subschema> likely = reader.list(keyword).stream()
                .filter(branch -> !members.areDisjoint(shape, branch))
                .toList();
        for (int i = 0; i < likely.size(); i++) {
            if (proves(likely.get(i), List.of(shape))) {
                List<Subschema> others = new ArrayList<>(likely);
                others.remove(i);
                return keyword.equals("anyOf")
                        || others.stream().allMatch(other -> excludes(shape, other))
                        || fail(path + " may match several branches of oneOf in " + findings.reader
                                + ", so use anyOf, or a required property with a const in each branch");
            }
        }
        if (shape.parts().stream().anyMatch(part -> members.areDisjoint(shape, part))) {
            // The shape has no values.
            return true;
        }
        if (attempts == 0) {
            List<Subschema> possible =
                    likely.stream().filter(branch -> !excludes(shape, branch)).toList();
            // The branch's own problems are more specific.
            if (possible.size() == 1 && !accepts(possible.getFirst(), shape, path)) {
                return false;
            }
        }
        return fail(path + " can be " + describe(shape) + " that matches no branch of " + keyword + " in "
                + findings.reader);
    }

    /** Returns whether it is certain that no value of the shape satisfies a schema. */
    private boolean excludes(JsonShape shape, Subschema schema) {
        return members.areDisjoint(shape, schema)
                || shape.excluded().stream().anyMatch(other -> isSame(schema, other))
                || shape.and(List.of(schema), findings).stream().allMatch(this::isExcluded);
    }

    /** Returns whether a shape has no values because it lies within a schema that it excludes. */
    private boolean isExcluded(JsonShape shape) {
        // With its exclusions, the proof could come back to this question.
        List<JsonShape> wider = List.of(new JsonShape(shape.kind(), shape.value(), shape.parts(), List.of()));
        return shape.excluded().stream().anyMatch(other -> proves(other, wider));
    }

    private boolean meetsCondition(Subschema reader, JsonShape shape) {
        Subschema condition = reader.child("if");
        List<Subschema> then = new ArrayList<>(List.of(condition));
        List<Subschema> otherwise = new ArrayList<>();
        for (Subschema part : shape.parts()) {
            if (part.has("if") && isSame(condition, part.child("if"))) {
                then.add(part.child("then"));
                otherwise.add(part.child("else"));
            }
        }
        return (excludes(shape, condition) || proves(reader.child("then"), shape.and(then, findings)))
                && (proves(reader.child("else"), shape.and(otherwise, findings)) || proves(condition, List.of(shape)));
    }

    /** Returns whether the arrays of a shape have enough of the items that the reader counts, and not too many. */
    private boolean meetsContains(Subschema reader, JsonShape shape) {
        Subschema wanted = reader.child("contains");
        double least = reader.get("minContains").asDouble(1);
        double most = reader.get("maxContains").asDouble(Double.POSITIVE_INFINITY);
        List<Subschema> counting =
                shape.parts().stream().filter(part -> part.has("contains")).toList();
        boolean enough = least == 0
                || counting.stream()
                        .anyMatch(part -> part.get("minContains").asDouble(1) >= least
                                && acceptsEach(wanted, List.of(part.child("contains"))));
        return enough
                && (!reader.has("maxContains")
                        || counting.stream()
                                .anyMatch(part -> part.get("maxContains").asDouble(Double.POSITIVE_INFINITY) <= most
                                        && acceptsEach(part.child("contains"), List.of(wanted))));
    }

    private boolean meetsNames(Subschema reader, JsonShape shape) {
        List<Subschema> writers =
                shape.parts().stream().map(part -> part.child("propertyNames")).toList();
        return proves(
                reader.child("propertyNames"),
                members.shapes(writers).stream()
                        .filter(name -> name.kind() == JsonKind.STRING)
                        .toList());
    }

    /** @param wanted the names or the schema that the reader demands of an object with the property */
    private boolean meetsDependency(String name, Subschema wanted, JsonShape shape) {
        Set<String> present = members.required(shape);
        present.add(name);
        List<Subschema> known = new ArrayList<>();
        for (Subschema part : shape.parts()) {
            for (String keyword : DEPENDENCIES) {
                JsonNode dependency = part.get(keyword).path(name);
                findings.step(1 + dependency.size());
                if (dependency.isArray()) {
                    dependency.forEach(other -> present.add(other.asText()));
                } else if (!dependency.isMissingNode()) {
                    known.add(part.at(dependency));
                }
            }
        }
        if (members.shapes(members.property(shape, name)).isEmpty()) {
            return true;
        }
        findings.step(wanted.node().size());
        return wanted.node().isArray()
                ? wanted.node().valueStream().allMatch(other -> present.contains(other.asText()))
                : known.stream().anyMatch(other -> isSame(wanted, other)) || proves(wanted, shape.and(known, findings));
    }

    private boolean acceptsArray(Subschema reader, JsonShape shape, String path) {
        boolean all = acceptsUnevaluated(reader, "unevaluatedItems", shape, path, () -> false);
        all &= holds(reader, shape, path, () -> meetsContains(reader, shape), "contains", "minContains", "maxContains");
        int tuple = Math.max(
                reader.tupleSize(),
                shape.parts().stream().mapToInt(Subschema::tupleSize).max().orElse(0));
        double maxItems =
                shape.all("maxItems").mapToDouble(JsonNode::asDouble).min().orElse(tuple + 1);
        for (int i = 0; i <= tuple && i < maxItems; i++) {
            int index = i;
            findings.step(shape.parts().size());
            all &= accepts(
                    reader.item(i),
                    shape.parts().stream().map(part -> part.item(index)).toList(),
                    path + "[" + (i < tuple ? String.valueOf(i) : "*") + "]");
        }
        return all;
    }

    private boolean acceptsObject(Subschema reader, JsonShape shape, String path) {
        boolean all =
                acceptsUnevaluated(reader, "unevaluatedProperties", shape, path, () -> meetsUnevaluated(reader, shape));
        all &= holds(reader, shape, path, () -> meetsNames(reader, shape), "propertyNames");
        for (String keyword : DEPENDENCIES) {
            BooleanSupplier proof = () -> reader.get(keyword).properties().stream()
                    .allMatch(entry -> meetsDependency(entry.getKey(), reader.at(entry.getValue()), shape));
            all &= holds(reader, shape, path, proof, keyword);
        }
        Set<String> required = members.required(shape);
        for (JsonNode name : reader.get("required")) {
            findings.step(1);
            if (!required.contains(name.asText())) {
                all = fail(below(path, name.asText()) + " is required in " + findings.reader + ", but not in "
                        + findings.writer);
            }
        }
        Set<String> written = members.names(shape);
        Set<String> names = new LinkedHashSet<>(written);
        reader.get("properties").fieldNames().forEachRemaining(names::add);
        for (String name : names) {
            List<Subschema> writers = members.property(shape, name);
            String place = below(path, name);
            for (Subschema wanted : members.property(reader, name)) {
                if (!written.contains(name)) {
                    all &= attempt(() -> accepts(wanted, writers, place))
                            || fail(findings.writer + " allows other values for " + place
                                    + " as an additional property. Properties can be"
                                    + " added only to an object that has \"additionalProperties\": false");
                } else if (wanted.isFalse()) {
                    all &= attempt(() -> accepts(wanted, writers, place))
                            || fail(place + " is allowed in " + findings.writer + ", but not in " + findings.reader);
                } else {
                    all &= accepts(wanted, writers, place);
                }
            }
        }
        for (Map.Entry<String, JsonNode> pattern :
                reader.get("patternProperties").properties()) {
            Subschema wanted = reader.at(pattern.getValue());
            all &= shape.parts().stream().anyMatch(part -> {
                        JsonNode same = part.get("patternProperties").path(pattern.getKey());
                        return acceptsEach(
                                wanted,
                                same.isMissingNode() ? members.unnamed(part, shape, Set.of()) : List.of(part.at(same)));
                    })
                    || fail(findings.writer + " allows other values for the properties of " + path + " that match "
                            + pattern.getKey());
        }
        return (acceptsUnnamed(reader.child("additionalProperties"), shape, Set.of(reader))
                        || fail(findings.writer + " allows additional properties in " + path + " that "
                                + findings.reader + " does not"))
                && all;
    }

    /** Checks the properties that the shape does not name, and that match no pattern of some schemas. */
    private boolean acceptsUnnamed(Subschema wanted, JsonShape shape, Set<Subschema> declaring) {
        Set<String> patterns = new HashSet<>();
        declaring.forEach(schema -> schema.get("patternProperties").fieldNames().forEachRemaining(patterns::add));
        return shape.parts().stream().anyMatch(part -> acceptsEach(wanted, members.unnamed(part, shape, patterns)));
    }

    private boolean acceptsEach(Subschema reader, List<Subschema> writers) {
        return attempt(() -> writers.stream().allMatch(writer -> accepts(reader, List.of(writer), "")));
    }

    /** These keywords depend on all of their neighbors. */
    private boolean acceptsUnevaluated(
            Subschema reader, String keyword, JsonShape shape, String path, BooleanSupplier proof) {
        return !reader.has(keyword)
                || reader.get(keyword).booleanValue()
                || shape.parts().stream().anyMatch(part -> isSame(reader, part))
                || attempt(proof)
                || undecided(keyword, path);
    }

    /** Counts a property as evaluated only if a schema that all values of the shape satisfy declares it. */
    private boolean meetsUnevaluated(Subschema reader, JsonShape shape) {
        Set<Subschema> certain = members.reachable(reader, schema -> {
            List<Subschema> next = schema.conjuncts();
            Stream.concat(schema.list("anyOf").stream(), schema.list("oneOf").stream())
                    .filter(branch -> proves(branch, List.of(shape)))
                    .forEach(next::add);
            return next;
        });
        if (certain.stream()
                .anyMatch(schema -> !JsonMembers.rest(schema, reader).isEmpty())) {
            return true;
        }
        Subschema wanted = reader.child("unevaluatedProperties");
        return acceptsUnnamed(wanted, shape, certain)
                && members.names(shape).stream()
                        .filter(name -> certain.stream()
                                .allMatch(
                                        schema -> members.declared(schema, name).isEmpty()))
                        .allMatch(name -> accepts(wanted, members.property(shape, name), ""));
    }

    /** Tries a proof whose failure is not a problem in itself. */
    private boolean attempt(BooleanSupplier proof) {
        int mark = trail.size();
        int start = depth;
        attempts++;
        boolean proved;
        try {
            proved = proof.getAsBoolean();
        } catch (UnprovedException e) {
            proved = false;
        }
        attempts--;
        depth = start;
        while (!proved && trail.size() > mark) {
            assumed.remove(trail.remove(trail.size() - 1));
        }
        return proved;
    }

    private boolean undecided(String keyword, String path) {
        return fail("the effect of \"" + keyword + "\" at " + path + " may have changed, which cannot be checked");
    }

    private boolean fail(String problem) {
        if (attempts > 0) {
            throw new UnprovedException();
        }
        findings.add(problem);
        return false;
    }

    private static String below(String path, String name) {
        return path + "." + name.substring(0, Math.min(name.length(), MAX_NAME_LENGTH));
    }

    private String describe(JsonShape shape) {
        boolean named = shape.isConstant() && shape.kind() != JsonKind.NULL && shape.kind() != JsonKind.BOOLEAN;
        return shape.kind().phrase + (named ? " (" + quote(shape.value()) + ")" : "");
    }

    private String quote(JsonNode value) {
        String text = attempts == 0 ? value.toString() : "";
        findings.step(text.length() / 16);
        return text.length() > MAX_QUOTED_LENGTH ? text.substring(0, MAX_QUOTED_LENGTH) + "..." : text;
    }
}
