package io.millrace.node.store.reclaim.plan;

/**
 * How much of a log file is still needed.
 *
 * @param blockBytes the size of all its blocks
 * @param liveBytes the size of the blocks of those shards that still need any of theirs
 */
public record LogUsage(long fileBytes, long entries, long blockBytes, long liveBytes) {

    /** What a file, and each of its entries, may need for other things than blocks. */
    private static final long FILE_OVERHEAD = 1 << 20;

    private static final long ENTRY_OVERHEAD = 1 << 10;

    /** Returns about how much deleting the file would free, after its live blocks were moved. */
    public long deadBytes() {
        return liveBytes == 0 || hasCopies() ? fileBytes - liveBytes : Math.min(fileBytes, blockBytes - liveBytes);
    }

    /** The blocks that a move has copied are stored in the database, so their entries are dead although no shard says so. */
    boolean hasCopies() {
        return fileBytes - 2 * liveBytes > FILE_OVERHEAD + ENTRY_OVERHEAD * entries;
    }
}
