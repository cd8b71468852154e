package io.millrace.delivery.sink;

/** A store has not done what it was asked for. The message is a whole sentence for people: what happened, and what to do. */
public final class SinkException extends RuntimeException {

    private static final long serialVersionUID = 1;

    public SinkException(String message) {
        super(message);
    }

    public SinkException(String message, Throwable cause) {
        super(message, cause);
    }
}
