package io.millrace.formats.compatibility;

import com.fasterxml.jackson.databind.JsonNode;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import java.util.stream.Stream;

/** Compares the keywords of JSON Schema that have no subschemas: bounds, sizes and patterns. */
final class JsonScalars {

    /** Arithmetic on numbers with a larger exponent would take too long. */
    private static final int MAX_SCALE = 400;

    private record Bound(String keyword, BigDecimal limit, boolean exclusive) {}

    private final Findings findings;

    JsonScalars(Findings findings) {
        this.findings = findings;
    }

    /** Returns the reader's keywords that some value of the shape may violate. */
    List<String> unmet(Subschema reader, JsonShape shape) {
        List<String> unmet = new ArrayList<>();
        if (reader.has("const") && !shape.is(reader.get("const"))) {
            unmet.add("const");
        }
        if (reader.has("enum") && !isListed(shape, reader.get("enum"))) {
            unmet.add("enum");
        }
        switch (shape.kind()) {
            case INTEGER, FRACTION -> {
                if (forbidsZeroFraction(reader) && shape.parts().stream().noneMatch(JsonScalars::forbidsZeroFraction)) {
                    unmet.add("type");
                }
                bounds(reader, shape, "minimum", "exclusiveMinimum", 1, unmet);
                bounds(reader, shape, "maximum", "exclusiveMaximum", -1, unmet);
                if (reader.has("multipleOf") && !isMultiple(shape, number(reader.get("multipleOf")))) {
                    unmet.add("multipleOf");
                }
            }
            case STRING -> {
                sizes(reader, shape, "minLength", "maxLength", unmet);
                JsonNode pattern = reader.get("pattern");
                if (reader.has("pattern")
                        && shape.all("pattern").noneMatch(pattern::equals)
                        && !(shape.isConstant()
                                && matches(pattern.asText(), shape.value().asText()))) {
                    unmet.add("pattern");
                }
                if (reader.has("format") && shape.all("format").noneMatch(reader.get("format")::equals)) {
                    unmet.add("format");
                }
            }
            case ARRAY -> {
                sizes(reader, shape, "minItems", "maxItems", unmet);
                if (reader.get("uniqueItems").asBoolean()
                        && shape.all("uniqueItems").noneMatch(JsonNode::asBoolean)) {
                    unmet.add("uniqueItems");
                }
            }
            case OBJECT -> sizes(reader, shape, "minProperties", "maxProperties", unmet);
            default -> {}
        }
        return unmet;
    }

    /** In draft 4, 1.0 is not an integer. */
    private static boolean forbidsZeroFraction(Subschema schema) {
        return schema.draft() == 4 && !JsonKind.FRACTION.isAllowedBy(schema);
    }

    boolean isListed(JsonShape shape, Iterable<JsonNode> values) {
        int compared = 0;
        for (JsonNode value : values) {
            // Comparing is cheap, and enums with thousands of values are common.
            findings.step(compared++ % 16 == 0 ? 1 : 0);
            if (shape.is(value)) {
                return true;
            }
        }
        return false;
    }

    private static void sizes(Subschema reader, JsonShape shape, String min, String max, List<String> unmet) {
        String text = shape.value().asText();
        double exact = shape.value().isTextual()
                ? text.codePointCount(0, text.length())
                : shape.value().size();
        double least = shape.isConstant()
                ? exact
                : shape.all(min).mapToDouble(JsonNode::asDouble).max().orElse(0);
        double most = shape.isConstant()
                ? exact
                : shape.all(max).mapToDouble(JsonNode::asDouble).min().orElse(Double.POSITIVE_INFINITY);
        if (reader.has(min) && least < reader.get(min).asDouble()) {
            unmet.add(min);
        }
        if (reader.has(max) && most > reader.get(max).asDouble()) {
            unmet.add(max);
        }
    }

    /** @param sign 1 for lower bounds, and -1 for upper ones */
    private static void bounds(
            Subschema reader, JsonShape shape, String inclusive, String exclusive, int sign, List<String> unmet) {
        List<Bound> known = shape.isConstant()
                ? List.of(new Bound(inclusive, number(shape.value()), false))
                : shape.parts().stream()
                        .flatMap(part -> bounds(part, inclusive, exclusive))
                        .toList();
        bounds(reader, inclusive, exclusive)
                .filter(wanted -> known.stream().noneMatch(bound -> {
                    int stricter = sign * Integer.signum(bound.limit().compareTo(wanted.limit()));
                    return stricter > 0 || (stricter == 0 && (bound.exclusive() || !wanted.exclusive()));
                }))
                .forEach(wanted -> unmet.add(wanted.keyword()));
    }

    /** In draft 4, the exclusive keyword is a boolean that modifies the other one. */
    private static Stream<Bound> bounds(Subschema schema, String inclusive, String exclusive) {
        boolean modified = schema.get(exclusive).booleanValue();
        return Stream.of(inclusive, exclusive)
                .filter(keyword -> schema.get(keyword).isNumber())
                .map(keyword -> new Bound(keyword, number(schema.get(keyword)), modified || keyword.equals(exclusive)));
    }

    private static boolean isMultiple(JsonShape shape, BigDecimal divisor) {
        Stream<BigDecimal> steps = shape.isConstant()
                ? Stream.of(number(shape.value()))
                : Stream.concat(
                        shape.all("multipleOf").map(JsonScalars::number),
                        Stream.of(BigDecimal.ONE).filter(one -> shape.kind() == JsonKind.INTEGER));
        return divisor.signum() > 0
                && steps.anyMatch(step -> step.remainder(divisor).signum() == 0);
    }

    static BigDecimal number(JsonNode node) {
        if (!Double.isFinite(node.doubleValue()) || Math.abs(node.decimalValue().scale()) > MAX_SCALE) {
            throw new Findings.TooComplexException();
        }
        return node.decimalValue();
    }

    /** Runs a user's regular expression within the steps of the comparison. */
    boolean matches(String pattern, String text) {
        findings.step(pattern.length());
        try {
            return Pattern.compile(pattern).matcher(new Metered(text, findings)).find();
        } catch (PatternSyntaxException | StackOverflowError e) {
            throw new Findings.TooComplexException();
        }
    }

    private record Metered(String text, Findings findings) implements CharSequence {
        @Override
        public int length() {
            findings.step(1);
            return text.length();
        }

        @Override
        public char charAt(int index) {
            findings.step(1);
            return text.charAt(index);
        }

        @Override
        public CharSequence subSequence(int start, int end) {
            return new Metered(text.substring(start, end), findings);
        }

        @Override
        public String toString() {
            return text;
        }
    }
}
