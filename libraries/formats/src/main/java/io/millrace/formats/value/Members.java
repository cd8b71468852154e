package io.millrace.formats.value;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.millrace.common.schema.Column;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/** Matches the members of JSON objects to columns. Thread-safe. */
public final class Members {

    private final List<String> columns;
    private final Map<String, Integer> byName = new HashMap<>();
    private final Map<String, Integer> byKey = new HashMap<>();

    /** @param takesMember false for the position of a column that holds metadata */
    public Members(List<String> columns, IntPredicate takesMember) {
        this.columns = columns;
        for (int i = 0; i < columns.size(); i++) {
            if (takesMember.test(i)) {
                byName.put(columns.get(i), i);
                byKey.put(Column.key(columns.get(i)), i);
            }
        }
    }

    /** Returns a value or a missing node for each column. A member with a column's exact name precedes a similar one. */
    public JsonNode[] of(JsonNode object) {
        JsonNode[] members = new JsonNode[columns.size()];
        Arrays.fill(members, MissingNode.getInstance());
        for (Map.Entry<String, JsonNode> member : object.properties()) {
            Integer column = byName.get(member.getKey());
            if (column != null) {
                members[column] = member.getValue();
                continue;
            }
            Integer alike = byKey.get(Column.key(member.getKey()));
            if (alike != null && !object.has(columns.get(alike))) {
                members[alike] = member.getValue();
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
        if (json.nextToken() != JsonToken.START_OBJECT) {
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
