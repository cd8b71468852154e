package io.millrace.query;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.stream.LongStream;

/** Built-in functions of arrays and objects. */
final class CollectionFunctions {

    /** An element, and all that a filter makes of it. */
    private record Keyed(Object key, Object element) {}

    private CollectionFunctions() {}

    static void addTo(Functions functions) {
        functions.simple("length/0", (in, arguments, run) -> length(in, run.budget));
        functions.simple("keys/0", (in, arguments, run) -> keys(in, true, run.budget));
        functions.simple("keys_unsorted/0", (in, arguments, run) -> keys(in, false, run.budget));
        functions.simple("has/1", (in, arguments, run) -> has(in, arguments[0], run.budget));
        functions.simple("add/0", (in, arguments, run) -> Operators.sum(Values.children(in), run.budget));
        functions.simple("flatten/0", (in, arguments, run) -> flatten(in, Double.POSITIVE_INFINITY, run.budget));
        functions.simple("flatten/1", (in, arguments, run) -> flatten(in, Values.number(arguments[0]), run.budget));
        functions.simple("indices/1", (in, arguments, run) -> indices(in, arguments[0], run.budget));
        functions.simple("bsearch/1", (in, arguments, run) -> (long) Collections.binarySearch(
                Values.array(in), arguments[0], (left, right) -> Values.compare(left, right, run.budget)));
        functions.simple("contains/1", (in, arguments, run) -> {
            if (!Values.type(in).equals(Values.type(arguments[0]))) {
                throw Values.wrong(
                        in, "and " + Values.describe(arguments[0]) + " cannot have their containment checked");
            }
            return contains(in, arguments[0], run.budget);
        });
        sorting(functions, "sort_by/1", (sorted, budget) -> elements(sorted, budget));
        sorting(functions, "group_by/1", CollectionFunctions::groups);
        sorting(functions, "min_by/1", (sorted, budget) -> sorted.isEmpty() ? Values.NULL : sorted.get(0).element);
        sorting(
                functions,
                "max_by/1",
                (sorted, budget) -> sorted.isEmpty() ? Values.NULL : sorted.get(sorted.size() - 1).element);
    }

    private static Object length(Object value, Budget budget) {
        if (value instanceof String text) {
            return (long) Texts.length(text, budget);
        }
        if (value instanceof Number number) {
            return Numbers.of(Math.abs(number.doubleValue()));
        }
        if (value instanceof Boolean) {
            throw Values.wrong(value, "has no length");
        }
        return Values.isNull(value) ? 0L : (long) Values.children(value).size();
    }

    private static Object keys(Object value, boolean sorted, Budget budget) {
        if (value instanceof List<?> array) {
            budget.array(array.size());
            return LongStream.range(0, array.size()).boxed().toList();
        }
        if (!(value instanceof Map)) {
            throw Values.wrong(value, "has no keys");
        }
        Map<String, Object> object = Values.object(value);
        budget.array(object.size());
        return sorted ? Values.sortedKeys(object, budget) : new ArrayList<>(object.keySet());
    }

    private static boolean has(Object value, Object key, Budget budget) {
        if (value instanceof Map<?, ?> object && key instanceof String name) {
            budget.scan(name);
            return object.containsKey(name);
        }
        if (value instanceof List<?> array && key instanceof Number position) {
            return position.doubleValue() >= 0 && position.doubleValue() < array.size();
        }
        if (Values.isNull(value)) {
            return false;
        }
        throw Values.wrong(value, "cannot have a " + Values.type(key) + " as a key");
    }

    private static List<Object> flatten(Object value, double levels, Budget budget) {
        if (levels < 0) {
            throw new RaisedException("flatten depth must not be negative");
        }
        budget.array(0);
        List<Object> flat = new ArrayList<>();
        flattenInto(flat, value, levels, budget);
        return flat;
    }

    private static void flattenInto(List<Object> flat, Object value, double levels, Budget budget) {
        budget.enter();
        for (Object child : Values.children(value)) {
            if (child instanceof List && levels != 0) {
                flattenInto(flat, child, levels - 1, budget);
            } else {
                budget.elements(1);
                flat.add(child);
            }
        }
        budget.leave();
    }

    /** Positions in a string count code points, as its slices do. */
    private static Object indices(Object whole, Object part, Budget budget) {
        if (whole instanceof String text && part instanceof String wanted) {
            budget.array(0);
            List<Object> found = new ArrayList<>();
            int counted = 0;
            long position = 0;
            int at = wanted.isEmpty() ? -1 : Texts.indexOf(text, wanted, 0, budget);
            while (at >= 0) {
                position += text.codePointCount(counted, at);
                counted = at;
                budget.elements(1);
                found.add(position);
                at = Texts.indexOf(text, wanted, at + wanted.length(), budget);
            }
            return found;
        }
        return Indexing.get(whole, whole instanceof List && !(part instanceof List) ? List.of(part) : part, budget);
    }

    private static boolean contains(Object whole, Object part, Budget budget) {
        budget.enter();
        boolean contains = true;
        if (whole instanceof Map && part instanceof Map) {
            for (Map.Entry<String, Object> member : Values.object(part).entrySet()) {
                if (!has(whole, member.getKey(), budget)
                        || !contains(Values.member(whole, member.getKey()), member.getValue(), budget)) {
                    contains = false;
                    break;
                }
            }
        } else if (whole instanceof List && part instanceof List<?> wanted) {
            for (int i = 0; contains && i < wanted.size(); i++) {
                contains = anyContains(Values.array(whole), Values.array(part).get(i), budget);
            }
        } else if (whole instanceof String text && part instanceof String wanted) {
            contains = Texts.indexOf(text, wanted, 0, budget) >= 0;
        } else {
            contains = Values.compare(whole, part, budget) == 0;
        }
        budget.leave();
        return contains;
    }

    private static boolean anyContains(List<Object> elements, Object part, Budget budget) {
        for (Object element : elements) {
            if (contains(element, part, budget)) {
                return true;
            }
        }
        return false;
    }

    private static void sorting(Functions functions, String signature, BiFunction<List<Keyed>, Budget, Object> result) {
        functions.add(
                signature,
                arguments -> new Filter((in, path, scope, out) -> {
                    List<Keyed> keyed = new ArrayList<>();
                    for (Object element : Values.array(in)) {
                        keyed.add(new Keyed(arguments.get(0).collect(element, scope), element));
                    }
                    keyed.sort((left, right) -> Values.compare(left.key, right.key, scope.budget));
                    out.emit(result.apply(keyed, scope.budget), null);
                }));
    }

    private static List<Object> elements(List<Keyed> keyed, Budget budget) {
        budget.array(keyed.size());
        return keyed.stream().map(Keyed::element).toList();
    }

    private static List<Object> groups(List<Keyed> sorted, Budget budget) {
        budget.array(sorted.size());
        List<Object> groups = new ArrayList<>();
        int first = 0;
        for (int i = 1; i <= sorted.size(); i++) {
            if (i == sorted.size() || Values.compare(sorted.get(first).key, sorted.get(i).key, budget) != 0) {
                groups.add(elements(sorted.subList(first, i), budget));
                first = i;
            }
        }
        return groups;
    }
}
