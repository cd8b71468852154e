package io.millrace.node.store.log;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/** What the newest entries of the log hold, so that its files need not be read for that when they are closed. Thread-safe. */
public final class PlacedBytes {

    /** Of more and smaller entries a file is read instead, which costs less memory. */
    private static final int MAX_ENTRIES = 4096;

    private final Deque<Entry> entries = new ArrayDeque<>();
    private long unknownUpTo = Long.MAX_VALUE;

    private record Entry(long index, BlockCounts blocks) {}

    /** Forgets everything: only entries behind this one will be known. */
    public synchronized void beginAfter(long index) {
        unknownUpTo = index;
        entries.clear();
    }

    /** Notes an entry. The indexes must rise. */
    public synchronized void add(long index, BlockCounts blocks) {
        if (blocks.isEmpty()) {
            return;
        }
        entries.add(new Entry(index, blocks));
        if (entries.size() > MAX_ENTRIES) {
            beginAfter(index);
        }
    }

    /** Returns the sums of a range of entries, which is forgotten with all before it; empty when it is not known as a whole. */
    public synchronized Optional<BlockCounts> take(long first, long last) {
        BlockCounts sums = new BlockCounts();
        while (!entries.isEmpty() && entries.element().index() <= last) {
            Entry entry = entries.remove();
            if (entry.index() >= first) {
                sums.add(entry.blocks());
            }
        }
        boolean known = first > unknownUpTo;
        unknownUpTo = Math.max(unknownUpTo, last);
        return known ? Optional.of(sums) : Optional.empty();
    }
}
