package io.millrace.backup.place;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.objectstore.AzureAccount;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.Problem;
import io.millrace.objectstore.RetryingStore;
import io.millrace.objectstore.S3Connection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.Mixin;

/** The options of commands that use a place of backups. */
public final class PlaceOptions {

    private static final Pattern URL = Pattern.compile("[A-Za-z][A-Za-z0-9+.-]*://");

    /** A place, the time of one of its backups, and any options. */
    private static final Pattern BY_TIME = Pattern.compile("([^?]*/|)(" + BackupName.TIME + ")/*(\\?.*|)");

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
     * Opens a backup or a place of backups to read. The time with which the name of a backup begins stands for the whole name.
     *
     * @throws CommandFailure if several backups have that time
     */
    public BackupPlace openBackup(String location) throws IOException {
        BackupPlace named = open(location);
        Matcher parts = BY_TIME.matcher(location);
        if (!parts.matches()) {
            return named;
        }
        try (named) {
            if ((isBucket(location) || Files.isDirectory(Path.of(location))) && named.exists(BackupPlace.MANIFEST)) {
                return open(location);
            }
        }
        String options = parts.group(3);
        return open(parts.group(1) + wholeName(parts.group(1) + options, parts.group(2)) + options);
    }

    private String wholeName(String parent, String time) throws IOException {
        try (BackupPlace place = open(parent.isEmpty() ? "." : parent)) {
            List<String> names = place.folders().stream()
                    .filter(folder -> folder.startsWith(time) && place.exists(folder + "/" + BackupPlace.MANIFEST))
                    .toList();
            if (names.size() > 1) {
                throw CommandFailure.usage("several backups in " + place.locate("") + " have the time " + time
                        + "; name one of " + String.join(", ", names));
            }
            return names.isEmpty() ? time : names.get(0);
        }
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
                .map(account -> new BucketPlace(
                        account.connect(), PlaceOptions::azureRemedy, address, scratch, retries, storeOf(location)))
                .orElseGet(() -> new BucketPlace(
                        new S3Connection(s3.settings()),
                        S3Options::remedy,
                        address,
                        scratch,
                        retries,
                        storeOf(location)));
    }

    /** Returns the {@linkplain BackupPlace#store store} that {@link #open} would use, without contacting it. */
    public String storeOf(String location) {
        return !isBucket(location)
                ? ""
                : BucketAddress.parse(location)
                        .account()
                        .map(AzureAccount::endpoint)
                        .or(() -> s3.settings().endpoint())
                        .map(url -> String.valueOf(url.getAuthority())
                                .replaceFirst(".*@", "")
                                .toLowerCase(Locale.ROOT))
                        .orElse("Amazon S3");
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
