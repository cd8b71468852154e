package io.millrace.node.tier;

import io.millrace.objectstore.ObjectStore;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Where a node keeps tiered records.
 *
 * @param store the bucket, or empty if the server has no {@code tier.place}
 * @param settings supplies the current settings; called repeatedly
 * @param standing says whether the cluster may delete objects, as of the last look at the tier
 */
public record TierPlace(Optional<ObjectStore> store, Supplier<TierSettings> settings, Supplier<TierStanding> standing) {
    /** The place of a server without tiered storage. */
    public static final TierPlace NONE =
            new TierPlace(Optional.empty(), () -> TierSettings.DEFAULTS, () -> TierStanding.UNCONFIRMED);
}
