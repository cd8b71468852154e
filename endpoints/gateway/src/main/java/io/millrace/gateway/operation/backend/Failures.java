package io.millrace.gateway.operation.backend;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.Retry;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.operation.RequestContext;

/** Translates all errors to the Kinesis protocol, and creates the errors that operations raise themselves. */
public final class Failures {

    private static final int CALLER = 400;
    private static final int SERVICE = 500;

    /** The account as it appears in the servers' messages. Callers see the configured account ID instead. */
    private static final String ACCOUNT_IN_TEXTS = "account 000000000000";

    private Failures() {}

    /** Translates the failure of a call to its protocol error. */
    public static AwsException translate(Throwable failure, RequestContext context) {
        Throwable cause = GrpcErrors.unwrap(failure);
        if (cause instanceof AwsException already) {
            return already;
        }
        MillraceException refusal = GrpcErrors.fromStatus(cause);
        return of(refusal.code(), String.valueOf(refusal.getMessage()), context);
    }

    /** Translates an error code and its message to a protocol error. */
    public static AwsException of(ErrorCode code, String message, RequestContext context) {
        String text = message.replace(ACCOUNT_IN_TEXTS, "account " + context.accountId());
        // The request is valid but this server's metadata is stale, so the caller must be told to retry.
        String exception =
                code.retry() == Retry.REDIRECT ? ErrorCode.UNAVAILABLE.kinesisException() : code.kinesisException();
        boolean ours = exception.equals(ErrorCode.INTERNAL.kinesisException());
        return new AwsException(exception, ours ? SERVICE : CALLER, text);
    }

    /** Returns the error for invalid arguments. */
    public static AwsException invalid(String message) {
        return new AwsException(ErrorCode.INVALID_ARGUMENT.kinesisException(), CALLER, message);
    }

    /** Returns the error for a member that violates a constraint of the model. */
    public static AwsException validation(String message) {
        return new AwsException(ErrorCode.VALIDATION.kinesisException(), CALLER, message);
    }

    /** Returns the error for a resource that does not exist. */
    public static AwsException notFound(String message) {
        return new AwsException(ErrorCode.RESOURCE_NOT_FOUND.kinesisException(), CALLER, message);
    }

    /** Returns the error for an expired pagination token. */
    public static AwsException expiredToken(String message) {
        return new AwsException(ErrorCode.EXPIRED_NEXT_TOKEN.kinesisException(), CALLER, message);
    }

    /** Returns the error for an internal failure. */
    public static AwsException internal(String message) {
        return new AwsException(ErrorCode.INTERNAL.kinesisException(), SERVICE, message);
    }
}
