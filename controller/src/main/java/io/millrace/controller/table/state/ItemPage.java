package io.millrace.controller.table.state;

import io.millrace.proto.storage.v1.AttributesState;
import io.millrace.proto.storage.v1.ConditionState;
import io.millrace.proto.storage.v1.ItemState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * A part of a table's items, in the order of their keys.
 *
 * @param items those that the filter lets through
 * @param scanned how many were looked at
 * @param lastKey where to go on; empty when there is no more
 */
public record ItemPage(List<AttributesState> items, int scanned, String lastKey) {

    private static final int MAX_BYTES = 1 << 20;

    public ItemPage {
        items = List.copyOf(items);
    }

    /**
     * What to read.
     *
     * @param after key of the last item before; empty = from the first
     * @param belongs which items the call is about; others are not counted
     * @param filter of these, which ones are given
     * @param limit most items to look at; 0 = as many as fit
     */
    public record Wanted(String after, Predicate<ItemState> belongs, Optional<ConditionState> filter, int limit) {}

    /** Reads until there is no more, or as much as one answer has. */
    public static ItemPage of(LeaseTable table, Wanted wanted) {
        List<AttributesState> found = new ArrayList<>();
        int scanned = 0;
        long bytes = 0;
        String last = "";
        for (ItemState item : table.items().tailMap(wanted.after()).values()) {
            if (item.getKey().equals(wanted.after()) || !wanted.belongs().test(item)) {
                continue;
            }
            if ((wanted.limit() > 0 && scanned == wanted.limit()) || bytes >= MAX_BYTES) {
                return new ItemPage(found, scanned, last);
            }
            scanned++;
            bytes += item.getSerializedSize();
            last = item.getKey();
            if (wanted.filter()
                    .map(it -> ItemConditions.hold(it, item.getAttributes()))
                    .orElse(true)) {
                found.add(item.getAttributes());
            }
        }
        return new ItemPage(found, scanned, "");
    }
}
