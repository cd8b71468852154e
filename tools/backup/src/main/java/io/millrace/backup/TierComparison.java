package io.millrace.backup;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.node.tier.ObjectNames;
import io.millrace.node.tier.ObjectReader;
import io.millrace.node.tier.Substitutes;
import io.millrace.node.tier.TierOwners;
import io.millrace.node.tier.TieredBlocks;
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
 * The result of checking that a tier has the objects that a cluster or a backup needs.
 *
 * <p>With tiered storage, an object in the bucket is the only copy of its records. The replica group keeps just a
 * <em>row</em> for it ({@link ObjectRow}), with its key, size and hash, and a backup saves those rows. A lost object
 * may go unnoticed until somebody reads it. So {@code millrace tier check}, the verification of a backup and a restore
 * compare the rows with a listing of the tier.
 *
 * <p>A backup can reference an object that was deleted for a good reason. An erasure writes a new object with the same
 * offsets but without the erased keys, and then deletes the original. That new object is the original's
 * <em>substitute</em> (see {@link Substitutes}). The comparison follows these rules:
 *
 * <ul>
 *   <li>An object must exist if its row is in the state STORED, unless an operator has skipped all of its records.
 *   <li>It is a <em>fault</em> if such an object is missing or has the wrong size. If the objects are downloaded, a
 *       wrong hash is a fault too, unless some of its records are skipped.
 *   <li>A missing object is no fault if the caller accepts a substitute for it, and the tier has one that is intact and
 *       lacks only erased records, or replaces a partly skipped object. For a backup, the substitute must also be
 *       readable with the backup's data keys.
 *   <li>An object below the cluster's own ID is <em>unused</em> if no row references it or another revision of it. That
 *       is no fault. The objects that describe the tier, such as its marker and its catalog, never count as unused.
 * </ul>
 *
 * <p>For example, a backup has rows for the objects X, Y and Z. An erasure later replaces Y with Y2, and someone
 * deletes Z by mistake. The result has three objects, one of them substituted, and one fault. The key of Z is in
 * {@code missing}.
 *
 * <p>A comparison only reads the tier, so it can be interrupted and repeated at any time.
 *
 * @param objects the number of objects that must exist
 * @param bytes the total size of those objects, according to their rows
 * @param substituted the number of those objects that are absent and have a substitute
 * @param faults one sentence for each fault, in the order of the objects' keys
 * @param missing the keys of the objects that have a fault and are absent from the tier
 * @param unused the keys of the unused objects
 */
public record TierComparison(
        long objects, long bytes, long substituted, List<String> faults, Set<String> missing, List<String> unused) {

    /**
     * Compares the rows of a cluster or a backup with a tier. Blocks.
     *
     * <p>A running cluster uploads and deletes objects meanwhile, so the rows are fetched both before and after the
     * listing. A fault is reported only if the object had to exist both times, and an object is unused only if it had
     * no row either time.
     *
     * @param owners names the clusters whose folders are listed and searched for substitutes
     * @param clusterId the cluster that has the rows, or of which the backup was made
     * @param rows returns the current rows of all replica groups; it is called twice
     * @param acceptsSubstitute selects the objects for which a substitute may stand in, because an erasure that the
     *     rows do not reflect may have replaced them
     * @param keys returns, for the UID of a stream, how many data keys the backup has for it; empty to leave the data
     *     keys of substitutes unchecked
     * @param read whether to download the objects and verify their hashes, instead of only comparing their sizes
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
                        .filter(other -> !mustBeIntact(row) || isComplete(substitutes, other))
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

    /**
     * Returns whether the absence of an object is a fault. It is not if the object is only planned or already retired,
     * or if an operator has accepted its loss by skipping all its records.
     */
    static boolean mustExist(ObjectRow row) {
        return row.getState() == ObjectState.OBJECT_STATE_STORED && !TieredBlocks.isWhollySkipped(row);
    }

    /** Returns false also for an object of which an operator has skipped only the corrupt chunks. */
    static boolean mustBeIntact(ObjectRow row) {
        return mustExist(row) && row.getSkippedCount() == 0;
    }

    private static Map<String, ObjectRow> stored(List<ObjectRow> rows) {
        return rows.stream()
                .filter(TierComparison::mustExist)
                .collect(Collectors.toMap(ObjectNames::key, row -> row, (first, again) -> first));
    }

    /** Returns false if a substitute is corrupt, or has placeholders for records that an operator has skipped. */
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
            if (read && row.getSkippedCount() == 0) {
                ObjectReader.verify(store, row);
            }
            return Optional.empty();
        } catch (MillraceException corrupt) {
            return Optional.of(String.valueOf(corrupt.getMessage()));
        }
    }

    /**
     * Returns a fault if a substitute needs a data key that the backup lacks. An erasure keeps the data key of each
     * block, but earlier versions encrypted the substitute with the newest key, which may be newer than the backup.
     *
     * @param keys the number of data keys that the backup has for the stream
     */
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
