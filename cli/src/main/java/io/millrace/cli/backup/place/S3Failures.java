package io.millrace.cli.backup.place;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.delivery.sink.S3Failure;
import java.util.function.Supplier;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.SdkException;

/** Says what an S3 store's answer, or its silence, means for a back-up and what is to be done. */
final class S3Failures {

    private final S3Address address;
    private final String endpoint;

    /** @param endpoint whom is asked, in words */
    S3Failures(S3Address address, String endpoint) {
        this.address = address;
        this.endpoint = endpoint;
    }

    /** Makes a call and translates its failure. */
    <T> T translated(Supplier<T> call) {
        try {
            return call.get();
        } catch (SdkException e) {
            throw CommandFailure.refused(sentence(S3Failure.of(e)), e);
        }
    }

    /** True when the object lies in an archive, such as Amazon's Glacier. */
    static boolean isArchived(AwsServiceException e) {
        return S3Failure.of(e).kind() == S3Failure.Kind.ARCHIVED;
    }

    private String sentence(S3Failure failure) {
        return switch (failure.kind()) {
            case NO_BUCKET ->
                "there is no bucket '" + address.bucket() + "' at " + endpoint
                        + "; make it, or correct the name or --s3-endpoint";
            case OTHER_REGION ->
                "bucket '" + address.bucket() + "' is in another region"
                        + (failure.detail().isEmpty() ? "" : ", " + failure.detail())
                        + "; name it with --s3-region or AWS_REGION";
            case ARCHIVED ->
                "objects of " + address + " are archived" + failure.shownCode()
                        + ": have the store bring them back first, with"
                        + " 'aws s3api restore-object' for each of them or a batch job, or name a back-up that is not archived";
            case BAD_CREDENTIALS ->
                endpoint + " does not accept the credentials" + failure.shownCode()
                        + "; see AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_SESSION_TOKEN and AWS_PROFILE";
            case WRONG_CLOCK -> endpoint + " says that this machine's clock is wrong; set it";
            case DENIED ->
                "access to " + address + " is denied" + failure.shownCode()
                        + ": the credentials need s3:ListBucket on the bucket, and s3:GetObject, s3:PutObject, s3:DeleteObject"
                        + " and s3:AbortMultipartUpload on its objects";
            case REFUSED -> endpoint + " refused for " + address + ": " + failure.detail();
            case NO_CREDENTIALS ->
                "no credentials for " + address + ": set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE,"
                        + " or give this machine or pod a role";
            case NO_REGION -> "no region for " + address + ": say --s3-region, or set AWS_REGION";
            case NO_ANSWER ->
                "no answer from " + endpoint + " (" + failure.detail()
                        + "); see --s3-endpoint, --s3-region and the network";
            case OTHER -> endpoint + ": " + failure.detail();
        };
    }
}
