package io.millrace.workers.http;

/** A host is not allowed or has no address, so no request was sent. The message states the cause and the fix. */
public final class HostException extends RuntimeException {

    private static final long serialVersionUID = 1;

    HostException(String message) {
        super(message);
    }

    HostException(String message, Throwable cause) {
        super(message, cause);
    }
}
