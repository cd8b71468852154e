package io.millrace.client;

import java.util.List;

/**
 * A policy: what its holders may do.
 *
 * @param name name of the policy
 * @param document JSON as in AWS IAM
 * @param builtIn true for those that every cluster has
 * @param warnings what does not work as written, such as a condition key that servers do not supply
 */
public record PolicyDescription(String name, String document, boolean builtIn, List<String> warnings) {
    /**
     * Copies the warnings.
     *
     * @param name name of the policy
     * @param document JSON as in AWS IAM
     * @param builtIn true for those that every cluster has
     * @param warnings what does not work as written
     */
    public PolicyDescription {
        warnings = List.copyOf(warnings);
    }

    /**
     * A policy without warnings.
     *
     * @param name name of the policy
     * @param document JSON as in AWS IAM
     * @param builtIn true for those that every cluster has
     */
    public PolicyDescription(String name, String document, boolean builtIn) {
        this(name, document, builtIn, List.of());
    }
}
