package io.millrace.common.error;

import java.util.Optional;
import java.util.function.Supplier;

/** Handles lookups of resources that may not exist. */
public final class NotFound {

    private NotFound() {}

    /**
     * Runs a lookup. Any failure other than RESOURCE_NOT_FOUND, such as a denial, is thrown.
     *
     * @param <T> the type of the result
     * @param lookup the call
     * @return its result, or empty if the resource does not exist
     */
    public static <T> Optional<T> asEmpty(Supplier<T> lookup) {
        try {
            return Optional.of(lookup.get());
        } catch (MillraceException e) {
            if (e.code() == ErrorCode.RESOURCE_NOT_FOUND) {
                return Optional.empty();
            }
            throw e;
        }
    }
}
