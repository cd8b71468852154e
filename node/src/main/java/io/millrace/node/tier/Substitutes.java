package io.millrace.node.tier;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.objectstore.ObjectStore;
import io.millrace.proto.storage.v1.ObjectRow;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Finds what has taken the place of an object (ADR 0115). An erasure deletes an object only after it has written one with the same
 * offsets, but earlier backups still name the old one. Within the clusters that have owned a tier, an offset of a shard means
 * the same record, so any of their objects with the same offsets has all records that were not erased, unless a disk was copied.
 *
 * <p>Methods block, and throw {@link ObjectStoreException} while the store is unavailable.
 */
public final class Substitutes {

    private final ObjectStore store;
    private final TierOwners owners;
    private final Function<String, List<ObjectStore.Entry>> listing;

    public Substitutes(ObjectStore store, TierOwners owners) {
        this(store, owners, prefix -> store.entries(prefix, "", ObjectStore.UNLIMITED));
    }

    /** @param listing returns the objects whose keys have a prefix, in order */
    public Substitutes(ObjectStore store, TierOwners owners, Function<String, List<ObjectStore.Entry>> listing) {
        this.store = store;
        this.owners = owners;
        this.listing = listing;
    }

    /** Returns the row of a substitute, or empty if there is none or the object itself exists. */
    public Optional<ObjectRow> of(ObjectRow object) {
        List<ObjectRow> candidates = Stream.concat(Stream.of(object.getClusterId()), owners.lineage().stream())
                .distinct()
                .flatMap(cluster -> listing.apply(ObjectNames.rangePrefix(cluster, object)).stream())
                .flatMap(entry -> ObjectNames.parse(entry).stream())
                .toList();
        return candidates.stream().map(ObjectNames::key).anyMatch(ObjectNames.key(object)::equals)
                ? Optional.empty()
                : lastIntact(store, candidates, candidate -> haveSameOrigin(candidate, object));
    }

    /** Returns whether a substitute was written after an operator had skipped lost chunks, and has only placeholders for them. */
    public boolean lacksRecords(ObjectRow substitute) {
        boolean[] lost = {false};
        for (Chunk chunk : ObjectReader.index(store, substitute)) {
            if (chunk.entry().getMaxTimestampMillis() < 0) {
                ObjectReader.read(
                        store,
                        substitute,
                        List.of(chunk),
                        (same, blocks) -> lost[0] |= blocks.stream()
                                .noneMatch(block -> block.header().hasRecords()
                                        || block.header().isGap()));
            }
        }
        return lost[0];
    }

    /** A server that ran from a copied disk may have given the same offsets to other records. An erasure keeps arrival times. */
    public static boolean haveSameOrigin(ObjectRow one, ObjectRow other) {
        return one.getLastArrivalMillis() == other.getLastArrivalMillis();
    }

    /** Returns the row of the last of some listed objects that is wanted and intact. A failed upload is never alone, so a single one is not read whole. */
    public static Optional<ObjectRow> lastIntact(
            ObjectStore store, List<ObjectRow> listed, Predicate<ObjectRow> wanted) {
        for (int i = listed.size() - 1; i >= 0; i--) {
            try {
                ObjectRow row = ObjectReader.describe(store, listed.get(i));
                if (!wanted.test(row)) {
                    continue;
                }
                if (listed.size() > 1) {
                    ObjectReader.verify(store, row);
                }
                return Optional.of(row);
            } catch (MillraceException e) {
                if (e.code() != ErrorCode.CORRUPT) {
                    throw e;
                }
            }
        }
        return Optional.empty();
    }
}
