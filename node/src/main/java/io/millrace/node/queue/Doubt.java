package io.millrace.node.queue;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import org.jspecify.annotations.Nullable;

/**
 * Whether an attempt of a write may have taken effect. The rejection of a later attempt does not end that doubt (INV-6). One
 * thread at a time.
 */
final class Doubt {

    private @Nullable MillraceException unknown;

    /** Notes the failure of an attempt, and returns what the caller is told if no further attempt is made. */
    Throwable after(Throwable failure) {
        if (failure instanceof MillraceException known && known.code() == ErrorCode.OUTCOME_UNKNOWN) {
            unknown = known;
            return known;
        }
        return unknown == null
                ? failure
                : new MillraceException(
                        ErrorCode.OUTCOME_UNKNOWN,
                        "The first attempts may have taken effect (" + unknown.getMessage()
                                + "), and the last one failed"
                                + (failure instanceof MillraceException ? ": " + failure.getMessage() : "."),
                        failure);
    }
}
