package io.millrace.backup.place;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.common.delivery.Buckets;
import io.millrace.objectstore.AzureAccount;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.PastStore;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A bucket or an Azure container, or what begins with a prefix in it.
 *
 * @param store what stands before the bucket's name in an address
 * @param bucket name of the bucket
 * @param prefix empty, or ends with '/'
 * @param options empty, or begins with '?'
 * @param asOf the time of the versions that are read, if not the current ones
 */
record BucketAddress(String store, String bucket, String prefix, String options, Optional<Instant> asOf) {

    static final String S3 = "s3://";
    static final String AZURE = "azure://";

    private static final Pattern AS_OF = Pattern.compile("([?&])as-of=([^&]*)(&?)");
    private static final Pattern IN_S3 = Pattern.compile("(s3://)(" + Buckets.NAME + ")(?:/(.*))?()");
    private static final Pattern IN_AZURE =
            Pattern.compile("(azure://[^/?@]+/)([a-z0-9][a-z0-9-]{1,61}[a-z0-9])(?:/([^?\\\\]*))?(\\?.*|)");

    /**
     * Reads {@code s3://BUCKET/PREFIX} or {@code azure://ACCOUNT/CONTAINER/PREFIX?OPTIONS}. The prefix is optional. Both may have the
     * option {@code as-of=TIME}.
     *
     * @throws CommandFailure when it is neither
     */
    static BucketAddress parse(String text) {
        Matcher option = AS_OF.matcher(text);
        if (!option.find()) {
            return parse(text, Optional.empty());
        }
        if (!text.startsWith(AZURE) && !option.group(3).isEmpty()) {
            throw CommandFailure.usage("an address with s3:// takes no other option than as-of");
        }
        Instant time = time(option.group(2));
        return parse(option.replaceFirst(option.group(3).isEmpty() ? "" : "$1"), Optional.of(time));
    }

    private static Instant time(String text) {
        try {
            return OffsetDateTime.parse(text).toInstant();
        } catch (DateTimeParseException e) {
            throw CommandFailure.usage("as-of is '" + text + "', but must be a time like 2026-07-01T12:00:00Z");
        }
    }

    private static BucketAddress parse(String text, Optional<Instant> asOf) {
        boolean inAzure = text.startsWith(AZURE);
        Matcher matcher = (inAzure ? IN_AZURE : IN_S3).matcher(text);
        if (!matcher.matches()) {
            // What follows a question mark may be a signature.
            throw CommandFailure.usage(
                    inAzure
                            ? "'" + text.replaceFirst("(?s)\\?.*", "")
                                    + "' is not azure://ACCOUNT/CONTAINER/PREFIX; a container name has 3 to 63 lowercase"
                                    + " letters, digits and hyphens, and a prefix has no backslash"
                            : "'" + text + "' is not s3://BUCKET/PREFIX; a bucket name has 3 to 63 lowercase letters,"
                                    + " digits, dots and hyphens");
        }
        String prefix = matcher.group(3) == null ? "" : matcher.group(3).replaceAll("^/+|/+$", "");
        return new BucketAddress(
                matcher.group(1), matcher.group(2), prefix.isEmpty() ? "" : prefix + "/", matcher.group(4), asOf);
    }

    /** Returns the storage account, if this is an address in Azure. */
    Optional<AzureAccount> account() {
        if (!store.startsWith(AZURE)) {
            return Optional.empty();
        }
        try {
            return Optional.of(
                    AzureAccount.parse(store.substring(AZURE.length(), store.length() - 1), withoutTime("")));
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()));
        }
    }

    /** Returns the bucket at the time that this address names. */
    ObjectStore view(ObjectStore current) {
        return asOf.<ObjectStore>map(time -> new PastStore(current, time)).orElse(current);
    }

    /** Returns the address of the folder that has this one. */
    BucketAddress parent() {
        return new BucketAddress(store, bucket, prefix.replaceFirst("[^/]*/$", ""), options, asOf);
    }

    /** Returns the address of the last version of every file, deleted or not. */
    BucketAddress withAllVersions() {
        return new BucketAddress(store, bucket, prefix, options, Optional.of(Instant.MAX));
    }

    /** Returns the address without options. */
    String name() {
        return new BucketAddress(store, bucket, prefix, "", Optional.empty()).locate("");
    }

    /** Key of the object of that name. */
    String key(String name) {
        return prefix + name;
    }

    /** Address of the object of that name; without one its own. */
    String locate(String name) {
        return withoutTime(name)
                + asOf.filter(time -> !time.equals(Instant.MAX))
                        .map(time -> (options.isEmpty() ? "?" : "&") + "as-of=" + time)
                        .orElse("");
    }

    private String withoutTime(String name) {
        String whole = store + bucket + "/" + key(name);
        return (whole.endsWith("/") ? whole.substring(0, whole.length() - 1) : whole) + options;
    }

    @Override
    public String toString() {
        return locate("");
    }
}
