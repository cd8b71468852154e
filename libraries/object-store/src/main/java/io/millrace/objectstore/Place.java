package io.millrace.objectstore;

import io.millrace.common.env.RandomSource;
import io.millrace.common.file.UserPath;
import java.net.URI;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Where the objects of some buckets go, as the operator has written it: {@code [BUCKET=]TARGET}. The target is the absolute path of a directory,
 * the URL of an S3 store, {@code amazon:REGION} or {@code azure:ACCOUNT}.
 *
 * @param written the whole text
 * @param bucket name of the bucket; {@code *} at its beginning or its end stands for anything, and alone for all
 * @param target which kind of place it is
 */
public record Place(String written, String bucket, Target target) {

    private static final Pattern FORM =
            Pattern.compile("(?:([a-z0-9][a-z0-9.-]*\\*?|\\*[a-z0-9.-]*)=)?((?:/|~|https?://|amazon:|azure:).*)");
    private static final Pattern CREDENTIALS = Pattern.compile("://.*@");
    private static final Map<String, String> OPTIONS =
            Map.of("region", ".+", "path-style", "true|false", "profile", ".+");
    private static final String AMAZON = "amazon:";
    private static final String AZURE = "azure:";

    /** What a place is. */
    public sealed interface Target permits Directory, Store, AzureAccount {

        /**
         * Creates a client.
         *
         * @param random names the temporary files of a directory
         */
        StoreConnection connect(RandomSource random);
    }

    /** Files of this machine, or of what is mounted there. */
    public record Directory(Path path) implements Target {

        /** A bucket is a subdirectory, and {@code *} is the directory itself. */
        @Override
        public StoreConnection connect(RandomSource random) {
            return (bucket, remedies) ->
                    new DirectoryObjectStore(path, bucket.equals("*") ? "" : bucket, random::nextLong, remedies);
        }
    }

    /**
     * An S3 store.
     *
     * @param endpoint its URL; empty: Amazon's
     * @param pathStyle whether the bucket stands in the path of addresses, not in the host name
     * @param profile of the files that every AWS tool reads, for credentials; empty: those of the server's environment
     */
    public record Store(Optional<URI> endpoint, String region, boolean pathStyle, Optional<String> profile)
            implements Target {

        /** The machine's role is used only for Amazon S3: elsewhere the metadata address may not respond, or may belong to someone else. */
        @Override
        public StoreConnection connect(RandomSource random) {
            return new S3Connection(
                    new S3Settings(endpoint, Optional.of(region), pathStyle, profile, endpoint.isEmpty()));
        }
    }

    /**
     * Reads one.
     *
     * @throws IllegalArgumentException that says what is wrong and what to write
     */
    public static Place parse(String written) {
        if (CREDENTIALS.matcher(written).find()) {
            throw new IllegalArgumentException("a URL has credentials in it; leave them out, and give the server"
                    + " AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or the place a profile");
        }
        Matcher form = FORM.matcher(written);
        if (!form.matches()) {
            throw wrong(written, "is not a place");
        }
        String bucket = form.group(1) == null ? "*" : form.group(1);
        String target = form.group(2);
        if (target.startsWith(AZURE)) {
            return new Place(
                    written,
                    bucket,
                    AzureAccount.parse(PlaceSyntax.withoutOptions(target).substring(AZURE.length()), written));
        }
        return new Place(
                written,
                bucket,
                target.startsWith("/") || target.startsWith("~")
                        ? new Directory(UserPath.of(target))
                        : store(written, target));
    }

    private static IllegalArgumentException wrong(String written, String problem) {
        return new IllegalArgumentException(
                "'" + PlaceSyntax.withoutOptions(written) + "' " + problem
                        + "; write BUCKET=/absolute/directory, BUCKET=https://store:port, BUCKET=amazon:REGION or CONTAINER=azure:ACCOUNT");
    }

    private static Target store(String written, String target) {
        String address = PlaceSyntax.withoutOptions(target);
        Map<String, String> options =
                PlaceSyntax.options(written, OPTIONS, "region=NAME, path-style=true or false, profile=NAME");
        Optional<String> profile = Optional.ofNullable(options.get("profile"));
        if (address.startsWith(AMAZON)) {
            String region = address.substring(AMAZON.length());
            if (!region.matches("[a-z0-9-]+") || options.containsKey("region")) {
                throw wrong(written, "names no region");
            }
            return new Store(
                    Optional.empty(),
                    region,
                    options.getOrDefault("path-style", "false").equals("true"),
                    profile);
        }
        return new Store(
                Optional.of(PlaceSyntax.url(address)
                        .orElseThrow(() -> wrong(written, "has no URL like https://minio.example:9000"))),
                options.getOrDefault("region", S3Settings.DEFAULT_REGION),
                options.getOrDefault("path-style", "true").equals("true"),
                profile);
    }

    /** Whether objects of the bucket go here. */
    public boolean has(String name) {
        if (bucket.startsWith("*")) {
            return name.endsWith(bucket.substring(1));
        }
        return bucket.endsWith("*") ? name.startsWith(bucket.substring(0, bucket.length() - 1)) : name.equals(bucket);
    }

    /** As it was written. */
    @Override
    public String toString() {
        return written;
    }
}
