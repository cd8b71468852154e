package io.millrace.query;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A compiled part of a query: it takes a value, and gives any number of values. Immutable. */
record Filter(Body body) {

    static final Filter IDENTITY = new Filter((in, path, scope, out) -> out.emit(in, path));

    /** Takes results, one at a time. */
    interface Output {
        /** @param path where the value is in the input of {@code path(f)}; null: nobody asks, or it is a new value */
        void emit(Object value, @Nullable Path path);
    }

    /** What a filter does. */
    interface Body {
        void run(Object in, @Nullable Path path, Scope scope, Output out);
    }

    static Filter constant(Object value) {
        return new Filter((in, path, scope, out) -> out.emit(value, null));
    }

    void run(Object in, @Nullable Path path, Scope scope, Output out) {
        scope.budget.enter();
        body.run(in, path, scope, out);
        scope.budget.leave();
    }

    /** All results. */
    List<Object> collect(Object in, Scope scope) {
        scope.budget.array(0);
        List<Object> values = new ArrayList<>();
        run(in, null, scope, (value, path) -> {
            scope.budget.elements(1);
            values.add(value);
        });
        return values;
    }

    /** The first results, at least one if there is any; the others are not computed. */
    void limit(double count, Object in, @Nullable Path path, Scope scope, Output out) {
        int depth = scope.budget.depth();
        long[] emitted = {0};
        BreakException.catching(stop -> run(in, path, scope, (value, at) -> {
            out.emit(value, at);
            if (++emitted[0] >= count) {
                throw stop;
            }
        }));
        scope.budget.returnTo(depth);
    }
}
