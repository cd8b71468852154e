package io.millrace.gateway.operation.table;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.operation.backend.Failures;
import io.millrace.gateway.operation.backend.Input;
import io.millrace.proto.api.v1.AttributeChange;
import io.millrace.proto.api.v1.AttributeTest;
import io.millrace.proto.api.v1.AttributeValue;
import io.millrace.proto.api.v1.Condition;
import io.millrace.proto.api.v1.Conditions;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads one expression of DynamoDB's language, as far as leases are written in it. Conditions compare an attribute, which may lie within
 * maps, with given values. Updates have SET, REMOVE and ADD. What else there is, is refused by name.
 */
final class Expressions {

    private static final Pattern TOKEN = Pattern.compile("[#:]?\\w+|<>|<=|>=|\\S");
    private static final Pattern NAME = Pattern.compile("#?\\w+");
    private static final int MAX_DEPTH = 8;

    /** An expression can name one large value a thousand times. */
    private static final int MAX_VALUE_BYTES = 1 << 20;

    private final String member;
    private final Input names;
    private final Input values;
    private final Deque<String> tokens = new ArrayDeque<>();
    private long valueBytes;

    /** @param member of the input that has the expression */
    Expressions(Input input, String member) {
        this.member = member;
        names = input.structure("ExpressionAttributeNames");
        values = input.structure("ExpressionAttributeValues");
        Matcher matcher = TOKEN.matcher(input.text(member));
        while (matcher.find()) {
            tokens.add(matcher.group());
        }
    }

    /** The whole expression as a condition. */
    Condition condition() {
        Condition condition = any(0);
        if (!tokens.isEmpty()) {
            throw unexpected(tokens.remove());
        }
        return condition;
    }

    private Condition any(int depth) {
        List<Condition> parts = new ArrayList<>(List.of(all(depth)));
        while (accept("OR")) {
            parts.add(all(depth));
        }
        return parts.size() == 1
                ? parts.get(0)
                : Condition.newBuilder()
                        .setAny(Conditions.newBuilder().addAllConditions(parts))
                        .build();
    }

    private Condition all(int depth) {
        List<Condition> parts = new ArrayList<>(List.of(term(depth)));
        while (accept("AND")) {
            parts.add(term(depth));
        }
        return parts.size() == 1
                ? parts.get(0)
                : Condition.newBuilder()
                        .setAll(Conditions.newBuilder().addAllConditions(parts))
                        .build();
    }

    private Condition term(int depth) {
        if (depth > MAX_DEPTH) {
            throw invalid("it has more than " + MAX_DEPTH + " levels of parentheses and NOT");
        }
        if (accept("NOT")) {
            return Condition.newBuilder().setNot(term(depth + 1)).build();
        }
        if (accept("(")) {
            Condition inner = any(depth + 1);
            expect(")");
            return inner;
        }
        String word = next();
        return accept("(") ? function(word) : comparison(tested(path(word)));
    }

    private Condition function(String function) {
        AttributeTest.Builder test = tested(path(next()));
        switch (function) {
            case "attribute_exists" -> test.setExists(true);
            case "attribute_not_exists" -> test.setExists(false);
            case "begins_with" -> test.setBeginsWith(valueAfter(","));
            case "attribute_type" -> test.setType(valueAfter(",").getS());
            default -> throw invalid("function " + function + " is not supported");
        }
        expect(")");
        return of(test);
    }

    private Condition comparison(AttributeTest.Builder test) {
        String operator = next();
        return switch (operator.toUpperCase(Locale.ROOT)) {
            case "=" -> of(test.setEquals(value(next())));
            case "<>" -> of(test.setDiffers(value(next())));
            case "<" -> of(test.setLess(value(next())));
            case "<=" -> of(test.setAtMost(value(next())));
            case ">" -> of(test.setGreater(value(next())));
            case ">=" -> of(test.setAtLeast(value(next())));
            case "BETWEEN" ->
                Condition.newBuilder()
                        .setAll(Conditions.newBuilder()
                                .addConditions(of(test.setAtLeast(value(next()))))
                                .addConditions(of(test.setAtMost(valueAfter("AND")))))
                        .build();
            case "IN" -> among(test);
            default -> throw unexpected(operator);
        };
    }

    private Condition among(AttributeTest.Builder test) {
        Conditions.Builder any = Conditions.newBuilder();
        expect("(");
        do {
            any.addConditions(of(test.setEquals(value(next()))));
        } while (accept(","));
        expect(")");
        return Condition.newBuilder().setAny(any).build();
    }

    private static Condition of(AttributeTest.Builder test) {
        return Condition.newBuilder().setTest(test.build()).build();
    }

    private static AttributeTest.Builder tested(List<String> path) {
        return path.size() == 1
                ? AttributeTest.newBuilder().setAttribute(path.get(0))
                : AttributeTest.newBuilder().addAllPath(path);
    }

    /** The whole expression as a list of paths. */
    List<List<String>> paths() {
        List<List<String>> paths = new ArrayList<>();
        do {
            paths.add(path(next()));
        } while (accept(","));
        if (!tokens.isEmpty()) {
            throw unexpected(tokens.remove());
        }
        return paths;
    }

    /** The whole expression as changes. */
    List<AttributeChange> changes() {
        List<AttributeChange> changes = new ArrayList<>();
        while (!tokens.isEmpty()) {
            String clause = next();
            do {
                changes.add(change(clause));
            } while (accept(","));
        }
        if (changes.isEmpty()) {
            throw invalid("it changes nothing");
        }
        return changes;
    }

    private AttributeChange change(String clause) {
        List<String> path = path(next());
        AttributeChange.Builder change = path.size() == 1
                ? AttributeChange.newBuilder().setAttribute(path.get(0))
                : AttributeChange.newBuilder().addAllPath(path);
        switch (clause.toUpperCase(Locale.ROOT)) {
            case "SET" -> set(change, path);
            case "REMOVE" -> change.setRemove(true);
            case "ADD" -> change.setAdd(number(value(next())));
            default -> throw invalid("clause " + clause + " is not supported; SET, REMOVE and ADD are");
        }
        return change.build();
    }

    private void set(AttributeChange.Builder change, List<String> path) {
        expect("=");
        if (accept("if_not_exists")) {
            expect("(");
            if (!path(next()).equals(path)) {
                throw invalid("if_not_exists is supported only for the attribute that it sets");
            }
            change.setPutIfAbsent(valueAfter(","));
            expect(")");
        } else {
            change.setPut(value(next()));
        }
        if (accept("+") || accept("-")) {
            throw invalid("+ and - are not supported; use ADD");
        }
    }

    /** @throws AwsException for sets, which could be added to each other */
    static String number(AttributeValue value) {
        if (!value.hasN()) {
            throw Failures.validation("ADD is supported for numbers only.");
        }
        return value.getN();
    }

    private List<String> path(String first) {
        List<String> path = new ArrayList<>(List.of(name(first)));
        while (accept(".")) {
            path.add(name(next()));
        }
        if (accept("[")) {
            throw invalid(
                    "the elements of a list, such as those of " + path.get(path.size() - 1) + ", are not supported");
        }
        return path;
    }

    private AttributeValue valueAfter(String token) {
        expect(token);
        return value(next());
    }

    private String name(String token) {
        if (!NAME.matcher(token).matches()) {
            throw unexpected(token);
        }
        if (!token.startsWith("#")) {
            return token;
        }
        if (!names.has(token)) {
            throw invalid(
                    "An expression attribute name used in the document path is not defined; attribute name: " + token);
        }
        return names.text(token);
    }

    private AttributeValue value(String token) {
        if (!token.startsWith(":")) {
            throw invalid("only a value like :v is allowed in place of '" + token + "'");
        }
        JsonNode value = values.tree().get(token);
        if (value == null) {
            throw invalid("An expression attribute value used in expression is not defined; attribute value: " + token);
        }
        AttributeValue read = AttributeTrees.value(value);
        valueBytes += read.getSerializedSize();
        if (valueBytes > MAX_VALUE_BYTES) {
            throw invalid("its values have more than " + MAX_VALUE_BYTES + " bytes, counted once for each use");
        }
        return read;
    }

    private String next() {
        if (tokens.isEmpty()) {
            throw invalid("it ends too early");
        }
        return tokens.remove();
    }

    private boolean accept(String token) {
        boolean found = !tokens.isEmpty() && tokens.peek().equalsIgnoreCase(token);
        if (found) {
            tokens.remove();
        }
        return found;
    }

    private void expect(String token) {
        String found = next();
        if (!found.equalsIgnoreCase(token)) {
            throw unexpected(found);
        }
    }

    private AwsException unexpected(String token) {
        return invalid(
                "'" + token + "' is not supported there. Lease tables compare attributes with values, and support"
                        + " BETWEEN, IN, AND, OR, NOT, attribute_exists, attribute_not_exists, attribute_type and begins_with");
    }

    private AwsException invalid(String reason) {
        return Failures.validation("Invalid " + member + ": " + reason);
    }
}
