package io.millrace.delivery.destination.iceberg;

import io.millrace.common.hash.MessageDigests;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Names a delivery's manifests and manifest lists. Some stores accept only Iceberg's usual names in the metadata folder, which
 * have room for nothing but a UUID. Its 32 digits therefore hold what {@link OrphanFiles} needs: 12 of a hash of the delivery's
 * ID, 11 of the time, and 9 random ones. Immutable.
 *
 * <p>The table buckets of SeaweedFS are such a store, and refuse other folders too. The cleanup must still tell a delivery's
 * files from those of other writers, and know their age without trusting the store's clock. It therefore lists the manifest
 * lists of all writers. It cannot be left to the catalog, because a JDBC catalog has none.
 *
 * <p>For the same stores, rejected records wait for their commit in the delivery's data folder, in a file without an extension.
 * Deliveries from before feature level 8 keep them in {@code metadata/millrace-ID}, because earlier servers would take a file
 * that they cannot find for one that was published.
 */
final class ManifestNames {
    private static final String LISTS = "snap-";
    private static final Pattern RANDOM_ID =
            Pattern.compile("\\p{XDigit}{8}(?:-\\p{XDigit}{4}){3}-\\p{XDigit}{3}(\\p{XDigit}{9})");

    private final String owner;
    private final Pattern ownName;

    ManifestNames(String deliveryId) {
        byte[] hash = MessageDigests.sha256().digest(deliveryId.getBytes(StandardCharsets.UTF_8));
        owner = HexFormat.of().formatHex(hash, 0, 4) + "-" + HexFormat.of().formatHex(hash, 4, 6) + "-";
        ownName = Pattern.compile("(?:" + LISTS + "\\d+-\\d+-)?" + owner
                + "(\\p{XDigit}{4}-\\p{XDigit}{4}-\\p{XDigit}{3})\\p{XDigit}{9}(?:-m\\d+)?\\.avro");
    }

    /** Returns one of Iceberg's names as that of a file of the delivery. */
    String marked(String name, long millis) {
        String time =
                String.format(Locale.ROOT, "%04x-%04x-%03x", millis >> 28, (millis >> 12) & 0xffff, millis & 0xfff);
        return RANDOM_ID.matcher(name).replaceFirst(owner + time + "$1");
    }

    /** Returns the time in the name of a file of the delivery, or empty for any other name. */
    OptionalLong millis(String name) {
        Matcher parts = ownName.matcher(name);
        return parts.matches()
                ? OptionalLong.of(Long.parseLong(parts.group(1).replace("-", ""), 16))
                : OptionalLong.empty();
    }

    /** Returns how the names can begin. */
    List<String> prefixes() {
        return List.of(owner, LISTS);
    }
}
