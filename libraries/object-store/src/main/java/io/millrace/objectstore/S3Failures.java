package io.millrace.objectstore;

import java.io.IOException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import javax.xml.stream.XMLStreamException;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.SdkException;

/** Translates the failures of the AWS SDK for one bucket into {@link ObjectStoreException}s. */
final class S3Failures {

    private static final int FORBIDDEN = 403;
    private static final int MOVED = 301;

    private static final Set<String> OTHER_REGIONS = Set.of(
            "PermanentRedirect",
            "TemporaryRedirect",
            "AuthorizationHeaderMalformed",
            "IllegalLocationConstraintException");

    private static final Set<String> UNKNOWN_CALLERS = Set.of(
            "InvalidAccessKeyId", "SignatureDoesNotMatch", "InvalidToken", "ExpiredToken", "TokenRefreshRequired");

    /** The error codes for reading and for copying an archived object. */
    private static final Set<String> ARCHIVES = Set.of("InvalidObjectState", "ObjectNotInActiveTierError");

    /** Google's codes for its retention policies and holds. The other stores name a lock only in their message. */
    private static final Set<String> LOCKS = Set.of("RetentionPolicyNotMet", "ObjectUnderActiveHold");

    /** The response to the completion of an upload that has been completed or aborted. */
    private static final String NO_UPLOAD = "NoSuchUpload";

    /** Codes that pass whatever their status is. A completion or a copy that fails late has the status 200. */
    private static final Set<String> PASSING =
            Set.of("RequestTimeout", "OperationAborted", "InternalError", "SlowDown", "ServiceUnavailable", NO_UPLOAD);

    private static final Pattern LOCK_MESSAGE = Pattern.compile("(?i)protected by object lock|WORM protected");

    private final String bucket;
    private final String store;
    private final Remedies remedies;

    /** @param store the name of the store in messages */
    S3Failures(String bucket, String store, Remedies remedies) {
        this.bucket = bucket;
        this.store = store;
        this.remedies = remedies;
    }

    /** Makes a call and translates its failure. */
    <T> T translate(Supplier<T> call) {
        try {
            return call.get();
        } catch (AwsServiceException e) {
            throw rejection(e);
        } catch (SdkException e) {
            throw clientFailure(e);
        }
    }

    /** Returns the error code of a response, or an empty string if it has none. */
    static String code(AwsServiceException e) {
        AwsErrorDetails details = e.awsErrorDetails();
        return details == null || details.errorCode() == null ? "" : details.errorCode();
    }

    static boolean isArchived(AwsServiceException e) {
        return ARCHIVES.contains(code(e));
    }

    /** Returns whether the store no longer knows a multipart upload, perhaps because an earlier attempt has completed it. */
    static boolean isUploadGone(@Nullable Throwable failure) {
        return failure instanceof AwsServiceException e && code(e).equals(NO_UPLOAD);
    }

    private ObjectStoreException rejection(AwsServiceException e) {
        String code = code(e);
        String shownCode = code.isEmpty() ? "" : " (" + code + ")";
        if (code.equals("NoSuchBucket")) {
            return failure(Problem.NO_BUCKET, "there is no bucket '" + bucket + "' at " + store, e);
        }
        if (OTHER_REGIONS.contains(code) || e.statusCode() == MOVED) {
            String region = region(e).isEmpty() ? "" : ", " + region(e);
            return failure(Problem.OTHER_REGION, "bucket '" + bucket + "' is in another region" + region, e);
        }
        if (isArchived(e)) {
            return failure(Problem.ARCHIVED, "objects in bucket '" + bucket + "' are archived" + shownCode, e);
        }
        if (UNKNOWN_CALLERS.contains(code)) {
            return failure(Problem.BAD_CREDENTIALS, store + " does not accept the credentials" + shownCode, e);
        }
        if (code.equals("RequestTimeTooSkewed")) {
            return failure(Problem.WRONG_CLOCK, store + " reports that this machine's clock is wrong; correct it", e);
        }
        if (LOCKS.contains(code)
                || LOCK_MESSAGE.matcher(String.valueOf(e.getMessage())).find()) {
            return failure(
                    Problem.LOCKED,
                    "a retention period or a hold in bucket '" + bucket + "' forbids deleting or replacing an object"
                            + shownCode,
                    e);
        }
        if (e.statusCode() == FORBIDDEN) {
            return failure(
                    Problem.DENIED, "access to bucket '" + bucket + "' at " + store + " is denied" + shownCode, e);
        }
        AwsErrorDetails details = e.awsErrorDetails();
        String reason = (code.isEmpty() ? "status " + e.statusCode() : code) + ", "
                + (details == null ? e.getMessage() : details.errorMessage());
        return failure(
                PASSING.contains(code) ? Problem.BUSY : Problem.ofStatus(e.statusCode()),
                store + " rejected a request for bucket '" + bucket + "': " + reason,
                e);
    }

    private static String region(AwsServiceException e) {
        AwsErrorDetails details = e.awsErrorDetails();
        return details == null || details.sdkHttpResponse() == null
                ? ""
                : details.sdkHttpResponse()
                        .firstMatchingHeader("x-amz-bucket-region")
                        .orElse("");
    }

    private ObjectStoreException clientFailure(SdkException e) {
        String message = String.valueOf(e.getMessage());
        if (message.contains("Unable to load credentials")) {
            return failure(Problem.NO_CREDENTIALS, "no credentials for " + store, e);
        }
        if (message.contains("Unable to load region")) {
            return failure(Problem.NO_REGION, "no region for bucket '" + bucket + "'", e);
        }
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            if (isNetworkFailure(cause)) {
                String reason = cause.getClass().getSimpleName() + ": " + cause.getMessage();
                return failure(Problem.NO_RESPONSE, "no response from " + store + " (" + reason + ")", e);
            }
        }
        // A URL connection reports some broken connections with a plain IOException, which the XML parser wraps if a
        // body breaks off.
        Throwable cause = e.getCause() instanceof XMLStreamException xml ? xml.getCause() : e.getCause();
        return failure(cause instanceof IOException ? Problem.NO_RESPONSE : Problem.OTHER, store + ": " + message, e);
    }

    private static boolean isNetworkFailure(Throwable cause) {
        return cause instanceof UnknownHostException
                || cause instanceof SocketException
                || cause instanceof SocketTimeoutException
                || cause instanceof SSLException;
    }

    private ObjectStoreException failure(Problem problem, String description, SdkException cause) {
        return new ObjectStoreException(problem, description, remedies, cause);
    }
}
