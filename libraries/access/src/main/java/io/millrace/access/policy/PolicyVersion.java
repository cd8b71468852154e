package io.millrace.access.policy;

/** Versions of the policy language. They differ in one thing. */
enum PolicyVersion {
    /** {@code ${aws:username}} is plain text. Also of documents that name no version. */
    V2008("2008-10-17"),
    /** {@code ${aws:username}} is a variable. */
    V2012("2012-10-17");

    private final String text;

    PolicyVersion(String text) {
        this.text = text;
    }

    String text() {
        return text;
    }
}
