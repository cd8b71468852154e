package io.millrace.backup.salvage;

import io.millrace.proto.storage.v1.CatalogObject;
import io.millrace.proto.storage.v1.ObjectRow;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;

/**
 * Chooses consecutive objects of a shard. The catalog also has replaced objects, and verified ones whose leader did not get to store
 * them. All have the right records, but they may end at offsets where no other one begins. Pure.
 */
final class ObjectChain {
    private static final Comparator<Link> BETTER = Comparator.comparingLong(Link::reach)
            .thenComparingLong(link -> -link.missing())
            .thenComparingLong(link -> link.object().getGeneration());

    private ObjectChain() {}

    /**
     * An object with the best way on from it.
     *
     * @param reach the offset at which that way ends
     * @param missing the number of its objects that do not exist
     */
    private record Link(CatalogObject object, long reach, int missing) {}

    /** Returns objects in order, from the one that covers an offset on. There is a hole wherever no object continues. */
    static List<CatalogObject> from(long first, List<CatalogObject> candidates, Predicate<ObjectRow> exists) {
        NavigableMap<Long, Link> best = new TreeMap<>();
        candidates.stream()
                .filter(object -> object.getRow().getToOffset() > first)
                .sorted(Comparator.comparingLong(object -> -object.getRow().getToOffset()))
                .forEach(object -> {
                    ObjectRow row = object.getRow();
                    Link next = best.getOrDefault(row.getToOffset(), new Link(object, row.getToOffset(), 0));
                    best.merge(
                            Math.max(first, row.getFromOffset()),
                            new Link(object, next.reach(), next.missing() + (exists.test(row) ? 0 : 1)),
                            BinaryOperator.maxBy(BETTER));
                });
        List<CatalogObject> chain = new ArrayList<>();
        for (Map.Entry<Long, Link> at = best.firstEntry();
                at != null;
                at = best.ceilingEntry(at.getValue().object().getRow().getToOffset())) {
            chain.add(at.getValue().object());
        }
        return chain;
    }
}
