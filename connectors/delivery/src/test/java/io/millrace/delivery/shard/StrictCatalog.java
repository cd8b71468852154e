package io.millrace.delivery.shard;

import io.millrace.delivery.destination.CatalogKind;
import io.millrace.delivery.destination.CatalogSettings;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.iceberg.PartitionSpec;
import org.apache.iceberg.Schema;
import org.apache.iceberg.Snapshot;
import org.apache.iceberg.SnapshotRef;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.TableMetadataParser;
import org.apache.iceberg.exceptions.BadRequestException;
import org.apache.iceberg.exceptions.ServiceFailureException;
import org.apache.iceberg.rest.requests.CreateTableRequest;

/**
 * The rules that a vendor's catalog adds to those of {@link MemoryCatalog}, with its default maintenance. They come from the sources
 * that are named here, and not from the services. Both also allow only one level of namespaces, which is not enforced.
 */
enum StrictCatalog {
    /** Iceberg's own handlers alone. */
    STANDARD("", "", Integer.MAX_VALUE),
    /** "Considerations and limitations when using AWS Glue Iceberg REST Catalog APIs". Its optimizers are off by default. */
    GLUE("glue", "123456789012", 20_000_000),
    /** The Amazon S3 User Guide, "Maintenance for tables" and "Maintenance for table buckets". Athena reads it through Glue. */
    S3_TABLES("s3tables", "arn:aws:s3tables:eu-west-1:123456789012:bucket/lake", 20_000_000);

    private static final Duration MAX_SNAPSHOT_AGE = Duration.ofHours(120);

    private final String signingName;
    private final String warehouse;
    private final int maxMetadataBytes;

    StrictCatalog(String signingName, String warehouse, int maxMetadataBytes) {
        this.signingName = signingName;
        this.warehouse = warehouse;
        this.maxMetadataBytes = maxMetadataBytes;
    }

    /** Returns the settings of servers for this catalog, without the signatures, which need credentials. */
    CatalogSettings settings(String url, boolean isManaged) {
        return new CatalogSettings(
                url, "", "", warehouse, "", "", Optional.empty(), CatalogKind.of(signingName, warehouse), isManaged);
    }

    void checkCreation(CreateTableRequest request) {
        // Issue 1128 of duckdb-iceberg
        if (this == GLUE && request.location() == null) {
            throw new BadRequestException("Location information cannot be null while creating an iceberg table");
        }
        // Pull request 26650 of Redpanda
        if (this == GLUE && hasNestedSource(request.spec(), request.schema())) {
            throw new ServiceFailureException("Internal server error");
        }
    }

    void checkAccess(Supplier<TableMetadata> table) {
        if (this != STANDARD && TableMetadataParser.toJson(table.get()).length() > maxMetadataBytes) {
            throw new BadRequestException("The metadata of the table is too large");
        }
    }

    boolean canAthenaQuery(TableMetadata table) {
        String names = table.schema().idToName().values().toString();
        return !hasNestedSource(table.spec(), table.schema())
                && (this != S3_TABLES || names.equals(names.toLowerCase(Locale.ROOT)));
    }

    private static boolean hasNestedSource(PartitionSpec partitions, Schema schema) {
        return partitions.fields().stream().anyMatch(it -> schema.asStruct().field(it.sourceId()) == null);
    }

    /**
     * Runs the snapshot management and the removal of unreferenced files, as if the lake had been idle for some time. Iceberg stamps
     * snapshots with the real clock, so the simulated one does not age them.
     *
     * @return false if the snapshot management has failed
     */
    boolean maintain(TestLake lake, Duration idle) {
        if (this != S3_TABLES) {
            return true;
        }
        TableMetadata table = lake.metadata();
        boolean isBlocked = table.properties().containsKey("history.expire.max-snapshot-age-ms")
                || table.properties().containsKey("history.expire.min-snapshots-to-keep")
                || !Set.of(SnapshotRef.MAIN_BRANCH).containsAll(table.refs().keySet());
        if (!isBlocked && idle.compareTo(MAX_SNAPSHOT_AGE) > 0) {
            List<Snapshot> old = table.snapshots().stream()
                    .filter(it -> !it.equals(table.currentSnapshot()))
                    .toList();
            lake.goBackTo(TableMetadata.buildFrom(table).removeSnapshots(old).build());
        }
        if (idle.toDays() >= 3) {
            Set<String> used = lake.usedKeys();
            String folder = table.location().substring(TestLake.BUCKET.length()) + "/";
            lake.objects.keySet().removeIf(key -> key.startsWith(folder) && !used.contains(key));
        }
        return !isBlocked;
    }
}
