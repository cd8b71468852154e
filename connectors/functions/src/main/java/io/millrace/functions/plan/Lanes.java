package io.millrace.functions.plan;

import io.millrace.proto.storage.v1.LaneLayout;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * How the records of a shard are divided among concurrent calls. Stored progress depends on this mapping, so it must
 * never change.
 *
 * @param spreadsKeyless whether records without a key, which have no order to keep, use all lanes
 * @param ordersEmptyKeys whether an empty key counts as a key, as it does in Kafka
 */
record Lanes(int count, boolean spreadsKeyless, boolean ordersEmptyKeys) {

    static Lanes of(LaneLayout layout) {
        return new Lanes(layout.getLanesCount(), layout.getSpreadsKeyless(), layout.getOrdersEmptyKeys());
    }

    /** @param key null if the record has none, which has the hash code of an empty key */
    int of(Position position, @Nullable String key) {
        return spreadsKeyless && (key == null || (key.isEmpty() && !ordersEmptyKeys))
                ? Math.floorMod(position.offset(), count)
                : ((Objects.hashCode(key) * 0x9E3779B9) >>> 8) % count;
    }

    LaneLayout.Builder layout() {
        return LaneLayout.newBuilder().setSpreadsKeyless(spreadsKeyless).setOrdersEmptyKeys(ordersEmptyKeys);
    }
}
