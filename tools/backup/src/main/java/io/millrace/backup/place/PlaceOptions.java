package io.millrace.backup.place;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.Problem;
import io.millrace.objectstore.RetryingStore;
import io.millrace.objectstore.S3Connection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import picocli.CommandLine.Mixin;

/** The options of commands that use a place of backups. */
public final class PlaceOptions {

    private static final Pattern URL = Pattern.compile("[A-Za-z][A-Za-z0-9+.-]*://");

    @Mixin
    private final S3Options s3 = new S3Options();

    private UnaryOperator<ObjectStore> retries = UnaryOperator.identity();

    /** Makes the places that are opened from now on wait for a store that fails for a while. */
    public PlaceOptions waiting(RetryingStore.Waiter waiter) {
        retries = store -> new RetryingStore(store, waiter);
        return this;
    }

    /**
     * Opens a place to read.
     *
     * @param location a directory, s3://BUCKET/PREFIX or azure://ACCOUNT/CONTAINER/PREFIX
     */
    public BackupPlace open(String location) {
        return open(location, Scratch.chosen(Path.of(System.getProperty("java.io.tmpdir"))));
    }

    /**
     * Opens a place to read and to write.
     *
     * @param location a directory, s3://BUCKET/PREFIX or azure://ACCOUNT/CONTAINER/PREFIX
     * @param scratch for files on their way to a store
     */
    public BackupPlace open(String location, Scratch scratch) {
        if (location.isBlank()) {
            throw CommandFailure.usage(
                    "the place of the backups is empty; write a directory, s3://BUCKET/PREFIX or azure://ACCOUNT/CONTAINER/PREFIX");
        }
        if (!isBucket(location)) {
            // An earlier release has taken such an address for a directory.
            if (URL.matcher(location).lookingAt() && !Files.isDirectory(Path.of(location))) {
                throw CommandFailure.usage("backups cannot be at an address that begins with "
                        + location.substring(0, location.indexOf(':') + 3)
                        + "; write a directory, s3://BUCKET/PREFIX or azure://ACCOUNT/CONTAINER/PREFIX. For other stores, such as"
                        + " Google Cloud Storage, use s3:// with --s3-endpoint");
            }
            if (location.contains("?as-of=") && !Files.isDirectory(Path.of(location))) {
                throw CommandFailure.usage(
                        "as-of is only for s3:// and azure://, because a directory keeps no versions");
            }
            return new DirectoryPlace(Path.of(location));
        }
        BucketAddress address = BucketAddress.parse(location);
        return address.account()
                .map(account ->
                        new BucketPlace(account.connect(), PlaceOptions::azureRemedy, address, scratch, retries))
                .orElseGet(() ->
                        new BucketPlace(new S3Connection(s3.settings()), S3Options::remedy, address, scratch, retries));
    }

    /** Returns whether a location is in an object store, and not a directory. */
    public static boolean isBucket(String location) {
        return location.startsWith(BucketAddress.S3) || location.startsWith(BucketAddress.AZURE);
    }

    private static String azureRemedy(Problem problem) {
        return problem == Problem.NO_BUCKET
                ? "create it, or correct its name"
                : "check the account's name, the option ?endpoint=URL and the network";
    }
}
