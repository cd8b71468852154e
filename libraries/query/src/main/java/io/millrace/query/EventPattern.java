package io.millrace.query;

import io.millrace.common.text.TextEncoding;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A filter in the pattern language of Amazon EventBridge. Matching runs within the same limits as a {@link Query}.
 * Immutable and thread-safe.
 */
public final class EventPattern {

    private static final String OR = "$or";
    private static final int MAX_PATH_LENGTH = 64;

    /** A condition on an object, or on a value that is absent (null). */
    private interface Node {
        boolean matches(@Nullable Object value, Budget budget);
    }

    private final Node root;
    private final Set<String> fields = new TreeSet<>();
    private final Set<String> nestedFields = new TreeSet<>();

    private EventPattern(Object pattern) {
        root = object(pattern, "the pattern", true);
    }

    /**
     * Compiles a pattern.
     *
     * @throws IllegalArgumentException with a message that says what is wrong
     */
    public static EventPattern parse(String text) {
        try {
            return new EventPattern(new JsonReader(text, new Budget(text.length())).whole());
        } catch (RaisedException e) {
            throw new IllegalArgumentException("it is not JSON: " + e.value(), e);
        } catch (QueryException e) {
            throw new IllegalArgumentException("it " + e.getMessage(), e);
        }
    }

    /** Returns the top-level names of the pattern as they are written, with any dots. */
    public Set<String> fields() {
        return Collections.unmodifiableSet(fields);
    }

    /**
     * Returns whether an event matches at least one pattern.
     *
     * @param event strings, numbers and maps of them, by their names
     * @param payloadField the field whose text is read as JSON for patterns that look inside it. If the text is not a
     *     JSON object, such patterns do not match.
     * @throws QueryException if the event is too large or too deeply nested to decide
     */
    public static boolean anyMatches(List<EventPattern> patterns, Map<String, Object> event, String payloadField) {
        String payload = String.valueOf(event.get(payloadField));
        Budget budget = new Budget(payload.length());
        Map<String, Object> parsed = null;
        for (EventPattern pattern : patterns) {
            if (!pattern.nestedFields.contains(payloadField)) {
                if (pattern.root.matches(event, budget)) {
                    return true;
                }
                continue;
            }
            if (parsed == null) {
                parsed = new HashMap<>(event);
                parsed.put(payloadField, objectOrText(payload, budget));
            }
            if (parsed.get(payloadField) instanceof Map && pattern.root.matches(parsed, budget)) {
                return true;
            }
        }
        return false;
    }

    private static Object objectOrText(String payload, Budget budget) {
        try {
            return new JsonReader(TextEncoding.withoutMark(payload), budget).whole();
        } catch (RaisedException notJson) {
            budget.returnTo(0);
            return payload;
        }
    }

    private Node object(Object pattern, String name, boolean top) {
        if (!(pattern instanceof Map<?, ?> members) || members.isEmpty()) {
            throw new IllegalArgumentException(name + " must be an object with at least one field");
        }
        List<Node> all = new ArrayList<>();
        members.forEach((key, value) -> all.add(member(String.valueOf(key), value, top)));
        return (value, budget) -> all.stream().allMatch(node -> node.matches(value, budget));
    }

    private Node member(String name, Object pattern, boolean top) {
        if (name.equals(OR)) {
            if (!(pattern instanceof List<?> choices) || choices.size() < 2) {
                throw new IllegalArgumentException(OR + " must be an array of at least two patterns");
            }
            List<Node> any = choices.stream()
                    .map(choice -> object(choice, "each element of " + OR, top))
                    .toList();
            return (value, budget) -> any.stream().anyMatch(node -> node.matches(value, budget));
        }
        String[] path = name.split("\\.", -1);
        if (path.length > MAX_PATH_LENGTH) {
            throw new IllegalArgumentException("a name has more than " + MAX_PATH_LENGTH + " parts between dots");
        }
        if (top) {
            fields.add(name);
            if (pattern instanceof Map || path.length > 1) {
                nestedFields.add(path[0]);
            }
        }
        Node node = pattern instanceof Map ? object(pattern, "'" + name + "'", false) : leaf(name, pattern);
        for (int i = path.length - 1; i >= 0; i--) {
            node = field(path[i], node, i < path.length - 1 || pattern instanceof Map);
        }
        return node;
    }

    private static Node field(String name, Node inner, boolean looksInside) {
        return (value, budget) -> {
            Object member = null;
            if (value instanceof Map<?, ?> members) {
                member = looksInside ? withDottedMembers(members, name, budget) : members.get(name);
            }
            return anyElement(member, inner, budget);
        };
    }

    /** As in EventBridge, {@code {"a.b": 1}} means the same as {@code {"a": {"b": 1}}} in events as well as patterns. */
    private static @Nullable Object withDottedMembers(Map<?, ?> members, String name, Budget budget) {
        budget.step(members.size() / 16);
        String prefix = name + ".";
        Map<Object, @Nullable Object> dotted = new HashMap<>();
        members.forEach((key, value) -> {
            if (key instanceof String text && text.startsWith(prefix)) {
                dotted.put(text.substring(prefix.length()), value);
            }
        });
        Object member = members.get(name);
        if (dotted.isEmpty()) {
            return member;
        }
        budget.step(dotted.size());
        if (member instanceof Map<?, ?> nested) {
            budget.step(nested.size());
            nested.forEach((key, value) ->
                    dotted.put(key, dotted.containsKey(key) ? Arrays.asList(dotted.get(key), value) : value));
        }
        return member instanceof List<?> elements && !elements.isEmpty() ? List.of(elements, dotted) : dotted;
    }

    /** An array matches if one of its elements does, and an empty array counts as absent. */
    private static boolean anyElement(@Nullable Object value, Node node, Budget budget) {
        budget.step(1);
        if (!(value instanceof List<?> elements)) {
            return node.matches(value, budget);
        }
        return elements.isEmpty()
                ? node.matches(null, budget)
                : elements.stream().anyMatch(element -> anyElement(element, node, budget));
    }

    private static Node leaf(String name, Object pattern) {
        if (!(pattern instanceof List<?> choices) || choices.isEmpty()) {
            throw new IllegalArgumentException("'" + name + "' must be an object or a non-empty array, such as \""
                    + name + "\": [" + (pattern instanceof List ? "1" : Values.excerpt(pattern)) + "]");
        }
        List<ValueMatcher> any = choices.stream().map(ValueMatcher::of).toList();
        return (value, budget) -> {
            budget.step(any.size());
            Object scalar = value instanceof Map ? null : value;
            return any.stream().anyMatch(matcher -> matcher.matches(scalar, budget));
        };
    }
}
