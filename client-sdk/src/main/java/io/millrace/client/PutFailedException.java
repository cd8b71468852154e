package io.millrace.client;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import java.util.List;

/**
 * Indicates that a producer failed to store a record, and lists every attempt. If the code is OUTCOME_UNKNOWN, the
 * record may have been stored.
 */
public final class PutFailedException extends MillraceException {

    private static final long serialVersionUID = 1L;

    private final transient List<PutAttempt> attempts;

    /**
     * Creates an exception. Producers call this constructor.
     *
     * @param code the error code; OUTCOME_UNKNOWN if the record may have been stored
     * @param message a sentence that describes the failure
     * @param attempts all attempts, in order; empty if the record was never sent
     */
    public PutFailedException(ErrorCode code, String message, List<PutAttempt> attempts) {
        super(code, message);
        this.attempts = List.copyOf(attempts);
    }

    /**
     * {@return all attempts, in order} The list is empty if the record was never sent or this exception was
     * deserialized.
     */
    public List<PutAttempt> attempts() {
        return attempts == null ? List.of() : attempts;
    }
}
