package io.millrace.query;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Values of JSON as plain objects: {@link #NULL}, Boolean, Number (see {@link Numbers}), String, List and Map. None is changed once a query has seen
 * it, so values share their parts, and a value can be far larger than the memory that it takes.
 */
final class Values {

    /** The null of JSON. */
    enum Null {
        VALUE
    }

    static final Object NULL = Null.VALUE;

    /** In the order in which they sort. */
    private static final List<String> TYPES = List.of("null", "boolean", "number", "string", "array", "object");

    private static final int MAX_EXCERPT = 40;

    private Values() {}

    static boolean isNull(Object value) {
        return value instanceof Null;
    }

    static boolean isTrue(Object value) {
        return !isNull(value) && !Boolean.FALSE.equals(value);
    }

    static String type(Object value) {
        return TYPES.get(rank(value));
    }

    private static int rank(Object value) {
        if (value instanceof String) {
            return 3;
        }
        if (value instanceof Number) {
            return 2;
        }
        if (value instanceof Boolean) {
            return 1;
        }
        if (isNull(value)) {
            return 0;
        }
        return value instanceof List ? 4 : 5;
    }

    @SuppressWarnings("unchecked") // every list is one of values
    static List<Object> array(Object value) {
        if (!(value instanceof List)) {
            throw wrong(value, "is not an array");
        }
        return (List<Object>) value;
    }

    @SuppressWarnings("unchecked") // every map is one from names to values
    static Map<String, Object> object(Object value) {
        if (!(value instanceof Map)) {
            throw wrong(value, "is not an object");
        }
        return (Map<String, Object>) value;
    }

    static String string(Object value) {
        if (value instanceof String text) {
            return text;
        }
        throw wrong(value, "is not a string");
    }

    static double number(Object value) {
        if (value instanceof Number number) {
            return number.doubleValue();
        }
        throw wrong(value, "is not a number");
    }

    /** Of an array or an object. */
    static Collection<Object> children(Object value) {
        if (value instanceof List) {
            return array(value);
        }
        if (value instanceof Map) {
            return object(value).values();
        }
        throw new RaisedException("Cannot iterate over " + describe(value));
    }

    static RaisedException wrong(Object value, String problem) {
        return new RaisedException(describe(value) + " " + problem);
    }

    static String describe(Object value) {
        return type(value) + " (" + excerpt(value) + ")";
    }

    /** The beginning of its JSON, for messages. */
    static String excerpt(Object value) {
        return JsonWriter.excerpt(value, MAX_EXCERPT);
    }

    /** The order of jq. NaN is equal to itself here, because sorting needs that. */
    static int compare(Object left, Object right, Budget budget) {
        budget.enter();
        int order = Integer.compare(rank(left), rank(right));
        if (order == 0) {
            order = compareSameType(left, right, budget);
        }
        budget.leave();
        return order;
    }

    private static int compareSameType(Object left, Object right, Budget budget) {
        if (left instanceof String text) {
            return compareTexts(text, (String) right, budget);
        }
        if (left instanceof Number number) {
            return Numbers.compare(number, (Number) right);
        }
        if (left instanceof Boolean flag) {
            return flag.compareTo((Boolean) right);
        }
        if (left instanceof List) {
            List<Object> first = array(left);
            List<Object> second = array(right);
            for (int i = 0; i < first.size() && i < second.size(); i++) {
                int order = compare(first.get(i), second.get(i), budget);
                if (order != 0) {
                    return order;
                }
            }
            return Integer.compare(first.size(), second.size());
        }
        if (left instanceof Map) {
            List<String> keys = sortedKeys(object(left), budget);
            int order = compare(keys, sortedKeys(object(right), budget), budget);
            for (int i = 0; order == 0 && i < keys.size(); i++) {
                order = compare(member(left, keys.get(i)), member(right, keys.get(i)), budget);
            }
            return order;
        }
        return 0;
    }

    static Object member(Object object, String name) {
        return object(object).getOrDefault(name, NULL);
    }

    /** By code points, as their UTF-8 sorts. */
    private static int compareTexts(String left, String right, Budget budget) {
        String shorter = left.length() < right.length() ? left : right;
        budget.scan(shorter);
        for (int i = 0; i < shorter.length(); i++) {
            char first = left.charAt(i);
            char second = right.charAt(i);
            if (first != second) {
                int surrogates = Boolean.compare(Character.isSurrogate(first), Character.isSurrogate(second));
                return surrogates != 0 ? surrogates : Character.compare(first, second);
            }
        }
        return Integer.compare(left.length(), right.length());
    }

    static List<String> sortedKeys(Map<String, Object> object, Budget budget) {
        budget.step(object.size());
        List<String> keys = new ArrayList<>(object.keySet());
        keys.sort((left, right) -> compareTexts(left, right, budget));
        return keys;
    }

    static List<Object> copy(List<Object> array, Budget budget) {
        budget.array(array.size());
        return new ArrayList<>(array);
    }

    static Map<String, Object> copy(Map<String, Object> object, Budget budget) {
        budget.object(0);
        Map<String, Object> copy = new LinkedHashMap<>();
        object.forEach((name, value) -> put(copy, name, value, budget));
        return copy;
    }

    /** Into an object that no query has seen yet. */
    static void put(Map<String, Object> object, String name, Object value, Budget budget) {
        budget.scan(name);
        budget.members(1);
        object.put(name, value);
    }
}
