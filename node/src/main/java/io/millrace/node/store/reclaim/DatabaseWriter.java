package io.millrace.node.store.reclaim;

import io.millrace.node.store.log.RawBlock;
import java.util.Optional;
import org.rocksdb.RocksDBException;

/** Moves blocks from log files into the database, while a rollback to a version without packs is still possible. */
final class DatabaseWriter implements JobOutput {

    private final ReclaimContext context;
    private final long maxBytes;
    private long bytes;

    DatabaseWriter(ReclaimContext context, long maxBytes) {
        this.context = context;
        this.maxBytes = maxBytes;
    }

    @Override
    public boolean isFull() {
        return bytes >= maxBytes;
    }

    @Override
    public void add(long shardUid, RawBlock block) throws RocksDBException {
        if (!block.isIntact()) {
            context.shards().corrupt(shardUid, block.baseOffset());
            return;
        }
        context.edit(edit -> edit.storeWhole(shardUid, block));
        bytes += block.length();
    }

    /** The blocks take their space only when they are flushed, which must happen while it is reserved. */
    @Override
    public Optional<NewPack> finish(long lifetimeMillis, int level) throws RocksDBException {
        context.db().flush();
        return Optional.empty();
    }

    @Override
    public void close() {}
}
