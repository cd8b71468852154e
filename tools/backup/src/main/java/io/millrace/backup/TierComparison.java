package io.millrace.backup;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.node.tier.ObjectNames;
import io.millrace.node.tier.ObjectReader;
import io.millrace.node.tier.Substitutes;
import io.millrace.node.tier.TierOwners;
import io.millrace.objectstore.ObjectStore;
import io.millrace.proto.storage.v1.ObjectRow;
import io.millrace.proto.storage.v1.ObjectState;
import io.millrace.server.tier.PlaceProbe;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The differences between the rows of objects and a tier.
 *
 * @param objects the number of objects that must exist
 * @param bytes their size
 * @param substituted the number of them that an erasure has replaced, and whose substitutes are there
 * @param faults a sentence for each one that is missing or corrupt
 * @param missing the keys of the missing ones
 * @param unused the keys under the cluster's own ID that no row names
 */
public record TierComparison(
        long objects, long bytes, long substituted, List<String> faults, Set<String> missing, List<String> unused) {

    /**
     * Compares a cluster that may be running. Its rows are fetched before and after the listing, so that objects that come or
     * go meanwhile are not reported.
     *
     * @param acceptsSubstitute selects the objects that another cluster may have replaced
     * @param keys returns the number of data keys of a stream, if it must be checked that a substitute needs no later one
     * @param read whether to download the objects and verify their hashes
     */
    public static TierComparison of(
            ObjectStore store,
            TierOwners owners,
            String clusterId,
            Supplier<List<ObjectRow>> rows,
            Predicate<ObjectRow> acceptsSubstitute,
            LongFunction<Optional<Integer>> keys,
            boolean read) {
        List<ObjectRow> before = rows.get();
        NavigableMap<String, ObjectStore.Entry> listed = new TreeMap<>();
        Stream.of(
                        Stream.of(clusterId),
                        owners.lineage().stream(),
                        before.stream().map(ObjectRow::getClusterId))
                .flatMap(ids -> ids)
                .distinct()
                .forEach(owner -> store.entries(owner + "/", "", ObjectStore.UNLIMITED)
                        .forEach(entry -> listed.put(entry.key(), entry)));
        Substitutes substitutes = new Substitutes(
                store,
                owners,
                prefix -> List.copyOf(
                        listed.subMap(prefix, prefix + Character.MAX_VALUE).values()));
        Map<String, ObjectRow> stored = stored(before);
        Map<String, String> faults = new TreeMap<>();
        Map<String, ObjectRow> substituted = new HashMap<>();
        stored.forEach((key, row) -> {
            if (!listed.containsKey(key) && acceptsSubstitute.test(row)) {
                substitutes
                        .of(row)
                        .filter(other -> isComplete(substitutes, other))
                        .ifPresent(other -> substituted.put(key, other));
            }
            ObjectRow actual = substituted.getOrDefault(key, row);
            fault(store, actual, listed.get(ObjectNames.key(actual)), read)
                    .or(() -> keys.apply(row.getStreamUid())
                            .filter(count -> substituted.containsKey(key))
                            .flatMap(count -> keyFault(store, actual, count)))
                    .ifPresent(fault -> faults.put(key, fault));
        });
        List<ObjectRow> after = rows.get();
        faults.keySet().retainAll(stored(after).keySet());
        Set<String> named = Stream.of(before, after, substituted.values())
                .flatMap(Collection::stream)
                .map(ObjectNames::baseKey)
                .collect(Collectors.toSet());
        return new TierComparison(
                stored.size(),
                stored.values().stream().mapToLong(ObjectRow::getBytes).sum(),
                substituted.size(),
                List.copyOf(faults.values()),
                faults.keySet().stream().filter(key -> !listed.containsKey(key)).collect(Collectors.toSet()),
                listed.values().stream()
                        .filter(entry ->
                                entry.key().startsWith(clusterId + "/") && !PlaceProbe.isOwnObject(entry.key()))
                        .filter(entry -> ObjectNames.parse(entry)
                                .map(ObjectNames::baseKey)
                                .filter(named::contains)
                                .isEmpty())
                        .map(ObjectStore.Entry::key)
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

    private static boolean isComplete(Substitutes substitutes, ObjectRow substitute) {
        try {
            return !substitutes.lacksRecords(substitute);
        } catch (MillraceException e) {
            if (e.code() != ErrorCode.CORRUPT) {
                throw e;
            }
            return false;
        }
    }

    private static Optional<String> fault(
            ObjectStore store, ObjectRow row, ObjectStore.@Nullable Entry listed, boolean read) {
        if (listed == null || listed.size() != row.getBytes()) {
            return Optional.of("The object " + ObjectNames.key(row)
                    + (listed == null
                            ? " is missing."
                            : " has " + listed.size() + " bytes instead of " + row.getBytes() + "."));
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

    /** Earlier versions encrypted a substitute with the newest data key. */
    private static Optional<String> keyFault(ObjectStore store, ObjectRow substitute, int keys) {
        try {
            return ObjectReader.latestKey(store, substitute) <= keys
                    ? Optional.empty()
                    : Optional.of(
                            "The object " + ObjectNames.key(substitute)
                                    + " was rewritten by an erasure with a data key that is newer than this backup. Later backups have that key, and 'millrace cluster backup --from-tier --base' adds it from the tier's catalog.");
        } catch (MillraceException corrupt) {
            return Optional.of(String.valueOf(corrupt.getMessage()));
        }
    }
}
