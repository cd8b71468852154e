package io.millrace.server.tier;

import io.millrace.common.env.RandomSource;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.Place;
import io.millrace.objectstore.Problem;
import io.millrace.objectstore.StoreConnection;

/** The bucket or directory that {@code tier.place} names. Nothing is contacted before the first call. Thread-safe. */
public final class TierConnection implements AutoCloseable {
    private final StoreConnection connection;
    private final ObjectStore store;

    public TierConnection(Place place, RandomSource random) {
        connection = place.target().connect(random);
        store = connection.bucket(place.bucket(), TierConnection::remedy);
    }

    public ObjectStore store() {
        return store;
    }

    private static String remedy(Problem problem) {
        return switch (problem) {
            case NO_DIRECTORY -> "create it, mount its disk, or correct tier.place";
            case NO_BUCKET -> "create it, or correct tier.place";
            case OTHER_REGION, NO_REGION -> "set the region in tier.place";
            case BAD_CREDENTIALS, NO_CREDENTIALS ->
                "check AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or the profile in tier.place";
            case DENIED ->
                "the credentials need s3:ListBucket and s3:ListBucketMultipartUploads on the bucket, and s3:GetObject,"
                        + " s3:PutObject, s3:DeleteObject and s3:AbortMultipartUpload on its objects";
            case ARCHIVED -> "restore the objects, and remove the bucket's lifecycle rule";
            case NO_RESPONSE -> "check tier.place and the network";
            case WRONG_CLOCK, BUSY, LOCKED, OTHER -> "";
        };
    }

    @Override
    public void close() {
        connection.close();
    }
}
