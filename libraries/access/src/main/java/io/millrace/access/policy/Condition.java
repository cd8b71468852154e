package io.millrace.access.policy;

import java.util.List;
import java.util.stream.Stream;

/**
 * One key of a Condition element with the values it is compared with. All conditions of a statement must hold.
 *
 * @param key in lower case
 * @param quantifier how many values of the request must pass
 * @param inverted a value passes when no test matches it, instead of when one does
 * @param whenMissing whether it holds in requests without the key
 */
record Condition(String key, Quantifier quantifier, boolean inverted, boolean whenMissing, List<ValueTest> tests) {

    /** For keys of which a request may have several values. */
    enum Quantifier {
        /** The key has one value. */
        ONE,
        /** ForAnyValue: at least one. */
        ANY,
        /** ForAllValues: each. */
        ALL
    }

    /** @param denies whether the statement is a Deny */
    boolean holds(AccessRequest request, boolean denies) {
        if (denies && !inverted && namesSession(request)) {
            return true;
        }
        List<String> values = request.valuesOf(key);
        if (values.isEmpty()) {
            return whenMissing;
        }
        return switch (quantifier) {
            case ONE -> values.size() == 1 ? passes(values.get(0), request) : holdsForSeveral(values, request, denies);
            case ANY -> values.stream().anyMatch(value -> passes(value, request));
            case ALL -> values.stream().allMatch(value -> passes(value, request));
        };
    }

    /**
     * Tags whose names differ only in case share a key. An added tag must neither lift a Deny nor gain an Allow, so a
     * Deny needs one value that passes, and an Allow needs all.
     */
    private boolean holdsForSeveral(List<String> values, AccessRequest request, boolean denies) {
        if (!ConditionKeys.isTag(key)) {
            return false;
        }
        return denies
                ? values.stream().anyMatch(value -> passes(value, request))
                : values.stream().allMatch(value -> passes(value, request));
    }

    /** The value of aws:PrincipalArn is the role, as in AWS. But nobody would notice a Deny of a session that matches nothing. */
    private boolean namesSession(AccessRequest request) {
        String session = request.principal().session();
        return key.equals("aws:principalarn") && !session.isEmpty() && passes(session, request);
    }

    /** Its own key, and those of the variables in its values. */
    Stream<String> keys() {
        return Stream.concat(Stream.of(key), tests.stream().flatMap(ValueTest::variables));
    }

    boolean readsContext() {
        return !Principal.has(key) || tests.stream().anyMatch(ValueTest::readsContext);
    }

    private boolean passes(String value, AccessRequest request) {
        for (ValueTest test : tests) {
            if (test.matches(value, request)) {
                return !inverted;
            }
        }
        return inverted;
    }
}
