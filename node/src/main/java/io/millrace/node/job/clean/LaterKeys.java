package io.millrace.node.job.clean;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;

/**
 * The keys that a sweep has learned, and which shards have each. Most keys are in one shard, so the map stores the index of a list of
 * shards that many keys share. Not thread-safe.
 */
final class LaterKeys {

    private static final int MAX_LISTS = 1 << 16;

    private final KeyOffsets map;
    private final List<Holders> lists = new ArrayList<>();
    private final Map<Holders, Integer> indexes = new HashMap<>();

    /** A shard's number, and the index of the rest of the list or {@link KeyOffsets#ABSENT}. */
    private record Holders(int shard, long rest) {}

    LaterKeys(KeyOffsets map) {
        this.map = map;
    }

    /** Returns the number of distinct keys. */
    int size() {
        return map.size();
    }

    byte[] salt() {
        return map.salt();
    }

    /** Notes a key of a shard, or returns false if there is no room. All keys of one shard must be added before those of the next. */
    boolean add(ByteBuffer key, int shard) {
        long known = map.get(key);
        if (known != KeyOffsets.ABSENT && lists.get((int) known).shard() == shard) {
            return true;
        }
        return lists.size() < MAX_LISTS
                && map.put(key, indexes.computeIfAbsent(new Holders(shard, known), list -> {
                    lists.add(list);
                    return lists.size() - 1;
                }));
    }

    /** Returns whether any of some shards has the key with a {@link KeyDigest}. */
    boolean isInAny(long high, long low, IntPredicate shards) {
        for (long at = map.get(high, low);
                at != KeyOffsets.ABSENT;
                at = lists.get((int) at).rest()) {
            if (shards.test(lists.get((int) at).shard())) {
                return true;
            }
        }
        return false;
    }
}
