package io.millrace.access.policy;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;

/**
 * Where in a document something stands. Refusals begin with it.
 *
 * @param name such as {@code Statement 2, Action}
 */
record Place(String name) {

    private static final int SHOWN = 120;

    /** An element of what stands here. */
    Place element(String element) {
        return new Place(name + ", " + element);
    }

    /** A refusal of what stands here: what is wrong with it and what to write. */
    MillraceException refuse(String problem) {
        return new MillraceException(ErrorCode.INVALID_ARGUMENT, name + ": " + problem);
    }

    /** A value as refusals show it: on one line, and not longer than people read. */
    static String quote(String value) {
        String line = value.replaceAll("\\p{Cntrl}", " ");
        return "'" + (line.length() > SHOWN ? line.substring(0, SHOWN) + "…" : line) + "'";
    }
}
