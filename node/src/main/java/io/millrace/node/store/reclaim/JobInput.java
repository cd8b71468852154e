package io.millrace.node.store.reclaim;

import io.millrace.common.file.SpaceBudget;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.rocksdb.RocksDBException;

/** The files that one {@link ReclaimJob} empties. */
interface JobInput {

    /** What {@link #copy} returns at the end of a shard. */
    long DONE = Long.MAX_VALUE;

    /** Returns the shards to copy, each with at most this many bytes, or with 0 if that is not known. */
    Map<Long, Long> bytesByShard();

    SpaceBudget.Priority priority();

    /** Returns the {@code Pack.level} of the new packs. */
    default int level() {
        return 0;
    }

    /** Copies live blocks from an offset on until the output is full, and returns where to continue. */
    long copy(long shardUid, long fromOffset, PackWriter output) throws IOException, RocksDBException;

    /** Retires the files that are empty now, and returns the others. */
    List<Path> retire() throws IOException, RocksDBException;
}
