package io.millrace.chaos.accounting;

import java.util.List;
import java.util.Set;

/**
 * What one reader or destination got from one stream.
 *
 * @param opened when it began to read
 * @param cutoff it need not have the records whose writes ended after this time
 * @param sightings its records, in the order of their appearance
 * @param reports the times, in ascending order, at which the product said that this output had a problem
 */
public record Output(
        String name,
        String stream,
        Set<Guarantee> guarantees,
        long opened,
        long cutoff,
        List<Sighting> sightings,
        List<Long> reports) {
    boolean promises(Guarantee guarantee) {
        return guarantees.contains(guarantee);
    }
}
