package io.millrace.delivery.sink;

import java.util.function.Supplier;
import software.amazon.awssdk.core.exception.SdkException;

/** Says what an S3 store's answer, or its silence, means for a delivery and what is to be done. */
final class S3Failures {

    private final String bucket;
    private final String store;

    /** @param store whom is asked, in words */
    S3Failures(String bucket, String store) {
        this.bucket = bucket;
        this.store = store;
    }

    /**
     * Makes a call.
     *
     * @throws SinkException when it fails
     */
    <T> T translate(Supplier<T> call) {
        try {
            return call.get();
        } catch (SdkException e) {
            throw new SinkException(sentence(S3Failure.of(e)), e);
        }
    }

    private String sentence(S3Failure failure) {
        return switch (failure.kind()) {
            case NO_BUCKET ->
                "there is no bucket '" + bucket + "' at " + store
                        + "; make it, or correct the bucket's name or delivery.places";
            case OTHER_REGION, NO_REGION ->
                "bucket '" + bucket + "' is in another region; name it in delivery.places, as in ?region=eu-west-1";
            case BAD_CREDENTIALS ->
                store + " does not accept this server's credentials" + failure.shownCode()
                        + "; see AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY of the server, or its place's profile";
            case WRONG_CLOCK -> store + " says that this server's clock is wrong; set it";
            case DENIED, ARCHIVED ->
                "access to bucket '" + bucket + "' at " + store + " is denied" + failure.shownCode()
                        + ": this server's credentials need s3:PutObject, s3:GetObject, s3:DeleteObject and s3:AbortMultipartUpload"
                        + " on its objects, and s3:ListBucketMultipartUploads on the bucket";
            case REFUSED -> store + " refused for bucket '" + bucket + "': " + failure.detail();
            case NO_CREDENTIALS ->
                "this server has no credentials for " + store
                        + ": set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY for it, or name a profile in delivery.places";
            case NO_ANSWER ->
                "no answer from " + store + " (" + failure.detail() + "); see delivery.places and the network";
            case OTHER -> store + ": " + failure.detail();
        };
    }
}
