package io.millrace.delivery.destination.iceberg;

import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.iceberg.Snapshot;
import org.apache.iceberg.SnapshotRef;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.TableProperties;

/** Chooses the snapshots of a delivery that a table no longer needs. Those of other writers are left to them. Pure. */
final class SnapshotExpiry {

    /** The entry of a snapshot's summary with the ID of the delivery that wrote it. */
    static final String WRITER = "millrace.delivery-id";
    /** The table property that limits a delivery's snapshots whatever their age, because each commit rewrites their list. */
    static final String MAX_SNAPSHOTS = "millrace.max-snapshots";

    private static final int DEFAULT_MAX_SNAPSHOTS = 1000;
    /** These take about half of the metadata that Glue allows. */
    private static final int DEFAULT_MAX_MANAGED_SNAPSHOTS = 10_000;

    private SnapshotExpiry() {}

    /** Returns whether files and snapshots may be removed. Catalogs that share them between tables forbid that. */
    static boolean isAllowed(TableMetadata table) {
        return table.propertyAsBoolean(TableProperties.GC_ENABLED, TableProperties.GC_ENABLED_DEFAULT);
    }

    static List<Long> expired(TableMetadata table, String deliveryId, long nowMillis) {
        return expired(table, deliveryId, nowMillis, DEFAULT_MAX_SNAPSHOTS);
    }

    /**
     * Returns those that must go although the catalog expires snapshots by their age. Its maintenance may be off, blocked or too slow, and
     * Amazon's catalogs reject a table with too much metadata.
     */
    static List<Long> excess(TableMetadata table, String deliveryId) {
        return expired(table, deliveryId, 0, DEFAULT_MAX_MANAGED_SNAPSHOTS);
    }

    private static List<Long> expired(TableMetadata table, String deliveryId, long nowMillis, int defaultMax) {
        SnapshotRef main = table.ref(SnapshotRef.MAIN_BRANCH);
        if (main == null || !isAllowed(table)) {
            return List.of();
        }
        long maxAge = Objects.requireNonNullElse(
                main.maxSnapshotAgeMs(),
                table.propertyAsLong(TableProperties.MAX_SNAPSHOT_AGE_MS, TableProperties.MAX_SNAPSHOT_AGE_MS_DEFAULT));
        int min = Objects.requireNonNullElse(
                main.minSnapshotsToKeep(), table.propertyAsInt(TableProperties.MIN_SNAPSHOTS_TO_KEEP, 1));
        int max = table.propertyAsInt(MAX_SNAPSHOTS, defaultMax);
        ManifestNames names = new ManifestNames(deliveryId);
        Set<Long> named =
                table.refs().values().stream().map(SnapshotRef::snapshotId).collect(Collectors.toSet());
        List<Snapshot> newestFirst = table.snapshots().stream()
                .filter(it ->
                        it.summary() != null && deliveryId.equals(it.summary().get(WRITER)))
                .sorted(Comparator.comparingLong(Snapshot::sequenceNumber).reversed())
                .toList();
        // Readers began with a snapshot until the next one came, so its age counts from then. A quiet table would
        // otherwise lose the files
        // of its running queries right after a merge.
        return IntStream.range(Math.max(1, min), newestFirst.size())
                .filter(rank -> rank >= max || nowMillis - millis(newestFirst.get(rank - 1), names) > maxAge)
                .mapToObj(rank -> newestFirst.get(rank).snapshotId())
                .filter(id -> !named.contains(id))
                .toList();
    }

    /** Returns the time of a snapshot by the delivery's clock. Iceberg's library stamps it with a clock of its own. */
    private static long millis(Snapshot snapshot, ManifestNames names) {
        String list = snapshot.manifestListLocation();
        return names.millis(list.substring(list.lastIndexOf('/') + 1)).orElse(snapshot.timestampMillis());
    }
}
