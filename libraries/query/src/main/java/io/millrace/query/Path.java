package io.millrace.query;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The keys that lead to a value, from the last to the first. Immutable.
 *
 * @param parent null: this is the root, which has no key
 */
record Path(@Nullable Path parent, Object key) {

    static final Path ROOT = new Path(null, Values.NULL);

    /** One key further; null if the path is. */
    static @Nullable Path append(@Nullable Path path, Object key, Budget budget) {
        if (path == null) {
            return null;
        }
        budget.elements(2);
        return new Path(path, key);
    }

    /** The keys of each result of a filter. */
    static void each(Filter filter, Object in, Scope scope, Consumer<List<Object>> action) {
        filter.run(in, ROOT, scope, (value, path) -> {
            if (path == null) {
                throw new RaisedException("Invalid path expression with result " + Values.excerpt(value));
            }
            scope.budget.array(0);
            List<Object> keys = new ArrayList<>();
            for (Path at = path; at.parent != null; at = at.parent) {
                scope.budget.elements(1);
                keys.add(at.key);
            }
            Collections.reverse(keys);
            action.accept(keys);
        });
    }
}
