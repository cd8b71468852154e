package io.millrace.backup.place;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.common.delivery.Buckets;
import io.millrace.objectstore.AzureAccount;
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
 */
record BucketAddress(String store, String bucket, String prefix, String options) {

    static final String S3 = "s3://";
    static final String AZURE = "azure://";

    private static final Pattern IN_S3 = Pattern.compile("(s3://)(" + Buckets.NAME + ")(?:/(.*))?()");
    private static final Pattern IN_AZURE =
            Pattern.compile("(azure://[^/?@]+/)([a-z0-9][a-z0-9-]{1,61}[a-z0-9])(?:/([^?\\\\]*))?(\\?.*|)");

    /**
     * Reads {@code s3://BUCKET/PREFIX} or {@code azure://ACCOUNT/CONTAINER/PREFIX?OPTIONS}. The prefix is optional.
     *
     * @throws CommandFailure when it is neither
     */
    static BucketAddress parse(String text) {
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
                matcher.group(1), matcher.group(2), prefix.isEmpty() ? "" : prefix + "/", matcher.group(4));
    }

    /** Returns the storage account, if this is an address in Azure. */
    Optional<AzureAccount> account() {
        if (!store.startsWith(AZURE)) {
            return Optional.empty();
        }
        try {
            return Optional.of(AzureAccount.parse(store.substring(AZURE.length(), store.length() - 1), toString()));
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage(String.valueOf(e.getMessage()));
        }
    }

    /** Key of the object of that name. */
    String key(String name) {
        return prefix + name;
    }

    /** Address of the object of that name; without one its own. */
    String locate(String name) {
        String whole = store + bucket + "/" + key(name);
        return (whole.endsWith("/") ? whole.substring(0, whole.length() - 1) : whole) + options;
    }

    @Override
    public String toString() {
        return locate("");
    }
}
