package io.millrace.client;

import java.util.List;

/**
 * A policy, which defines the permissions of the identities to which it is attached.
 *
 * @param name the name of the policy
 * @param document the policy document, in the JSON format of AWS IAM
 * @param builtIn whether the policy is predefined in every cluster
 * @param warnings the parts of the policy that do not work as written, such as a condition key that the servers do not
 *     supply
 */
public record PolicyDescription(String name, String document, boolean builtIn, List<String> warnings) {
    /**
     * Creates a description, copying the warnings.
     *
     * @param name the name of the policy
     * @param document the policy document, in the JSON format of AWS IAM
     * @param builtIn whether the policy is predefined in every cluster
     * @param warnings the parts of the policy that do not work as written
     */
    public PolicyDescription {
        warnings = List.copyOf(warnings);
    }
}
