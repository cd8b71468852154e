package io.millrace.query;

import java.util.List;
import java.util.function.Consumer;

/** What stands behind {@code as}: a variable, or an array or object that is taken apart. Immutable. */
interface Binding {

    /** Calls the action with the variables, once for each way in which they can be bound. */
    void bind(Object value, Scope scope, Consumer<Scope> action);

    /** A part of an array or object, and what it is bound to. */
    record Part(Filter key, Binding binding) {}

    static Binding variable(String name) {
        return (value, scope, action) -> action.accept(scope.with(name, value));
    }

    static Binding parts(List<Part> parts) {
        return (value, scope, action) -> bindFrom(0, parts, value, scope, action);
    }

    private static void bindFrom(int index, List<Part> parts, Object value, Scope scope, Consumer<Scope> action) {
        scope.budget.enter();
        if (index == parts.size()) {
            action.accept(scope);
        } else {
            Part part = parts.get(index);
            part.key.run(
                    value,
                    null,
                    scope,
                    (key, path) -> part.binding.bind(
                            Indexing.get(value, key, scope.budget),
                            scope,
                            inner -> bindFrom(index + 1, parts, value, inner, action)));
        }
        scope.budget.leave();
    }

    /** {@code a ?// b}: the next one is tried after an error. Variables that one does not have are null. */
    static Binding alternatives(List<Binding> alternatives, List<String> variables) {
        return (value, scope, action) -> {
            Scope all = scope;
            scope.budget.step(variables.size());
            for (String variable : variables) {
                all = all.with(variable, Values.NULL);
            }
            int depth = scope.budget.depth();
            for (Binding alternative : alternatives.subList(0, alternatives.size() - 1)) {
                try {
                    alternative.bind(value, all, action);
                    return;
                } catch (RaisedException e) {
                    Control.caught(depth, scope.budget);
                }
            }
            alternatives.get(alternatives.size() - 1).bind(value, all, action);
        };
    }
}
