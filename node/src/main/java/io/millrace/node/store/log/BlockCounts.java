package io.millrace.node.store.log;

import io.millrace.proto.storage.v1.BlockAppend;
import io.millrace.proto.storage.v1.GroupCommand;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** Counts the blocks of some log entries, whether or not they were accepted. Not thread-safe. */
public final class BlockCounts {

    private final Map<Long, Long> appendedBytes = new HashMap<>();

    /** The shards with replacing or moved blocks, which readers find in the database instead. */
    private final Set<Long> withCopies = new HashSet<>();

    private int blocks;
    private boolean isComplete = true;

    public void add(GroupCommand command) {
        for (BlockAppend append : command.getAppend().getBlocksList()) {
            add(append.getShardUid(), append.getBlock().size());
        }
        if (command.getReplaceBlocks().getBlocksCount() > 0) {
            withCopies.add(command.getReplaceBlocks().getShardUid());
        }
        if (command.getMoveShards().getBackfill().getBlocksCount() > 0) {
            withCopies.add(command.getMoveShards().getBackfill().getShardUid());
        }
    }

    /** Counts an appended block. */
    public void add(long shardUid, long bytes) {
        appendedBytes.merge(shardUid, bytes, Long::sum);
        blocks++;
    }

    void add(BlockCounts other) {
        other.appendedBytes.forEach((uid, bytes) -> appendedBytes.merge(uid, bytes, Long::sum));
        withCopies.addAll(other.withCopies);
        blocks += other.blocks;
        isComplete &= other.isComplete;
    }

    /** Notes an entry that may have records of any shard. */
    public void addUnreadable() {
        isComplete = false;
    }

    boolean isEmpty() {
        return appendedBytes.isEmpty() && withCopies.isEmpty() && isComplete;
    }

    /**
     * Returns the bytes of each shard that has any record in the entries. Copies count as one byte, so that a shard has more than its
     * accepted blocks exactly if there are others, and so that they do not keep a file alive.
     */
    public Map<Long, Long> bytesByShard() {
        Map<Long, Long> bytes = new HashMap<>(appendedBytes);
        withCopies.forEach(uid -> bytes.merge(uid, 1L, Long::sum));
        return bytes;
    }

    public boolean hasAppends(long shardUid) {
        return appendedBytes.containsKey(shardUid);
    }

    /** Returns the number of appended blocks. */
    public int blocks() {
        return blocks;
    }

    /** Returns whether every entry could be read. */
    public boolean isComplete() {
        return isComplete;
    }
}
