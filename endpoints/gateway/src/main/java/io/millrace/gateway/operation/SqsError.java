package io.millrace.gateway.operation;

import io.millrace.common.error.QuotedText;

/** The errors of SQS. Each has one name in the JSON protocol and an older code in the query protocol, and clients use both. */
public enum SqsError {
    ACCESS_DENIED("AccessDeniedException", "AccessDenied", 403),
    BATCH_IDS_NOT_DISTINCT("BatchEntryIdsNotDistinct", "AWS.SimpleQueueService.BatchEntryIdsNotDistinct", 400),
    BATCH_TOO_LONG("BatchRequestTooLong", "AWS.SimpleQueueService.BatchRequestTooLong", 400),
    DELETED_RECENTLY("QueueDeletedRecently", "AWS.SimpleQueueService.QueueDeletedRecently", 400),
    EMPTY_BATCH("EmptyBatchRequest", "AWS.SimpleQueueService.EmptyBatchRequest", 400),
    INCOMPLETE_SIGNATURE("IncompleteSignatureException", "IncompleteSignature", 400),
    INTERNAL("InternalFailure", "InternalError", 500),
    INVALID_ACTION("InvalidAction", "InvalidAction", 400),
    INVALID_ADDRESS("InvalidAddress", "InvalidAddress", 404),
    INVALID_ATTRIBUTE_NAME("InvalidAttributeName", "InvalidAttributeName", 400),
    INVALID_ATTRIBUTE_VALUE("InvalidAttributeValue", "InvalidAttributeValue", 400),
    INVALID_BATCH_ID("InvalidBatchEntryId", "AWS.SimpleQueueService.InvalidBatchEntryId", 400),
    INVALID_CONTENTS("InvalidMessageContents", "InvalidMessageContents", 400),
    INVALID_HANDLE("ReceiptHandleIsInvalid", "ReceiptHandleIsInvalid", 404),
    INVALID_PARAMETER("InvalidParameterValueException", "InvalidParameterValue", 400),
    INVALID_SIGNATURE("InvalidSignatureException", "SignatureDoesNotMatch", 403),
    KEY_ACCESS_DENIED("KmsAccessDenied", "KMS.AccessDeniedException", 400),
    KEY_DISABLED("KmsDisabled", "KMS.DisabledException", 400),
    KEY_INVALID("KmsInvalidState", "KMS.InvalidStateException", 400),
    KEY_NOT_FOUND("KmsNotFound", "KMS.NotFoundException", 400),
    KEY_THROTTLED("KmsThrottled", "KMS.ThrottlingException", 400),
    MALFORMED("SerializationException", "MalformedInput", 400),
    MISSING_PARAMETER("MissingRequiredParameterException", "MissingParameter", 400),
    EXPIRED_TOKEN("ExpiredTokenException", "ExpiredToken", 403),
    MISSING_TOKEN("MissingAuthenticationTokenException", "MissingAuthenticationToken", 403),
    NAME_EXISTS("QueueNameExists", "QueueAlreadyExists", 400),
    NO_SUCH_QUEUE("QueueDoesNotExist", "AWS.SimpleQueueService.NonExistentQueue", 400),
    NO_SUCH_RESOURCE("ResourceNotFoundException", "ResourceNotFoundException", 404),
    OVER_LIMIT("OverLimit", "OverLimit", 403),
    PURGE_IN_PROGRESS("PurgeQueueInProgress", "AWS.SimpleQueueService.PurgeQueueInProgress", 403),
    THROTTLED("RequestThrottled", "RequestThrottled", 403),
    TOO_MANY_ENTRIES("TooManyEntriesInBatchRequest", "AWS.SimpleQueueService.TooManyEntriesInBatchRequest", 400),
    UNKNOWN_KEY("UnrecognizedClientException", "InvalidClientTokenId", 403),
    UNSUPPORTED("UnsupportedOperation", "AWS.SimpleQueueService.UnsupportedOperation", 400);

    private final String type;
    private final String queryCode;
    private final int httpStatus;

    SqsError(String type, String queryCode, int httpStatus) {
        this.type = type;
        this.queryCode = queryCode;
        this.httpStatus = httpStatus;
    }

    /** Returns the error that SQS has for an exception, which may bear the name of a Kinesis error. */
    public static SqsError of(AwsException failure) {
        for (SqsError error : values()) {
            if (error.type.equals(failure.code())) {
                return error;
            }
        }
        return switch (failure.code()) {
            case "KMSAccessDeniedException" -> KEY_ACCESS_DENIED;
            case "KMSDisabledException" -> KEY_DISABLED;
            case "KMSInvalidStateException" -> KEY_INVALID;
            case "KMSNotFoundException" -> KEY_NOT_FOUND;
            case "KMSThrottlingException" -> KEY_THROTTLED;
            case "LimitExceededException" -> OVER_LIMIT;
            case "ProvisionedThroughputExceededException" -> THROTTLED;
            default -> failure.httpStatus() >= INTERNAL.httpStatus ? INTERNAL : INVALID_PARAMETER;
        };
    }

    /** Returns the error for a parameter with an invalid value. */
    public static AwsException invalid(String parameter, Object value, String reason) {
        return INVALID_PARAMETER.exception("Value " + QuotedText.shortened(String.valueOf(value), 1024)
                + " for parameter " + parameter + " is invalid. Reason: " + reason);
    }

    /** Returns the error for a required parameter that is absent. */
    public static AwsException missing(String parameter) {
        return MISSING_PARAMETER.exception("The request must contain the parameter " + parameter + ".");
    }

    public AwsException exception(String message) {
        return new AwsException(type, httpStatus, message);
    }

    /** Returns the name in the JSON protocol. */
    public String type() {
        return type;
    }

    /** Returns the code in the query protocol, which batch entries also use. */
    public String queryCode() {
        return queryCode;
    }

    public int httpStatus() {
        return httpStatus;
    }

    /** Returns whether the caller caused the error. */
    public boolean isSendersFault() {
        return this != INTERNAL;
    }
}
