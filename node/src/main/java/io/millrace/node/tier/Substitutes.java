package io.millrace.node.tier;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.objectstore.ObjectStore;
import io.millrace.proto.storage.v1.ObjectRow;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Finds what has taken the place of an object (ADR 0115). An erasure deletes an object only after it has written one with the same
 * offsets, but earlier backups still name the old one. Within the clusters that have owned a tier, an offset of a shard always means
 * the same record, so any of their objects with the same offsets has all records that were not erased.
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
                : lastIntact(store, candidates);
    }

    /** Returns the row of the last of some listed objects that is intact. A failed upload is never alone, so a single one is not read whole. */
    public static Optional<ObjectRow> lastIntact(ObjectStore store, List<ObjectRow> listed) {
        for (int i = listed.size() - 1; i >= 0; i--) {
            try {
                ObjectRow row = ObjectReader.describe(store, listed.get(i));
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
