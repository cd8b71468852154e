package io.millrace.node.store;

import io.millrace.common.file.SpaceBudget;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.rocksdb.RocksDBException;

/** The blocks that one {@link PackJob} copies. */
interface PackInput {

    /** What {@link #copy} returns at the end of a shard. */
    long DONE = Long.MAX_VALUE;

    /** Returns the shards, each with about its number of bytes. */
    Map<Long, Long> bytesByShard();

    SpaceBudget.Priority priority();

    /** Returns the {@link Pack#level} of the new packs. */
    default int level() {
        return 0;
    }

    /** Copies live blocks from an offset on until the pack is full, and returns where to continue. */
    long copy(long shardUid, long fromOffset, PackWriter pack) throws IOException, RocksDBException;

    /** Deletes what no row refers to anymore. Returns a file that has to stay, if there is one. */
    Optional<Path> release() throws IOException, RocksDBException;
}
