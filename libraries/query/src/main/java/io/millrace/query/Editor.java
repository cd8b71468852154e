package io.millrace.query;

import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Makes a changed copy of a value. Each array and object is copied once, however many of its parts change. One thread. */
final class Editor {

    private final Budget budget;

    /** The copies that nobody else has seen, which may be changed in place. */
    private Set<Object> own = identitySet();

    private Object root;

    Editor(Object root, Budget budget) {
        this.root = root;
        this.budget = budget;
    }

    private static Set<Object> identitySet() {
        return Collections.newSetFromMap(new IdentityHashMap<>());
    }

    /** The changed value; the editor is not used afterwards. */
    Object result() {
        return root;
    }

    Object get(List<Object> keys) {
        Object value = Indexing.getPath(root, keys, budget);
        // A slice is a new array, but its elements are not.
        if (own.contains(value) || keys.stream().anyMatch(Map.class::isInstance)) {
            own = identitySet();
        }
        return value;
    }

    void set(List<Object> keys, Object value) {
        root = change(root, keys, 0, value);
    }

    /** From the last to the first, so that no position shifts before it is used. */
    void delete(List<Object> paths) {
        List<Object> sorted = Values.copy(paths, budget);
        sorted.replaceAll(path -> absolute(Values.array(path)));
        sorted.sort((left, right) -> Values.compare(right, left, budget));
        for (int i = 0; i < sorted.size(); i++) {
            List<Object> keys = Values.array(sorted.get(i));
            if (keys.isEmpty()) {
                root = Values.NULL;
            } else if (i == 0 || Values.compare(keys, sorted.get(i - 1), budget) != 0) {
                List<Object> parent = keys.subList(0, keys.size() - 1);
                Object container = Indexing.getPath(root, parent, budget);
                if (!Values.isNull(container)) {
                    set(parent, without(container, keys.get(keys.size() - 1)));
                }
            }
        }
    }

    /** The path with no position that counts from the end. */
    private List<Object> absolute(List<Object> keys) {
        List<Object> absolute = Values.copy(keys, budget);
        Object value = root;
        for (int i = 0; i < keys.size(); i++) {
            if (value instanceof List<?> array && keys.get(i) instanceof Number key) {
                long at = Indexing.position(key, array.size());
                absolute.set(i, at < 0 ? array.size() : at);
            }
            value = Indexing.get(value, keys.get(i), budget);
        }
        return absolute;
    }

    private Object without(Object container, Object key) {
        if (container instanceof Map && key instanceof String name) {
            Map<String, Object> object = ownObject(container);
            object.remove(name);
            return object;
        }
        if (container instanceof List && (key instanceof Number || key instanceof Map)) {
            List<Object> array = ownArray(container);
            budget.step(array.size() / Long.SIZE);
            if (key instanceof Map) {
                Indexing.Span span = Indexing.span(key, array.size());
                array.subList(span.from(), span.to()).clear();
            } else if (Values.number(key) >= 0 && Values.number(key) < array.size()) {
                array.remove((int) Values.number(key));
            }
            return array;
        }
        throw Indexing.cannotIndex(container, key);
    }

    private Object change(Object old, List<Object> keys, int level, Object value) {
        if (level == keys.size()) {
            return value;
        }
        budget.enter();
        Object key = keys.get(level);
        Object changed = with(old, key, change(Indexing.get(old, key, budget), keys, level + 1, value));
        budget.leave();
        return changed;
    }

    private Object with(Object container, Object key, Object value) {
        if (key instanceof String name) {
            Map<String, Object> object = ownObject(Values.isNull(container) ? Map.of() : container);
            Values.put(object, name, value, budget);
            return object;
        }
        if (key instanceof List) {
            throw Indexing.cannotIndex(container, key);
        }
        List<Object> array = ownArray(Values.isNull(container) ? List.of() : container);
        if (key instanceof Number number) {
            long at = Indexing.position(number, array.size());
            if (at < 0) {
                throw new RaisedException("Out of bounds negative array index");
            }
            budget.elements(Math.max(1, at + 1 - array.size()));
            while (array.size() <= at) {
                array.add(Values.NULL);
            }
            array.set((int) at, value);
        } else {
            Indexing.Span span = Indexing.span(key, array.size());
            List<Object> elements = Values.array(value);
            budget.elements(elements.size());
            budget.step(array.size() / Long.SIZE);
            array.subList(span.from(), span.to()).clear();
            array.addAll(span.from(), elements);
        }
        return array;
    }

    private Map<String, Object> ownObject(Object value) {
        Map<String, Object> object =
                own.contains(value) ? Values.object(value) : Values.copy(Values.object(value), budget);
        own.add(object);
        return object;
    }

    private List<Object> ownArray(Object value) {
        List<Object> array = own.contains(value) ? Values.array(value) : Values.copy(Values.array(value), budget);
        own.add(array);
        return array;
    }
}
