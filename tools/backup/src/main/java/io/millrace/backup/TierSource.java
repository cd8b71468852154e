package io.millrace.backup;

import io.millrace.objectstore.Place;
import java.util.Optional;

/**
 * Where a backup gets its copies of the tiered objects.
 *
 * @param place the tier, or empty for the place that the cluster's metadata names
 * @param base an earlier backup of a lost cluster, whose copies stand in for the objects that the tier lacks
 * @param acceptsLoss whether the backup is made although some objects are in neither
 */
public record TierSource(Optional<Place> place, Optional<Backup> base, boolean acceptsLoss) {

    /** Returns the source for a running cluster. */
    public static TierSource of(Optional<Place> place) {
        return new TierSource(place, Optional.empty(), false);
    }
}
