package io.millrace.query;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The filters that decide what runs next: pipes, conditions, loops, errors and calls. */
final class Control {

    /** Raising and catching an error takes about as long as this many steps. */
    private static final int STEPS_PER_ERROR = 100;

    /** A function of the query language, with the signatures of its parameters, such as {@code f/0}. */
    record Definition(List<String> parameters, Filter body) {}

    /** A filter that was given to a function, with the scope of the caller. */
    private record Argument(Filter filter, Scope scope) {}

    private Control() {}

    static Filter pipe(Filter left, Filter right) {
        return new Filter(
                (in, path, scope, out) -> left.run(in, path, scope, (value, at) -> right.run(value, at, scope, out)));
    }

    static Filter comma(List<Filter> filters) {
        return new Filter((in, path, scope, out) -> {
            for (Filter filter : filters) {
                filter.run(in, path, scope, out);
            }
        });
    }

    static Filter condition(Filter test, Filter then, Filter otherwise) {
        return new Filter((in, path, scope, out) -> test.run(
                in, null, scope, (value, at) -> (Values.isTrue(value) ? then : otherwise).run(in, path, scope, out)));
    }

    static Filter and(Filter left, Filter right) {
        return condition(left, truth(right), Filter.constant(false));
    }

    static Filter or(Filter left, Filter right) {
        return condition(left, Filter.constant(true), truth(right));
    }

    private static Filter truth(Filter filter) {
        return condition(filter, Filter.constant(true), Filter.constant(false));
    }

    /** {@code left // right} */
    static Filter alternative(Filter left, Filter right) {
        return new Filter((in, path, scope, out) -> {
            boolean[] found = {false};
            left.run(in, path, scope, (value, at) -> {
                if (Values.isTrue(value)) {
                    found[0] = true;
                    out.emit(value, at);
                }
            });
            if (!found[0]) {
                right.run(in, path, scope, out);
            }
        });
    }

    /** @param handler null: an error gives no result */
    static Filter attempt(Filter body, @Nullable Filter handler) {
        return new Filter((in, path, scope, out) -> {
            int depth = scope.budget.depth();
            // Whoever takes the results runs inside this call, but its errors are not those of the body.
            boolean[] emitting = {false};
            try {
                body.run(in, path, scope, (value, at) -> {
                    emitting[0] = true;
                    out.emit(value, at);
                    emitting[0] = false;
                });
            } catch (RaisedException e) {
                if (emitting[0]) {
                    throw e;
                }
                caught(depth, scope.budget);
                if (handler != null) {
                    scope.budget.text(e.value() instanceof String message ? message.length() : 0);
                    handler.run(e.value(), null, scope, out);
                }
            }
        });
    }

    /** After an error was caught at that depth. */
    static void caught(int depth, Budget budget) {
        budget.returnTo(depth);
        budget.step(STEPS_PER_ERROR);
    }

    static Filter label(String name, Filter body) {
        return new Filter((in, path, scope, out) -> {
            int depth = scope.budget.depth();
            BreakException.catching(stop -> body.run(in, path, scope.with(name, stop), out));
            scope.budget.returnTo(depth);
        });
    }

    static Filter breakTo(String name) {
        return new Filter((in, path, scope, out) -> {
            throw (BreakException) scope.find(name).value();
        });
    }

    static Filter variable(String name) {
        return new Filter((in, path, scope, out) -> out.emit(scope.find(name).value(), null));
    }

    static Filter bind(Filter source, Binding binding, Filter body) {
        return new Filter((in, path, scope, out) -> source.run(
                in, null, scope, (value, at) -> binding.bind(value, scope, inner -> body.run(in, path, inner, out))));
    }

    /** @param extract of {@code foreach}; null: it is {@code reduce}, which gives the last state */
    static Filter fold(Filter source, Binding binding, Filter initial, Filter update, @Nullable Filter extract) {
        return new Filter((in, path, scope, out) -> initial.run(in, path, scope, (first, firstPath) -> {
            State state = new State(first, firstPath);
            source.run(
                    in,
                    null,
                    scope,
                    (item, itemPath) -> binding.bind(item, scope, inner -> {
                        Object before = state.value;
                        state.value = Values.NULL;
                        update.run(before, state.path, inner, (after, afterPath) -> {
                            state.value = after;
                            state.path = afterPath;
                            if (extract != null) {
                                extract.run(after, afterPath, inner, out);
                            }
                        });
                    }));
            if (extract == null) {
                out.emit(state.value, state.path);
            }
        }));
    }

    private static final class State {
        Object value;

        @Nullable Path path;

        State(Object value, @Nullable Path path) {
            this.value = value;
            this.path = path;
        }
    }

    static Filter define(String signature, Definition definition, Filter rest) {
        return new Filter((in, path, scope, out) -> rest.run(in, path, scope.with(signature, definition), out));
    }

    /** Of a function that the query defines, or of a parameter. */
    static Filter call(String signature, List<Filter> arguments) {
        return new Filter((in, path, scope, out) -> {
            Scope home = scope.find(signature);
            if (home.value() instanceof Argument argument) {
                argument.filter.run(in, path, argument.scope, out);
            } else {
                invoke((Definition) home.value(), home, arguments, in, path, scope, out);
            }
        });
    }

    /** Of a built-in function that is written in the query language. */
    static Filter call(Definition definition, List<Filter> arguments) {
        return new Filter(
                (in, path, scope, out) -> invoke(definition, new Scope(scope.run), arguments, in, path, scope, out));
    }

    private static void invoke(
            Definition definition,
            Scope home,
            List<Filter> arguments,
            Object in,
            @Nullable Path path,
            Scope caller,
            Filter.Output out) {
        caller.budget.step(arguments.size());
        Scope inner = home;
        for (int i = 0; i < arguments.size(); i++) {
            inner = inner.with(definition.parameters.get(i), new Argument(arguments.get(i), caller));
        }
        definition.body.run(in, path, inner, out);
    }
}
