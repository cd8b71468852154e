package io.millrace.registry;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.web.Uploads;
import io.millrace.web.WebServer;
import java.time.Duration;

/** Why a write request, or some of its records, did not succeed. */
final class WriteFailure extends RuntimeException implements WriteOutcome {

    /** The only status of records that may be stored. */
    private static final int UNKNOWN = 504;

    private static final long serialVersionUID = 1L;

    private final int number;
    private final Duration retryAfter;

    /** @param number the REST API's error code, which begins with the three digits of the HTTP status */
    WriteFailure(int number, String message) {
        this(number, message, Duration.ZERO);
    }

    private WriteFailure(int number, String message, Duration retryAfter) {
        super(message, null, false, false);
        this.number = number;
        this.retryAfter = retryAfter;
    }

    /** Translates an error after which the records are certainly not stored. */
    static WriteFailure notStored(MillraceException error) {
        int number = switch (error.code()) {
            case UNAUTHENTICATED -> 401;
            case ACCESS_DENIED -> 40301;
            case RESOURCE_NOT_FOUND -> 40401;
            case RESOURCE_IN_USE -> 409;
            case VALIDATION, INVALID_ARGUMENT, LIMIT_EXCEEDED -> 422;
            case THROUGHPUT_EXCEEDED, OVERLOADED, KEY_THROTTLED -> 429;
            case UNSUPPORTED -> 501;
            default -> 503;
        };
        return new WriteFailure(number, String.valueOf(error.getMessage()), error.retryAfter());
    }

    /** Translates an error of records that were sent. */
    static WriteFailure ofSent(MillraceException error) {
        ErrorCode code = error.code();
        return code == ErrorCode.OUTCOME_UNKNOWN || code == ErrorCode.TIMEOUT || code == ErrorCode.INTERNAL
                ? unknown(error)
                : notStored(error);
    }

    static WriteFailure unknown(MillraceException error) {
        return new WriteFailure(UNKNOWN, String.valueOf(error.getMessage()));
    }

    static WriteFailure of(Uploads.Failure failure, WebServer.Limits limits) {
        long seconds = limits.requestTimeout().toSeconds();
        return switch (failure) {
            case TOO_LARGE ->
                new WriteFailure(
                        413, "The body exceeds " + limits.maxRequestBytes() + " bytes. Send smaller requests.");
            case NO_MEMORY -> new WriteFailure(503, "Too many bodies are arriving at this server. Try again later.");
            case INCOMPLETE ->
                new WriteFailure(408, "The body did not arrive in " + seconds + " seconds. Send smaller requests.");
            case UNANSWERED ->
                new WriteFailure(UNKNOWN, "The write did not end in " + seconds + " seconds, and may be stored.");
        };
    }

    int number() {
        return number;
    }

    int status() {
        return Responses.status(number);
    }

    Duration retryAfter() {
        return retryAfter;
    }

    boolean mayBeStored() {
        return number == UNKNOWN;
    }

    boolean isRetriable() {
        return number == 429 || number == 503 || number == UNKNOWN;
    }
}
