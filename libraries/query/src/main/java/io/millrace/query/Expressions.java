package io.millrace.query;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** The filters that read, build and change values. */
final class Expressions {

    private Expressions() {}

    /**
     * Calls the action with each combination of the filters' results; the last filter changes fastest, and the array is used again. Each filter ends
     * before the next begins, so that an object with many members is no deeper than one with few.
     */
    static void combinations(List<Filter> filters, Object in, Scope scope, Consumer<Object[]> action) {
        List<List<Object>> choices = new ArrayList<>(filters.size());
        for (Filter filter : filters) {
            List<Object> results = new ArrayList<>(1);
            filter.run(in, null, scope, (value, path) -> {
                scope.budget.elements(results.isEmpty() ? 0 : 1);
                results.add(value);
            });
            if (results.isEmpty()) {
                return;
            }
            choices.add(results);
        }
        product(choices, scope.budget, action);
    }

    /** The same for lists of values, none of which is empty. */
    static void product(List<List<Object>> choices, Budget budget, Consumer<Object[]> action) {
        Object[] values = new Object[choices.size()];
        for (long combination = 0; ; combination++) {
            long rest = combination;
            for (int i = values.length - 1; i >= 0; i--) {
                values[i] = choices.get(i).get((int) (rest % choices.get(i).size()));
                rest /= choices.get(i).size();
            }
            if (rest > 0) {
                return;
            }
            budget.step(values.length);
            action.accept(values);
        }
    }

    /** @param optional with {@code ?}: a value that has no such part gives no result */
    static Filter index(Filter target, Filter key, boolean optional) {
        return new Filter((in, path, scope, out) -> key.run(
                in,
                null,
                scope,
                (name, unused) -> target.run(in, path, scope, (value, at) -> {
                    Object part;
                    try {
                        part = Indexing.get(value, name, scope.budget);
                    } catch (RaisedException e) {
                        if (!optional) {
                            throw e;
                        }
                        Control.caught(scope.budget.depth(), scope.budget);
                        return;
                    }
                    out.emit(part, Path.append(at, name, scope.budget));
                })));
    }

    /** {@code .[]} */
    static Filter iterate(Filter target, boolean optional) {
        return new Filter((in, path, scope, out) -> target.run(in, path, scope, (value, at) -> {
            if (value instanceof Map) {
                for (Map.Entry<String, Object> member : Values.object(value).entrySet()) {
                    scope.budget.step(1);
                    out.emit(member.getValue(), Path.append(at, member.getKey(), scope.budget));
                }
            } else if (value instanceof List || !optional) {
                long position = 0;
                for (Object element : Values.children(value)) {
                    scope.budget.step(1);
                    out.emit(element, Path.append(at, position++, scope.budget));
                }
            }
        }));
    }

    static Filter array(Filter elements) {
        return new Filter((in, path, scope, out) -> out.emit(elements.collect(in, scope), null));
    }

    /** @param members a name, its value, the next name, and so on */
    static Filter object(List<Filter> members) {
        return new Filter((in, path, scope, out) -> combinations(members, in, scope, values -> {
            scope.budget.object(0);
            Map<String, Object> object = new LinkedHashMap<>();
            for (int i = 0; i < values.length; i += 2) {
                if (!(values[i] instanceof String name)) {
                    throw Values.wrong(values[i], "cannot be the key of an object");
                }
                Values.put(object, name, values[i + 1], scope.budget);
            }
            out.emit(object, null);
        }));
    }

    /** A string with {@code \(...)} in it; all parts give strings, and the first changes fastest. */
    static Filter interpolation(List<Filter> parts) {
        List<Filter> reversed = new ArrayList<>(parts);
        Collections.reverse(reversed);
        return new Filter((in, path, scope, out) -> combinations(reversed, in, scope, values -> {
            List<String> texts = new ArrayList<>();
            for (int i = values.length - 1; i >= 0; i--) {
                texts.add(Values.string(values[i]));
            }
            out.emit(Texts.join(texts, "", scope.budget), null);
        }));
    }

    static Filter binary(String symbol, Filter left, Filter right) {
        Operators.Operator operator = Operators.of(symbol);
        return new Filter((in, path, scope, out) -> right.run(
                in,
                null,
                scope,
                (second, secondPath) -> left.run(
                        in,
                        null,
                        scope,
                        (first, firstPath) -> out.emit(operator.apply(first, second, scope.budget), null))));
    }

    static Filter negate(Filter operand) {
        return new Filter((in, path, scope, out) -> operand.run(in, null, scope, (value, at) -> {
            if (!(value instanceof Number number)) {
                throw Values.wrong(value, "cannot be negated");
            }
            out.emit(Numbers.calculate(0L, number, (a, b) -> a - b, (a, b) -> a - b), null);
        }));
    }

    /** {@code target |= update}: the first result of the update counts, and none deletes. */
    static Filter update(Filter target, Filter update) {
        return new Filter((in, path, scope, out) -> {
            Editor editor = new Editor(in, scope.budget);
            List<Object> deleted = new ArrayList<>();
            Path.each(target, in, scope, keys -> {
                List<Object> result = new ArrayList<>(1);
                update.limit(1, editor.get(keys), null, scope, (value, at) -> result.add(value));
                if (result.isEmpty()) {
                    deleted.add(keys);
                } else {
                    editor.set(keys, result.get(0));
                }
            });
            editor.delete(deleted);
            out.emit(editor.result(), null);
        });
    }

    /** @param symbol what stands before the {@code =}: nothing, or an operator */
    static Filter assign(String symbol, Filter target, Filter source) {
        Operators.Operator operator = symbol.isEmpty() ? (old, value, budget) -> value : Operators.of(symbol);
        return new Filter((in, path, scope, out) -> source.run(in, null, scope, (value, at) -> {
            Editor editor = new Editor(in, scope.budget);
            Path.each(
                    target, in, scope, keys -> editor.set(keys, operator.apply(editor.get(keys), value, scope.budget)));
            out.emit(editor.result(), null);
        }));
    }
}
