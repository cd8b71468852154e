package io.millrace.delivery.http;

/** An endpoint has not taken a request. The message is a sentence for people. */
public final class EndpointException extends RuntimeException {

    private static final long serialVersionUID = 1;

    /** What is the matter, in the words of Amazon Data Firehose ("Troubleshooting HTTP Endpoints"). */
    public enum Kind {
        /** Another status than 200. */
        REFUSED("HttpEndpoint.DestinationException"),
        /** The request is too large, which it will be the next time. */
        TOO_LARGE("HttpEndpoint.DestinationException"),
        /** The request is wrong, which it will be the next time. */
        INVALID("HttpEndpoint.DestinationException"),
        /** Status 200, but not the answer to this request. */
        WRONG_ANSWER("HttpEndpoint.InvalidResponseFromDestination"),
        /** Nobody has answered in time. */
        TIMEOUT("HttpEndpoint.RequestTimeout"),
        /** There was no connection, or it has ended. */
        NO_ANSWER("HttpEndpoint.ConnectionFailed");

        private final String code;

        Kind(String code) {
            this.code = code;
        }

        /** Whether the same request can be taken later. */
        public boolean canChange() {
            return this != TOO_LARGE && this != INVALID;
        }

        /** For programs. */
        public String code() {
            return code;
        }
    }

    private final Kind kind;

    public EndpointException(Kind kind, String message) {
        super(message);
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }
}
