package io.millrace.node.store.index;

import com.google.common.collect.Range;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Remembers where the database may hold whole blocks, which replacements, moves and repairs store there. This only spares the packer a
 * search, so it is not durable. Thread-safe.
 */
public final class WholeBlocks {

    private final Map<Long, Range<Long>> ranges = new HashMap<>();
    private long bytes;

    public synchronized void add(long shardUid, Range<Long> offsets, long moreBytes) {
        ranges.merge(shardUid, offsets, Range::span);
        bytes += moreBytes;
    }

    public synchronized Optional<Range<Long>> take(long shardUid) {
        return Optional.ofNullable(ranges.remove(shardUid));
    }

    public synchronized List<Long> shardUids() {
        return List.copyOf(ranges.keySet());
    }

    /** Returns about how many bytes wait. */
    public synchronized long bytes() {
        return bytes;
    }

    public synchronized void setBytes(long waiting) {
        bytes = waiting;
    }
}
