package io.millrace.node.store.reclaim;

import io.millrace.node.store.index.FileContents;
import io.millrace.node.store.log.EntryFiles;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongUnaryOperator;

/**
 * Finds the log files in which a trim has deleted records, without visiting the others. A shard's records die from the oldest on, and its
 * offsets rise with the log. So each shard has a bookmark at the first file in which it still has records. After a trim, the shard walks
 * on from there until it finds such a file again. Shards that reach the same file walk together. Only the reclaiming thread uses it.
 */
final class DyingFiles {

    /** By shard, the log index from which its next walk begins. A shard that has none begins at the oldest file. */
    private final Map<Long, Long> bookmarks = new HashMap<>();

    /** The walking shards, by the log index that they have reached. */
    private final NavigableMap<Long, Set<Long>> walking = new TreeMap<>();

    private final Set<Long> walkers = new HashSet<>();

    /** Begins a shard's walk. One that is still walking will see the trim by itself. */
    void trimmed(long shardUid) {
        if (walkers.add(shardUid)) {
            Long bookmark = bookmarks.remove(shardUid);
            walking.computeIfAbsent(bookmark == null ? 0 : bookmark, index -> new HashSet<>())
                    .add(shardUid);
        }
    }

    boolean isWalking() {
        return !walking.isEmpty();
    }

    /** Returns the log index at which the next file to visit begins at the earliest. */
    long position() {
        return walking.firstKey();
    }

    /**
     * Takes the shards at {@link #position} through the next file, and returns whether one of them has died there.
     *
     * @param floors gives the first offset that a shard needs from the log
     */
    boolean visit(EntryFiles.Kept file, FileContents contents, LongUnaryOperator floors) {
        Set<Long> shards = new HashSet<>();
        while (!walking.isEmpty() && walking.firstKey() <= file.first()) {
            shards = union(shards, walking.pollFirstEntry().getValue());
        }
        boolean died = false;
        for (FileContents.Part part : contents.parts()) {
            if (shards.contains(part.shardUid())) {
                if (part.lives(floors)) {
                    shards.remove(part.shardUid());
                    walkers.remove(part.shardUid());
                    bookmarks.put(part.shardUid(), file.first());
                } else {
                    died = true;
                }
            }
        }
        if (!shards.isEmpty()) {
            walking.merge(file.first() + 1, shards, DyingFiles::union);
        }
        return died;
    }

    /** Ends the walk of the shards at {@link #position}, because no file that could be visited follows. */
    void stop(LongUnaryOperator floors) {
        Map.Entry<Long, Set<Long>> stopped = walking.pollFirstEntry();
        for (long shardUid : stopped.getValue()) {
            walkers.remove(shardUid);
            if (floors.applyAsLong(shardUid) != Long.MAX_VALUE) {
                bookmarks.put(shardUid, stopped.getKey());
            }
        }
    }

    private static Set<Long> union(Set<Long> one, Set<Long> other) {
        Set<Long> larger = one.size() >= other.size() ? one : other;
        larger.addAll(one.size() >= other.size() ? other : one);
        return larger;
    }
}
