package io.millrace.node.store.log;

import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * How many bytes of which shards the newest entries of the log hold, so that its files need not be read for that when they are closed.
 * Thread-safe.
 */
public final class PlacedBytes {

    /** Of more and smaller entries a file is read instead, which costs less memory. */
    private static final int MAX_ENTRIES = 4096;

    private final NavigableMap<Long, Map<Long, Long>> entries = new TreeMap<>();
    private long unknownUpTo = Long.MAX_VALUE;

    /** Forgets everything: only entries behind this one will be known. */
    public synchronized void beginAfter(long index) {
        unknownUpTo = index;
        entries.clear();
    }

    public synchronized void add(long index, Map<Long, Long> bytesByShard) {
        if (bytesByShard.isEmpty()) {
            return;
        }
        entries.put(index, bytesByShard);
        if (entries.size() > MAX_ENTRIES) {
            beginAfter(index);
        }
    }

    /** Bytes by shard in a range of entries, which is forgotten with all before it; empty when it is not known as a whole. */
    public synchronized Optional<Map<Long, Long>> take(long first, long last) {
        NavigableMap<Long, Map<Long, Long>> upTo = entries.headMap(last, true);
        Map<Long, Long> sums = new HashMap<>();
        upTo.tailMap(first, true)
                .values()
                .forEach(entry -> entry.forEach((uid, bytes) -> sums.merge(uid, bytes, Long::sum)));
        upTo.clear();
        boolean known = first > unknownUpTo;
        unknownUpTo = Math.max(unknownUpTo, last);
        return known ? Optional.of(sums) : Optional.empty();
    }
}
