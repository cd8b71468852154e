package io.millrace.delivery.format;

import io.millrace.common.error.QuotedText;

/** A record is not what its delivery needs. */
public final class UnprocessableException extends Exception {

    private static final long serialVersionUID = 1L;

    /** Messages quote payloads, and the error output has the payload already. */
    private static final int MAX_MESSAGE = 1500;

    private final String code;

    UnprocessableException(String problem) {
        this("DESERIALIZATION_ERROR", problem);
    }

    /**
     * With a code for programs.
     *
     * @param code as Amazon Kinesis Data Streams has them in dead letters
     * @param problem for people
     */
    public UnprocessableException(String code, String problem) {
        super(QuotedText.shortened(problem, MAX_MESSAGE), null, false, false);
        this.code = code;
    }

    /** A failure that nobody has foreseen while one record was handled: it is that record's, and must not stop the others. */
    static UnprocessableException unexpected(Throwable failure) {
        return new UnprocessableException(
                "PROCESSING_ERROR",
                failure instanceof StackOverflowError
                        ? "the payload is nested too deeply to be processed"
                        : "the record cannot be processed: " + failure);
    }

    /** For programs. */
    public String code() {
        return code;
    }
}
