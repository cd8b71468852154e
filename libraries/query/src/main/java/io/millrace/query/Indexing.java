package io.millrace.query;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Reads parts of values. A key is a name, a position, or a slice: an object with {@code start} and {@code end}. */
final class Indexing {

    /** The positions of a slice; {@code to} is behind its last one. */
    record Span(int from, int to) {}

    private Indexing() {}

    static Object get(Object value, Object key, Budget budget) {
        if (value instanceof Map && key instanceof String name) {
            budget.scan(name);
            return Values.member(value, name);
        }
        if (value instanceof List<?> array && key instanceof Number number) {
            long at = position(number, array.size());
            boolean exists = at >= 0 && at < array.size() && number.doubleValue() == Math.rint(number.doubleValue());
            return exists ? Values.array(value).get((int) at) : Values.NULL;
        }
        if (value instanceof List<?> array && key instanceof Map) {
            Span span = span(key, array.size());
            return Values.copy(Values.array(value).subList(span.from, span.to), budget);
        }
        if (value instanceof String text && key instanceof Map) {
            Span span = span(key, Texts.length(text, budget));
            int from = text.offsetByCodePoints(0, span.from);
            return Texts.part(text, from, text.offsetByCodePoints(from, span.to - span.from), budget);
        }
        if (value instanceof List && key instanceof List) {
            return positions(Values.array(value), Values.array(key), budget);
        }
        if (Values.isNull(value) && (key instanceof String || key instanceof Number || key instanceof Map)) {
            return value;
        }
        throw cannotIndex(value, key);
    }

    static RaisedException cannotIndex(Object value, Object key) {
        return new RaisedException("Cannot index " + Values.type(value) + " with " + Values.type(key)
                + (key instanceof String ? " " + Values.excerpt(key) : ""));
    }

    static Object getPath(Object root, List<Object> keys, Budget budget) {
        budget.step(keys.size());
        Object value = root;
        for (Object key : keys) {
            value = get(value, key, budget);
        }
        return value;
    }

    /** Negative ones count from the end. The result may be outside the array. */
    static long position(Number key, int size) {
        long at = (int) key.doubleValue();
        return at < 0 ? at + size : at;
    }

    static Span span(Object slice, int size) {
        double from = bound(Values.member(slice, "start"), 0, size);
        double to = Math.max(from, bound(Values.member(slice, "end"), size, size));
        return new Span((int) from, (int) Math.ceil(to));
    }

    private static double bound(Object given, int otherwise, int size) {
        double bound = Values.isNull(given) ? otherwise : Values.number(given);
        return Double.isNaN(bound) ? otherwise : Math.max(0, Math.min(size, bound < 0 ? bound + size : bound));
    }

    /** Where an array has the elements of another one in a row. */
    static List<Object> positions(List<Object> array, List<Object> part, Budget budget) {
        budget.array(0);
        List<Object> found = new ArrayList<>();
        for (int at = 0; !part.isEmpty() && at + part.size() <= array.size(); at++) {
            if (Values.compare(array.subList(at, at + part.size()), part, budget) == 0) {
                budget.elements(1);
                found.add((long) at);
            }
        }
        return found;
    }
}
