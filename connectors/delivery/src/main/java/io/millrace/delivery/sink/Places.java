package io.millrace.delivery.sink;

import io.millrace.common.delivery.Buckets;
import io.millrace.common.env.RandomSource;
import io.millrace.objectstore.AzureAccount;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.objectstore.Place;
import io.millrace.objectstore.Problem;
import io.millrace.objectstore.StoreConnection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The places of a server. A delivery only names a bucket; the operator alone decides where it is and which credentials it uses. Thread-safe. */
public final class Places implements Stores, AutoCloseable {

    private static final String FILE = "file://";
    private static final Pattern STORE_URI = Pattern.compile("s3[an]?://([^/]+)/(.*)");

    private final List<Place> places;
    private final Supplier<ReservedFolders> reserved;
    private final RandomSource random;
    private final Map<Place.Target, StoreConnection> connections = new ConcurrentHashMap<>();

    /** @param places the first one that matches a bucket is used */
    public Places(List<Place> places, Supplier<ReservedFolders> reserved, RandomSource random) {
        this.reserved = reserved;
        this.places = List.copyOf(places);
        this.random = random;
    }

    @Override
    public ObjectStore sink(String bucket) {
        return store(bucket);
    }

    /** Throws {@link ObjectStoreException} if a key is in one of the {@link ReservedFolders}. The store is not contacted. */
    public void requireFree(String bucket, String key) {
        var unused = store(bucket).free(key);
    }

    /** Returns the marks in a bucket, or empty unless it is a directory. */
    public Optional<ServerMarks> marks(String bucket) {
        return places.stream()
                .filter(place -> Buckets.canBe(bucket) && place.has(bucket))
                .findFirst()
                .flatMap(place -> place.target() instanceof Place.Directory directory
                        ? Optional.of(new ServerMarks(directory.path(), bucket))
                        : Optional.empty());
    }

    private OutputStore store(String bucket) {
        Place place = place(bucket);
        List<String> root = ReservedFolders.root(place, bucket);
        return new OutputStore(
                connections
                        .computeIfAbsent(place.target(), target -> target.connect(random))
                        .bucket(bucket, Places::remedy),
                key -> reserved.get().owner(root, key));
    }

    private Place place(String bucket) {
        if (!Buckets.canBe(bucket)) {
            throw new ObjectStoreException("'" + bucket
                    + "' is not a valid bucket name; use 3 to 63 lowercase letters, digits, dots and hyphens");
        }
        return places.stream()
                .filter(candidate -> candidate.has(bucket))
                .findFirst()
                .orElseThrow(() -> new ObjectStoreException("no place is configured for the bucket '" + bucket
                        + "'; add it to delivery.places of the servers, as in " + bucket + "=https://store:9000"));
    }

    @Override
    public String location(String bucket) {
        Place.Target target = place(bucket).target();
        if (target instanceof AzureAccount) {
            throw new ObjectStoreException(
                    "the bucket '" + bucket + "' is a container in Azure, where Iceberg tables and"
                            + " the files for Redshift cannot be stored; choose a bucket that delivery.places has in S3");
        }
        return target instanceof Place.Directory directory
                ? FILE + directory.path().toAbsolutePath().normalize().resolve(bucket)
                : "s3://" + bucket;
    }

    @Override
    public Located locate(String uri) {
        Matcher inStore = STORE_URI.matcher(uri);
        if (inStore.matches()) {
            return located(inStore.group(1), "s3://" + inStore.group(1) + "/" + inStore.group(2), uri);
        }
        String file = uri.replaceFirst("^(?:file:)?/+", FILE + "/");
        for (Place place : places) {
            if (place.target() instanceof Place.Directory directory) {
                String root = (FILE + directory.path().toAbsolutePath().normalize()).replaceFirst("/?$", "/");
                String bucket =
                        file.startsWith(root) ? file.substring(root.length()).split("/", -1)[0] : "";
                if (Buckets.canBe(bucket) && place.has(bucket)) {
                    return located(bucket, file, uri);
                }
            }
        }
        throw new ObjectStoreException("the location '" + uri + "' is not in delivery.places; use s3://BUCKET/PATH"
                + " for a store, or file:///DIRECTORY/BUCKET/PATH for a directory");
    }

    private Located located(String bucket, String normalized, String uri) {
        String root = location(bucket) + "/";
        if (!normalized.startsWith(root)) {
            throw new ObjectStoreException(
                    "the location '" + uri + "' is not in delivery.places, which has the bucket '" + bucket + "' at "
                            + root + "; use a location there");
        }
        return new Located(sink(bucket), normalized.substring(root.length()));
    }

    private static String remedy(Problem problem) {
        return switch (problem) {
            case NO_DIRECTORY -> "create it on this server, mount its disk, or correct delivery.places";
            case NO_BUCKET -> "create it, or correct the bucket's name or delivery.places";
            case OTHER_REGION, NO_REGION -> "set the region in delivery.places, as in ?region=eu-west-1";
            case BAD_CREDENTIALS ->
                "check AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY of the server, or the profile in delivery.places";
            case NO_CREDENTIALS ->
                "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY for the server, or name a profile in delivery.places";
            case DENIED ->
                "this server's credentials need s3:PutObject, s3:GetObject, s3:DeleteObject and s3:AbortMultipartUpload"
                        + " on its objects, and s3:ListBucketMultipartUploads on the bucket";
            case ARCHIVED -> "restore them first, for example with 'aws s3api restore-object'";
            case NO_RESPONSE -> "check delivery.places and the network";
            case WRONG_CLOCK, BUSY, LOCKED, OTHER -> "";
        };
    }

    @Override
    public void close() {
        connections.values().forEach(StoreConnection::close);
    }
}
