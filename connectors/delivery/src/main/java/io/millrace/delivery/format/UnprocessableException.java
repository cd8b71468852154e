package io.millrace.delivery.format;

import io.millrace.common.error.QuotedText;
import io.millrace.formats.value.MisfitException;
import java.nio.charset.StandardCharsets;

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
        super(wellFormed(QuotedText.shortened(problem, MAX_MESSAGE)), null, false, false);
        this.code = code;
    }

    /** Returns the failure of a record that is JSON but does not match its schema. */
    public static UnprocessableException misfit(String problem) {
        return new UnprocessableException("INVALID_SCHEMA", problem);
    }

    /** Strict readers of JSON refuse a whole file for half a surrogate pair. */
    private static String wellFormed(String text) {
        return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8);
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

    /** Returns the failure of a record that is not JSON, or cannot become a row. */
    public static UnprocessableException of(MisfitException e) {
        String problem = String.valueOf(e.getMessage());
        return e.isMalformed() ? new UnprocessableException(problem) : misfit(problem);
    }
}
