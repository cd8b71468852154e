package io.millrace.access.policy;

import java.util.stream.Stream;

/** What a policy compares a value of a request with. */
@FunctionalInterface
interface ValueTest {

    boolean matches(String value, AccessRequest request);

    /** Whether the answer may differ between two requests of a principal with the same value. */
    default boolean readsContext() {
        return false;
    }

    /** Condition keys that its variables name, in lower case. */
    default Stream<String> variables() {
        return Stream.empty();
    }
}
