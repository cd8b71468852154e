package io.millrace.backup;

import io.millrace.common.error.MillraceException;
import io.millrace.node.tier.ObjectNames;
import io.millrace.node.tier.ObjectReader;
import io.millrace.objectstore.ObjectStore;
import io.millrace.proto.storage.v1.ObjectRow;
import io.millrace.proto.storage.v1.ObjectState;
import io.millrace.server.tier.PlaceProbe;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The differences between the rows of objects and a tier.
 *
 * @param objects the number of objects that must exist
 * @param bytes their size
 * @param faults a sentence for each one that is missing or corrupt
 * @param unused the keys under the cluster's own ID that no row names
 */
public record TierComparison(long objects, long bytes, List<String> faults, List<String> unused) {

    /**
     * Compares a cluster that may be running. Its rows are fetched before and after the listing, so that objects that come or
     * go meanwhile are not reported.
     *
     * @param read whether to download the objects and verify their hashes
     */
    public static TierComparison of(ObjectStore store, String clusterId, Supplier<List<ObjectRow>> rows, boolean read) {
        List<ObjectRow> before = rows.get();
        Map<String, Long> sizes = new TreeMap<>();
        Stream.concat(Stream.of(clusterId), before.stream().map(ObjectRow::getClusterId))
                .distinct()
                .forEach(owner -> store.entries(owner + "/", "", ObjectStore.UNLIMITED)
                        .forEach(entry -> sizes.put(entry.key(), entry.size())));
        Map<String, ObjectRow> stored = stored(before);
        Map<String, String> faults = new TreeMap<>();
        stored.forEach(
                (key, row) -> fault(store, row, sizes.get(key), read).ifPresent(fault -> faults.put(key, fault)));
        List<ObjectRow> after = rows.get();
        faults.keySet().retainAll(stored(after).keySet());
        Stream.concat(before.stream(), after.stream()).map(ObjectNames::key).forEach(sizes::remove);
        return new TierComparison(
                stored.size(),
                stored.values().stream().mapToLong(ObjectRow::getBytes).sum(),
                List.copyOf(faults.values()),
                sizes.keySet().stream()
                        .filter(key -> key.startsWith(clusterId + "/") && !PlaceProbe.isOwnObject(key))
                        .toList());
    }

    /** Returns whether readers need an object. One whose loss an operator has accepted is no longer a fault. */
    static boolean mustExist(ObjectRow row) {
        return row.getState() == ObjectState.OBJECT_STATE_STORED && row.getSkippedCount() == 0;
    }

    private static Map<String, ObjectRow> stored(List<ObjectRow> rows) {
        return rows.stream()
                .filter(TierComparison::mustExist)
                .collect(Collectors.toMap(ObjectNames::key, row -> row, (first, again) -> first));
    }

    private static Optional<String> fault(ObjectStore store, ObjectRow row, @Nullable Long size, boolean read) {
        if (size == null || size != row.getBytes()) {
            return Optional.of("The object " + ObjectNames.key(row)
                    + (size == null ? " is missing." : " has " + size + " bytes instead of " + row.getBytes() + "."));
        }
        try {
            if (read) {
                ObjectReader.verify(store, row);
            }
            return Optional.empty();
        } catch (MillraceException corrupt) {
            return Optional.of(String.valueOf(corrupt.getMessage()));
        }
    }
}
