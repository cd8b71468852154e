package io.millrace.query;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Arithmetic and comparisons. */
final class Operators {

    /** What stands between two values. */
    interface Operator {
        Object apply(Object left, Object right, Budget budget);
    }

    private Operators() {}

    static Operator of(String symbol) {
        return switch (symbol) {
            case "+" -> (left, right, budget) -> sum(List.of(left, right), budget);
            case "-" -> Operators::subtract;
            case "*" -> Operators::multiply;
            case "/" -> Operators::divide;
            case "%" -> Operators::remainder;
            case "//" -> (left, right, budget) -> Values.isTrue(left) ? left : right;
            case "==" -> (left, right, budget) -> compare(left, right, budget) == 0;
            case "!=" -> (left, right, budget) -> compare(left, right, budget) != 0;
            case "<" -> (left, right, budget) -> compare(left, right, budget) < 0;
            case "<=" -> (left, right, budget) -> compare(left, right, budget) <= 0;
            case ">" -> (left, right, budget) -> compare(left, right, budget) > 0;
            case ">=" -> (left, right, budget) -> compare(left, right, budget) >= 0;
            default -> throw new IllegalArgumentException(symbol + " is not an operator");
        };
    }

    /** NaN is less than any number, even itself. */
    private static int compare(Object left, Object right, Budget budget) {
        if (left instanceof Double number && number.isNaN() && right instanceof Number) {
            return -1;
        }
        return Values.compare(left, right, budget);
    }

    /** Of any number of values, each of which is copied once. */
    static Object sum(Collection<Object> values, Budget budget) {
        budget.step(values.size());
        List<Object> parts = new ArrayList<>(values);
        parts.removeIf(Values::isNull);
        if (parts.size() <= 1) {
            return parts.isEmpty() ? Values.NULL : parts.get(0);
        }
        Object first = parts.get(0);
        for (Object part : parts.subList(1, parts.size())) {
            if (part instanceof Boolean || !Values.type(part).equals(Values.type(first))) {
                throw cannot(first, part, "added");
            }
        }
        if (first instanceof Number) {
            Number sum = 0L;
            for (Object part : parts) {
                sum = Numbers.calculate(sum, (Number) part, Long::sum, Double::sum);
            }
            return sum;
        }
        if (first instanceof String) {
            return Texts.join(parts.stream().map(Values::string).toList(), "", budget);
        }
        if (first instanceof List) {
            budget.array(parts.stream().mapToLong(it -> Values.array(it).size()).sum());
            List<Object> all = new ArrayList<>();
            parts.forEach(part -> all.addAll(Values.array(part)));
            return all;
        }
        budget.object(0);
        Map<String, Object> all = new LinkedHashMap<>();
        parts.forEach(part -> Values.object(part).forEach((name, value) -> Values.put(all, name, value, budget)));
        return all;
    }

    private static Object subtract(Object left, Object right, Budget budget) {
        if (left instanceof Number first && right instanceof Number second) {
            return Numbers.calculate(first, second, (a, b) -> a - b, (a, b) -> a - b);
        }
        if (left instanceof List && right instanceof List) {
            List<Object> rest = Values.copy(Values.array(left), budget);
            rest.removeIf(it -> Values.array(right).stream().anyMatch(other -> compare(it, other, budget) == 0));
            return rest;
        }
        throw cannot(left, right, "subtracted");
    }

    private static Object multiply(Object left, Object right, Budget budget) {
        if (left instanceof Number first && right instanceof Number second) {
            return Numbers.calculate(first, second, (a, b) -> a * b, (a, b) -> a * b);
        }
        if (left instanceof String text && right instanceof Number times) {
            return repeat(text, times.doubleValue(), budget);
        }
        if (left instanceof Number times && right instanceof String text) {
            return repeat(text, times.doubleValue(), budget);
        }
        if (left instanceof Map && right instanceof Map) {
            return merge(left, right, budget);
        }
        throw cannot(left, right, "multiplied");
    }

    private static Object repeat(String text, double times, Budget budget) {
        if (times <= 0 || Double.isNaN(times)) {
            return Values.NULL;
        }
        int count = Math.max(1, (int) times);
        budget.text((long) count * text.length());
        return text.repeat(count);
    }

    private static Object merge(Object left, Object right, Budget budget) {
        budget.enter();
        Map<String, Object> merged = Values.copy(Values.object(left), budget);
        for (Map.Entry<String, Object> member : Values.object(right).entrySet()) {
            Object old = Values.member(left, member.getKey());
            Object value = member.getValue();
            boolean bothObjects = old instanceof Map && value instanceof Map;
            Values.put(merged, member.getKey(), bothObjects ? merge(old, value, budget) : value, budget);
        }
        budget.leave();
        return merged;
    }

    private static Object divide(Object left, Object right, Budget budget) {
        if (left instanceof Number first && right instanceof Number second) {
            if (second.doubleValue() == 0) {
                throw cannot(left, right, "divided because the divisor is zero");
            }
            return Numbers.of(first.doubleValue() / second.doubleValue());
        }
        if (left instanceof String text && right instanceof String separator) {
            return Texts.split(text, separator, budget);
        }
        throw cannot(left, right, "divided");
    }

    private static Object remainder(Object left, Object right, Budget budget) {
        if (left instanceof Number first && right instanceof Number second) {
            if (second.longValue() == 0) {
                throw cannot(left, right, "divided (remainder) because the divisor is zero");
            }
            return first.longValue() % second.longValue();
        }
        throw cannot(left, right, "divided (remainder)");
    }

    private static RaisedException cannot(Object left, Object right, String what) {
        return Values.wrong(left, "and " + Values.describe(right) + " cannot be " + what);
    }
}
