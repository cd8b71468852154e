package io.millrace.query;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Built-in functions that generate values, follow paths or raise errors. */
final class CoreFunctions {

    private CoreFunctions() {}

    static void addTo(Functions functions) {
        functions.add("empty/0", arguments -> new Filter((in, path, scope, out) -> {}));
        functions.add(
                "error/0",
                arguments -> new Filter((in, path, scope, out) -> {
                    // In jq 1.6 an error without a value is the same as no result.
                    if (!Values.isNull(in)) {
                        throw new RaisedException(in);
                    }
                }));
        functions.simple("type/0", (in, arguments, run) -> Values.type(in));
        functions.add("range/3", CoreFunctions::range);
        functions.add("recurse/1", arguments -> recurse(arguments.get(0)));
        functions.add("limit/2", arguments -> limit(arguments.get(0), arguments.get(1)));
        functions.add(
                "path/1",
                arguments -> new Filter((in, path, scope, out) ->
                        Path.each(arguments.get(0), in, scope, keys -> out.emit(keys, null))));
        functions.add("getpath/1", arguments -> getPath(arguments.get(0)));
        functions.simple("setpath/2", (in, arguments, run) -> {
            Editor editor = new Editor(in, run.budget);
            editor.set(Values.array(arguments[0]), arguments[1]);
            return editor.result();
        });
        functions.simple("delpaths/1", (in, arguments, run) -> {
            Editor editor = new Editor(in, run.budget);
            editor.delete(Values.array(arguments[0]));
            return editor.result();
        });
    }

    private static Filter range(List<Filter> arguments) {
        return new Filter((in, path, scope, out) -> Expressions.combinations(arguments, in, scope, values -> {
            double end = Values.number(values[1]);
            double step = Values.number(values[2]);
            for (double at = Values.number(values[0]); (step > 0 && at < end) || (step < 0 && at > end); at += step) {
                scope.budget.step(1);
                out.emit(Numbers.of(at), null);
            }
        }));
    }

    private static Filter limit(Filter count, Filter source) {
        return new Filter((in, path, scope, out) -> count.run(in, null, scope, (value, at) -> {
            double most = Values.number(value);
            source.limit(most < 0 ? Double.POSITIVE_INFINITY : most, in, path, scope, out);
        }));
    }

    private record Visit(Object value, @Nullable Path path) {}

    /** With a stack of its own, so that a loop takes no depth. */
    private static Filter recurse(Filter next) {
        return new Filter((in, path, scope, out) -> {
            List<Visit> pending = new ArrayList<>(List.of(new Visit(in, path)));
            while (!pending.isEmpty()) {
                Visit visit = pending.remove(pending.size() - 1);
                out.emit(visit.value, visit.path);
                int earlier = pending.size();
                next.run(visit.value, visit.path, scope, (value, at) -> {
                    scope.budget.elements(2);
                    pending.add(new Visit(value, at));
                });
                Collections.reverse(pending.subList(earlier, pending.size()));
            }
        });
    }

    private static Filter getPath(Filter paths) {
        return new Filter((in, path, scope, out) -> paths.run(in, null, scope, (keys, unused) -> {
            Object value = Indexing.getPath(in, Values.array(keys), scope.budget);
            Path at = path;
            for (Object key : Values.array(keys)) {
                at = Path.append(at, key, scope.budget);
            }
            out.emit(value, at);
        }));
    }
}
