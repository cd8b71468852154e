package io.millrace.access.policy;

/** What a policy is attached to. */
public enum PolicyType {
    /** A principal, whom it allows or denies something. Has no Principal element. */
    IDENTITY("identity-based policy"),
    /** A resource. Its Principal elements say whom it allows or denies something. */
    RESOURCE("resource-based policy"),

    /** A role. Its Principal elements say who may assume the role. Has no Resource element. */
    TRUST("role trust policy");

    private final String text;

    PolicyType(String text) {
        this.text = text;
    }

    /** As refusals name it. */
    String text() {
        return text;
    }
}
