package io.millrace.formats.value;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.schema.Column;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/** Matches the members of JSON objects to columns. Thread-safe. */
public final class Members {

    /** The name of a column that gets the members without one of their own, as an object. */
    public static final String OTHERS = "_additional_properties";

    private final List<String> columns;
    private final Map<String, Integer> byName = new HashMap<>();
    private final Map<String, Integer> byKey = new HashMap<>();
    private final @Nullable Integer others;

    /** @param takesMember false for the position of a column that holds metadata */
    public Members(List<String> columns, IntPredicate takesMember) {
        this.columns = columns;
        Set<String> ambiguous = new HashSet<>();
        for (int i = 0; i < columns.size(); i++) {
            if (takesMember.test(i)) {
                byName.put(columns.get(i), i);
                if (byKey.put(Column.key(columns.get(i)), i) != null) {
                    ambiguous.add(Column.key(columns.get(i)));
                }
            }
        }
        byKey.keySet().removeAll(ambiguous);
        others = byName.get(OTHERS);
    }

    /** Returns a value or a missing node for each column. A member with a column's exact name precedes a similar one. */
    public JsonNode[] of(JsonNode object) {
        JsonNode[] members = named(object);
        if (others != null && !isComplete(object)) {
            ObjectNode rest = JsonNodeFactory.instance.objectNode();
            object.forEachEntry((name, value) -> {
                Integer column = column(name, object);
                if (column == null || column.equals(others)) {
                    rest.set(name, value);
                }
            });
            members[others] = rest;
        }
        return members;
    }

    /** Returns whether no column gets one of an object's members. */
    public boolean leavesOut(JsonNode object) {
        return others == null && !isComplete(object);
    }

    /** Returns whether a member of an object has a column of its own. */
    public boolean takes(String name, JsonNode object) {
        return column(name, object) != null;
    }

    private boolean isComplete(JsonNode object) {
        for (Map.Entry<String, JsonNode> member : object.properties()) {
            if (!takes(member.getKey(), object)) {
                return false;
            }
        }
        return true;
    }

    private @Nullable Integer column(String name, JsonNode object) {
        Integer exact = byName.get(name);
        if (exact != null) {
            return exact;
        }
        Integer alike = byKey.get(Column.key(name));
        return alike != null && !object.has(columns.get(alike)) ? alike : null;
    }

    /** Returns the same as {@link #of(JsonNode)}, but does not collect the other members. */
    public JsonNode[] named(JsonNode object) {
        JsonNode[] members = new JsonNode[columns.size()];
        Arrays.fill(members, MissingNode.getInstance());
        for (Map.Entry<String, JsonNode> member : object.properties()) {
            Integer column = column(member.getKey(), object);
            if (column != null) {
                members[column] = member.getValue();
            }
        }
        return members;
    }

    /**
     * Returns the same in one pass over a payload, without reading the members that have no column.
     *
     * @return null unless the payload is one object that cannot be an envelope
     */
    JsonNode @Nullable [] of(JsonParser json) throws IOException, MisfitException {
        if (others != null || json.nextToken() != JsonToken.START_OBJECT) {
            return null;
        }
        JsonNode[] members = new JsonNode[columns.size()];
        Arrays.fill(members, MissingNode.getInstance());
        boolean[] isExact = new boolean[members.length];
        for (String name = json.nextFieldName(); name != null; name = json.nextFieldName()) {
            if (Envelopes.SIGNS.contains(name)) {
                return null;
            }
            Integer exact = byName.get(name);
            Integer column = exact != null ? exact : byKey.get(Column.key(name));
            json.nextToken();
            if (column == null || (exact == null && isExact[column])) {
                json.skipChildren();
            } else {
                isExact[column] = exact != null;
                members[column] = JsonTrees.value(json);
            }
        }
        return json.nextToken() == null ? members : null;
    }
}
