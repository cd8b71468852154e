package io.millrace.node.replica.read;

import io.millrace.node.shard.CleanState;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.shard.ShardOffsets;
import io.millrace.node.store.GroupStore;
import io.millrace.node.store.reclaim.PurgedStore;
import io.millrace.node.store.reclaim.SpaceReclaimer;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** The {@link ReplicaSpace} of a {@code RocksGroupReplica}. */
public final class RocksSpace implements ReplicaSpace {

    private final GroupStore store;
    private final PublishedShards published;
    private final BlockReader reader;
    private final RocksRecords records;
    private final SpaceReclaimer reclaimer;

    public RocksSpace(
            GroupStore store,
            PublishedShards published,
            BlockReader reader,
            RocksRecords records,
            SpaceReclaimer reclaimer) {
        this.store = store;
        this.published = published;
        this.reader = reader;
        this.records = records;
        this.reclaimer = reclaimer;
    }

    @Override
    public StoredRun scan(long shardUid, long fromOffset, int bytes) {
        return records.inOneGeneration(shardUid, source -> {
            ShardOffsets offsets = source.view().offsets();
            return records.run(
                    source, reader.scanStored(source, offsets.startOfRead(fromOffset), offsets.stable(), bytes));
        });
    }

    @Override
    public List<BlockSize> sizes(long shardUid, long fromOffset, int maxBlocks) {
        return records.inOneGeneration(shardUid, source -> reader.sizes(source, fromOffset, maxBlocks));
    }

    @Override
    public long storedBytes(long shardUid, OffsetRange range) {
        return store.headers(shardUid, cursor -> StoredBytes.of(cursor, range.from(), range.to()));
    }

    @Override
    public long offsetAt(long shardUid, long timestampMillis) {
        return records.offsetAt(shardUid, timestampMillis);
    }

    @Override
    public CleanState cleanState(long shardUid) {
        return published.get(shardUid).cleanState();
    }

    @Override
    public CompletableFuture<PurgedStore> purge(
            long streamUid, Predicate<ByteBuffer> unwanted, Consumer<String> activity) {
        published.views().forEach(shard -> reclaimer.trimmed(shard.uid()));
        return reclaimer.purge(streamUid, unwanted, activity);
    }
}
