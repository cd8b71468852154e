package io.millrace.workers.http;

/** An endpoint has not taken a request. The message is a sentence for people. */
public final class EndpointException extends RuntimeException {

    private static final long serialVersionUID = 1;
    private static final int BAD_REQUEST = 400;
    private static final int UNPROCESSABLE = 422;

    /** The cause of the failure. */
    public enum Kind {
        /** Another status than 200. */
        REFUSED,
        /** The request is too large, which it will be the next time. */
        TOO_LARGE,
        /** The request is wrong, which it will be the next time. */
        INVALID,
        /** Status 200, but not the answer to this request. */
        WRONG_ANSWER,
        /** Nobody has answered in time. */
        TIMEOUT,
        /** There was no connection, or it has ended. */
        NO_ANSWER;

        /** Whether the same request can be taken later. */
        public boolean canChange() {
            return this != TOO_LARGE && this != INVALID;
        }
    }

    private final Kind kind;
    private final boolean sent;
    private final int status;

    public EndpointException(Kind kind, String message) {
        this(kind, message, true);
    }

    EndpointException(Kind kind, String message, boolean sent) {
        this(kind, message, sent, 0);
    }

    EndpointException(Kind kind, String message, boolean sent, int status) {
        super(message);
        this.status = status;
        this.kind = kind;
        this.sent = sent;
    }

    /** Returns false if there was no connection, so that the endpoint has not seen the request. */
    public boolean wasSent() {
        return sent;
    }

    /** Returns the status of the response, or 0 if the failure is not due to one. */
    public int status() {
        return status;
    }

    /** Returns whether the endpoint objects to the content of the request, as opposed to being unavailable or misconfigured. */
    public boolean isRejection() {
        return !kind.canChange() || status == BAD_REQUEST || status == UNPROCESSABLE;
    }

    public Kind kind() {
        return kind;
    }
}
