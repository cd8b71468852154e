package io.millrace.query;

import java.util.function.Consumer;

/** Ends a filter early. Whoever created the instance catches it, and lets all others pass. */
final class BreakException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private BreakException() {
        super(null, null, false, false);
    }

    /** Runs the action until it ends or throws the exception that it was given. */
    static void catching(Consumer<BreakException> action) {
        BreakException own = new BreakException();
        try {
            action.accept(own);
        } catch (BreakException e) {
            if (!own.equals(e)) {
                throw e;
            }
        }
    }
}
