package io.millrace.node.replica.repair;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The blocks of one replica that are known to be corrupt, and when to try next to repair each. Thread-safe. */
public final class CorruptBlocks {
    /** More are found again by the next verification. */
    static final int MAX_TRACKED = 10_000;

    private final Map<Id, Attempt> blocks = new LinkedHashMap<>();
    private boolean overflowed;

    /** Names a block by an offset in it, usually its first. */
    public record Id(long shardUid, long offset) {}

    /**
     * The records of a corrupt block.
     *
     * @param exact false if the index is corrupt too, so that the range may include intact records
     * @param generation the generation of the shard in which the block has this range
     */
    public record Extent(long shardUid, long from, long to, long arrivalMillis, boolean exact, long generation) {}

    /** @param lost set once every replica has answered that it has no intact copy */
    private record Attempt(long dueRound, @Nullable Extent lost) {}

    /** Notes a block for repair. */
    public synchronized void found(Id block) {
        if (blocks.size() < MAX_TRACKED) {
            blocks.putIfAbsent(block, new Attempt(0, null));
        } else {
            overflowed |= !blocks.containsKey(block);
        }
    }

    /** Returns blocks whose repair is due in a round. */
    public synchronized List<Id> due(long round, int limit) {
        return blocks.entrySet().stream()
                .filter(block -> block.getValue().dueRound() <= round)
                .limit(limit)
                .map(Map.Entry::getKey)
                .toList();
    }

    /** The block is intact, skipped or gone. */
    public synchronized void resolved(Id block) {
        blocks.remove(block);
    }

    /** The repair failed for a reason that may pass. */
    public synchronized void postpone(Id block, long dueRound) {
        blocks.computeIfPresent(block, (id, before) -> new Attempt(dueRound, before.lost()));
    }

    /** No replica has an intact copy. Returns whether that is news. */
    public synchronized boolean lost(Id block, Extent extent, long dueRound) {
        Attempt before = blocks.replace(block, new Attempt(dueRound, extent));
        return before != null && before.lost() == null;
    }

    /** Returns the blocks of which no replica has an intact copy. */
    public synchronized List<Extent> lost() {
        return blocks.values().stream()
                .flatMap(attempt -> Stream.ofNullable(attempt.lost()))
                .distinct()
                .toList();
    }

    /** Returns how many blocks wait for a repair that may still succeed. */
    public synchronized long pending() {
        return blocks.values().stream()
                .filter(attempt -> attempt.lost() == null)
                .count();
    }

    public synchronized void skipped(long shardUid, long from, long to) {
        blocks.keySet().removeIf(id -> id.shardUid() == shardUid && id.offset() >= from && id.offset() < to);
    }

    synchronized boolean isEmpty() {
        return blocks.isEmpty();
    }

    synchronized boolean isFull() {
        return blocks.size() >= MAX_TRACKED;
    }

    /** Returns true once after blocks were not tracked for lack of room, when there is room again. */
    synchronized boolean takeOverflow() {
        boolean again = overflowed && !isFull();
        overflowed &= !again;
        return again;
    }
}
