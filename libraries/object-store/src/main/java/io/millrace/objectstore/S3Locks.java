package io.millrace.objectstore;

import io.millrace.objectstore.ObjectStore.Lock;
import java.util.Optional;
import java.util.function.Supplier;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.ObjectLockRetention;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Reads and extends the retention periods of S3 Object Lock. */
record S3Locks(S3Client client, String bucket, S3Failures failures) {

    private static final int FORBIDDEN = 403;
    private static final int INTERNAL_ERROR = 500;
    private static final int NOT_IMPLEMENTED = 501;

    /** Object Lock needs versioning, which HEAD shows without any further permission. */
    Optional<Lock> of(String key) {
        HeadObjectResponse head = failures.translate(
                () -> client.headObject(request -> request.bucket(bucket).key(key)));
        return head.versionId() == null || head.versionId().equals("null")
                ? Optional.empty()
                : call(() -> retention(key));
    }

    /** HEAD would silently leave the retention out if the caller may not read it. */
    private Optional<Lock> retention(String key) {
        try {
            ObjectLockRetention retention = client.getObjectRetention(
                            get -> get.bucket(bucket).key(key))
                    .retention();
            return retention == null || retention.retainUntilDate() == null
                    ? Optional.empty()
                    : Optional.of(new Lock(retention.modeAsString(), retention.retainUntilDate()));
        } catch (S3Exception e) {
            if (e.statusCode() == FORBIDDEN
                    || (e.statusCode() >= INTERNAL_ERROR && e.statusCode() != NOT_IMPLEMENTED)) {
                throw e;
            }
            return Optional.empty();
        }
    }

    void extend(String key, Lock lock) {
        Optional<Lock> present = call(() -> retention(key));
        if (present.isPresent() && !present.get().mode().equals(lock.mode())) {
            throw new ObjectStoreException(
                    Problem.LOCKED,
                    "bucket '" + bucket + "' now locks objects in the mode " + lock.mode() + " instead of "
                            + present.get().mode(),
                    null);
        }
        if (present.filter(now -> !now.until().isBefore(lock.until())).isEmpty()) {
            call(() -> client.putObjectRetention(put -> put.bucket(bucket)
                    .key(key)
                    .retention(retention -> retention.mode(lock.mode()).retainUntilDate(lock.until()))));
        }
    }

    /** The caller's remedy for a denial names other permissions. */
    private <T> T call(Supplier<T> call) {
        try {
            return failures.translate(call);
        } catch (ObjectStoreException e) {
            if (e.problem() != Problem.DENIED) {
                throw e;
            }
            throw new ObjectStoreException(
                    Problem.DENIED,
                    "bucket '" + bucket + "' has versioning, and denies reading or extending an Object Lock",
                    problem -> "allow s3:GetObjectRetention and s3:PutObjectRetention",
                    e);
        }
    }
}
