package io.millrace.delivery.destination.iceberg;

import io.millrace.delivery.destination.CatalogKind;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.iceberg.SnapshotRef;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.TableProperties;

/** Finds what Amazon's catalogs accept in a table, but then fail on. Each warning continues "The table NAME". Pure. */
final class AmazonTables {

    /** Glue rejects all requests to a table with more, including those that would shrink it. */
    private static final int MAX_METADATA_MB = 20;

    private static final int WARNING_METADATA_MB = 15;

    private AmazonTables() {}

    static Optional<String> sizeWarning(CatalogKind catalog, long metadataBytes) {
        return catalog.isAmazon() && metadataBytes > WARNING_METADATA_MB * 1_000_000L
                ? Optional.of(
                        "has " + metadataBytes / 1_000_000 + " MB of metadata, and Glue rejects tables with more than "
                                + MAX_METADATA_MB + " MB; expire its snapshots sooner")
                : Optional.empty();
    }

    static List<String> warnings(CatalogKind catalog, TableMetadata table) {
        List<String> warnings = new ArrayList<>();
        if (catalog != CatalogKind.S3_TABLES) {
            return warnings;
        }
        Stream.concat(
                        Stream.of(TableProperties.MAX_SNAPSHOT_AGE_MS, TableProperties.MIN_SNAPSHOTS_TO_KEEP)
                                .filter(table.properties()::containsKey)
                                .map(name -> "property " + name),
                        table.refs().keySet().stream()
                                .filter(name -> !name.equals(SnapshotRef.MAIN_BRANCH))
                                .map(name -> "tag or branch " + name))
                .forEach(cause ->
                        warnings.add("has the " + cause + ", so S3 Tables expires none of its snapshots; remove it"));
        List<String> capitalized = table.schema().idToName().values().stream()
                .filter(name -> !name.equals(name.toLowerCase(Locale.ROOT)))
                .sorted()
                .toList();
        if (!capitalized.isEmpty()) {
            warnings.add("has capital letters in the columns " + capitalized
                    + ", so Athena cannot query it; rename them in lower case, and the delivery still fills them");
        }
        return warnings;
    }
}
