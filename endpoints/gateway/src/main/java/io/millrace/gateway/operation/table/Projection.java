package io.millrace.gateway.operation.table;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.gateway.operation.backend.Failures;
import io.millrace.gateway.operation.backend.Input;
import io.millrace.proto.api.v1.Attributes;
import java.util.List;

/** The attributes that a read returns of each item. Immutable. */
final class Projection {

    static final String MEMBER = "ProjectionExpression";

    /** Empty for all attributes. */
    private final List<List<String>> paths;

    Projection(Input input) {
        paths = input.has(MEMBER) ? new Expressions(input, MEMBER).paths() : List.of();
        for (int i = 0; i < paths.size(); i++) {
            for (List<String> earlier : paths.subList(0, i)) {
                int shared = Math.min(earlier.size(), paths.get(i).size());
                if (earlier.subList(0, shared).equals(paths.get(i).subList(0, shared))) {
                    throw Failures.validation("Invalid " + MEMBER + ": Two document paths overlap with each other; must"
                            + " remove or rewrite one of these paths; path one: " + earlier + ", path two: "
                            + paths.get(i));
                }
            }
        }
    }

    /** Leaves out the paths that the item does not have. */
    JsonNode of(Attributes item) {
        JsonNode whole = AttributeTrees.tree(item);
        if (paths.isEmpty()) {
            return whole;
        }
        ObjectNode part = JsonNodeFactory.instance.objectNode();
        for (List<String> path : paths) {
            List<String> maps = path.subList(0, path.size() - 1);
            String name = path.get(maps.size());
            JsonNode from = whole;
            for (String map : maps) {
                from = from.path(map).path("M");
            }
            if (from.has(name)) {
                ObjectNode to = part;
                for (String map : maps) {
                    to = to.withObjectProperty(map).withObjectProperty("M");
                }
                to.set(name, from.get(name));
            }
        }
        return part;
    }
}
