package io.millrace.common.error;

import java.util.List;

/** Formats constraint violations in the words of AWS, which some clients and their tests match literally. */
public final class ConstraintMessages {

    private ConstraintMessages() {}

    /**
     * Describes a member whose value violates a rule.
     *
     * @param path the member's path in the request, such as {@code records.1.member.partitionKey}
     * @param rule the words that follow "Member must"
     */
    public static String violation(String path, Object value, String rule) {
        return describe(path, "'" + value + "'", "Member must " + rule);
    }

    /** Describes a required member that is absent. */
    public static String missing(String path) {
        return describe(path, "null", "Member must not be null");
    }

    /**
     * Describes a violation whose parts the caller has already formatted.
     *
     * @param shown the value as it appears in the message, including any quotation marks
     * @param constraint the complete constraint, including its subject
     */
    public static String describe(String path, String shown, String constraint) {
        return "Value " + shown + " at '" + path + "' failed to satisfy constraint: " + constraint;
    }

    /** Returns the message of a request with a single violation. */
    public static String summary(String violation) {
        return summary(1, List.of(violation));
    }

    /**
     * Returns the message of a request with one or more violations.
     *
     * @param count the number of violations found, which may exceed the number listed
     */
    public static String summary(int count, List<String> listed) {
        return count + (count == 1 ? " validation error" : " validation errors") + " detected: "
                + String.join("; ", listed);
    }
}
