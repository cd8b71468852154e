package io.millrace.delivery.sink;

import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.util.Set;
import javax.net.ssl.SSLException;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.SdkException;

/**
 * What an S3 store's refusal, or its silence, means. What is to be done, say those who know how the store was named.
 *
 * @param kind what is the matter
 * @param code the store's own word for it; empty: it has none
 * @param detail what else is known; of another region its name, which may be empty
 */
public record S3Failure(Kind kind, String code, String detail) {

    /** What can be the matter. */
    public enum Kind {
        NO_BUCKET,
        OTHER_REGION,
        /** The object lies in an archive, such as Amazon's Glacier. */
        ARCHIVED,
        /** The store does not know who asks. */
        BAD_CREDENTIALS,
        WRONG_CLOCK,
        /** Who asks may not do that. */
        DENIED,
        /** The store refuses for another reason, which the detail has. */
        REFUSED,
        /** There is nothing to say who asks. */
        NO_CREDENTIALS,
        NO_REGION,
        /** The store cannot be reached, or does not answer. */
        NO_ANSWER,
        OTHER
    }

    private static final int FORBIDDEN = 403;
    private static final int MOVED = 301;

    private static final Set<String> OTHER_REGIONS = Set.of(
            "PermanentRedirect",
            "TemporaryRedirect",
            "AuthorizationHeaderMalformed",
            "IllegalLocationConstraintException");

    private static final Set<String> UNKNOWN_CALLERS = Set.of(
            "InvalidAccessKeyId", "SignatureDoesNotMatch", "InvalidToken", "ExpiredToken", "TokenRefreshRequired");

    /** Of reading an object, and of copying one. */
    private static final Set<String> ARCHIVES = Set.of("InvalidObjectState", "ObjectNotInActiveTierError");

    /** Of a call that has failed. */
    public static S3Failure of(SdkException e) {
        return e instanceof AwsServiceException refusal ? refusal(refusal) : silence(e);
    }

    private static S3Failure refusal(AwsServiceException e) {
        AwsErrorDetails details = e.awsErrorDetails();
        String code = details == null || details.errorCode() == null ? "" : details.errorCode();
        Kind kind = kind(code, e.statusCode());
        return switch (kind) {
            case OTHER_REGION -> new S3Failure(kind, code, region(e));
            case REFUSED ->
                new S3Failure(
                        kind,
                        code,
                        (code.isEmpty() ? "status " + e.statusCode() : code) + ", "
                                + (details == null ? e.getMessage() : details.errorMessage()));
            default -> new S3Failure(kind, code, "");
        };
    }

    private static Kind kind(String code, int status) {
        if (code.equals("NoSuchBucket")) {
            return Kind.NO_BUCKET;
        }
        if (OTHER_REGIONS.contains(code) || status == MOVED) {
            return Kind.OTHER_REGION;
        }
        if (ARCHIVES.contains(code)) {
            return Kind.ARCHIVED;
        }
        if (UNKNOWN_CALLERS.contains(code)) {
            return Kind.BAD_CREDENTIALS;
        }
        if (code.equals("RequestTimeTooSkewed")) {
            return Kind.WRONG_CLOCK;
        }
        return status == FORBIDDEN ? Kind.DENIED : Kind.REFUSED;
    }

    private static String region(AwsServiceException e) {
        AwsErrorDetails details = e.awsErrorDetails();
        return details == null || details.sdkHttpResponse() == null
                ? ""
                : details.sdkHttpResponse()
                        .firstMatchingHeader("x-amz-bucket-region")
                        .orElse("");
    }

    private static S3Failure silence(SdkException e) {
        String said = String.valueOf(e.getMessage());
        if (said.contains("Unable to load credentials")) {
            return new S3Failure(Kind.NO_CREDENTIALS, "", "");
        }
        if (said.contains("Unable to load region")) {
            return new S3Failure(Kind.NO_REGION, "", "");
        }
        Throwable cause = e;
        while (cause.getCause() != null && !isOfTheNetwork(cause)) {
            cause = cause.getCause();
        }
        return isOfTheNetwork(cause)
                ? new S3Failure(Kind.NO_ANSWER, "", cause.getClass().getSimpleName() + ": " + cause.getMessage())
                : new S3Failure(Kind.OTHER, "", said);
    }

    private static boolean isOfTheNetwork(Throwable cause) {
        return cause instanceof UnknownHostException
                || cause instanceof ConnectException
                || cause instanceof NoRouteToHostException
                || cause instanceof SocketTimeoutException
                || cause instanceof SSLException;
    }

    /** The code in brackets, for sentences; nothing when there is none. */
    public String shownCode() {
        return code.isEmpty() ? "" : " (" + code + ")";
    }
}
