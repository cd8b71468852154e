package io.millrace.node.store.reclaim;

import io.millrace.node.store.log.RawBlock;
import java.io.IOException;
import java.util.Optional;
import org.rocksdb.RocksDBException;

/** Where a {@link ReclaimJob} puts blocks, which arrive shard by shard, in the order of their offsets. */
interface JobOutput extends AutoCloseable {

    boolean isFull();

    /** Adds a block. A corrupt one is reported instead, and stays where it is until it is repaired. */
    void add(long shardUid, RawBlock block) throws IOException, RocksDBException;

    /** Returns the pack to commit after this is closed, if there is one. */
    Optional<NewPack> finish(long lifetimeMillis, int level) throws IOException, RocksDBException;

    @Override
    void close() throws IOException;
}
