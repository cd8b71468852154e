package io.millrace.gateway.operation;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;

/** An error as the API of the service names it; rendered in the caller's encoding. */
public final class AwsException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final String code;
    private final int httpStatus;
    private final Duration pause;
    private final ObjectNode members;

    /**
     * @param code the exception's shape name, for example {@code ResourceNotFoundException}
     * @param httpStatus 400 for the caller's faults, 500 or 503 for ours
     */
    public AwsException(String code, int httpStatus, String message) {
        this(code, httpStatus, message, Duration.ZERO, JsonNodeFactory.instance.objectNode());
    }

    private AwsException(String code, int httpStatus, String message, Duration pause, ObjectNode members) {
        super(message);
        this.code = code;
        this.httpStatus = httpStatus;
        this.pause = pause;
        this.members = members;
    }

    /** The same error, of which the caller hears later. */
    public AwsException after(Duration later) {
        return new AwsException(code, httpStatus, String.valueOf(getMessage()), later, members);
    }

    /** The same error with more to say than its message, as the API's exception has it. */
    public AwsException with(ObjectNode more) {
        return new AwsException(code, httpStatus, String.valueOf(getMessage()), pause, more);
    }

    /** Members of the exception beside its message. */
    public ObjectNode members() {
        return members;
    }

    public String code() {
        return code;
    }

    public int httpStatus() {
        return httpStatus;
    }

    /** How long the answer to a request without a right proof waits. */
    public Duration pause() {
        return pause;
    }
}
