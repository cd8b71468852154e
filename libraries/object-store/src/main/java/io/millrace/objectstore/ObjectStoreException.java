package io.millrace.objectstore;

import org.jspecify.annotations.Nullable;

/** An operation of an {@link ObjectStore} failed. The message tells the user what happened and what to do. */
public final class ObjectStoreException extends RuntimeException {

    private static final long serialVersionUID = 1;

    private final Problem problem;

    public ObjectStoreException(String message) {
        this(message, null);
    }

    public ObjectStoreException(String message, @Nullable Throwable cause) {
        this(Problem.OTHER, message, cause);
    }

    public ObjectStoreException(Problem problem, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.problem = problem;
    }

    ObjectStoreException(Problem problem, String description, Remedies remedies, @Nullable Throwable cause) {
        super(remedies.of(problem).isEmpty() ? description : description + "; " + remedies.of(problem), cause);
        this.problem = problem;
    }

    public Problem problem() {
        return problem;
    }
}
