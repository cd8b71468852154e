package io.millrace.gateway.operation.glue;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.Retry;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.registry.RegistryError;
import io.millrace.gateway.operation.AwsException;

/** Translates the registry's errors to Glue's. */
final class GlueErrors {

    private static final int CALLER = 400;
    private static final int SERVICE = 500;

    private GlueErrors() {}

    /** Returns Glue's error for a rejection by the registry, and any other failure unchanged. */
    static Throwable translate(Throwable failure) {
        Throwable cause = GrpcErrors.unwrap(failure);
        return cause instanceof MillraceException rejection ? translate(rejection) : cause;
    }

    private static AwsException translate(MillraceException failure) {
        String message = String.valueOf(failure.getMessage());
        ErrorCode code = failure.code();
        return switch (code) {
            // The serializers choose between CreateSchema and RegisterSchemaVersion by the first sentence.
            case RESOURCE_NOT_FOUND ->
                notFound((RegistryError.SUBJECT_NOT_FOUND.caused(failure)
                                ? "Schema is not found. "
                                : "Schema version is not found. ")
                        + message);
            // With a reason, the subject is read-only or its name is that of a column list, so another attempt cannot
            // help.
            case RESOURCE_IN_USE -> failure.reason().isEmpty() ? alreadyExists(message) : invalid(message);
            case ACCESS_DENIED, UNAUTHENTICATED -> new AwsException(code.kinesisException(), CALLER, message);
            case LIMIT_EXCEEDED -> new AwsException("ResourceNumberLimitExceededException", CALLER, message);
            case THROUGHPUT_EXCEEDED, OVERLOADED -> new AwsException("ThrottlingException", CALLER, message);
            default ->
                code.retry() == Retry.NEVER
                        ? invalid(message)
                        : new AwsException("InternalServiceException", SERVICE, message);
        };
    }

    static AwsException invalid(String message) {
        return new AwsException("InvalidInputException", CALLER, message);
    }

    static AwsException notFound(String message) {
        return new AwsException("EntityNotFoundException", CALLER, message);
    }

    static AwsException alreadyExists(String message) {
        return new AwsException("AlreadyExistsException", CALLER, message);
    }
}
