package io.millrace.client;

/**
 * The decision that the servers would make for a request.
 *
 * @param outcome the decision: {@code allowed}, {@code explicitly denied} or {@code implicitly denied}
 * @param policy the name of the deciding policy, or empty if no policy applies
 * @param statement the deciding statement, identified by its Sid or its one-based index
 */
public record PolicySimulation(String outcome, String policy, String statement) {

    /** {@return whether the request would be allowed} */
    public boolean isAllowed() {
        return outcome.equals("allowed");
    }
}
