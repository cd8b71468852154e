package io.millrace.query;

import org.jspecify.annotations.Nullable;

/** The variables, functions and labels that a part of a query sees. Immutable. */
final class Scope {

    final Run run;
    final Budget budget;

    private final @Nullable Scope outer;
    private final String name;
    private final Object value;

    /** The outermost one. */
    Scope(Run run) {
        this(run, null, "", Values.NULL);
    }

    private Scope(Run run, @Nullable Scope outer, String name, Object value) {
        this.run = run;
        this.budget = run.budget;
        this.outer = outer;
        this.name = name;
        this.value = value;
    }

    /** @param name {@code $name} of a variable, {@code name/arity} of a function, or {@code *name} of a label */
    Scope with(String name, Object value) {
        return new Scope(run, this, name, value);
    }

    /** The innermost scope that defines the name; the parser has made sure that there is one. */
    Scope find(String wanted) {
        for (Scope scope = this; scope != null; scope = scope.outer) {
            if (scope.name.equals(wanted)) {
                return scope;
            }
        }
        throw new IllegalStateException(wanted + " is not defined");
    }

    /** What this scope adds to the outer one. */
    Object value() {
        return value;
    }
}
