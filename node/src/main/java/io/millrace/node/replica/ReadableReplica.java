package io.millrace.node.replica;

import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.node.replica.read.BlockCache;
import io.millrace.node.replica.read.BlockReader;
import io.millrace.node.replica.read.PublishedShards;
import io.millrace.node.replica.read.RocksRecords;
import io.millrace.node.replica.repair.CorruptBlocks;
import io.millrace.node.replica.repair.DamageListener;
import io.millrace.node.replica.repair.ReplicaIntegrity;
import io.millrace.node.replica.state.Changes;
import io.millrace.node.replica.state.NewBlock;
import io.millrace.node.replica.state.Replacement;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.store.GroupStore;
import io.millrace.node.store.reclaim.StoredShards;
import io.millrace.proto.storage.v1.SkippedRange;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What readers see of a replica's store: the views of its shards, its cached blocks, and which blocks are corrupt. The thread that
 * applies the log brings it up to date after each write. Any thread may read.
 */
public final class ReadableReplica implements StoredShards {

    private static final Logger LOG = LoggerFactory.getLogger(ReadableReplica.class);

    private final GroupId group;
    private final BlockCache blocks;
    private final DamageListener damage;
    private final PublishedShards published = new PublishedShards();
    private final BlockReader reader;
    private final ReplicaIntegrity integrity;
    private final RocksRecords records;
    private volatile BlockCache.Region cache;
    private volatile boolean keptNewBlocks;

    public ReadableReplica(GroupId group, GroupStore store, BlockCache blocks, DamageListener damage) {
        this.group = group;
        this.blocks = blocks;
        this.damage = damage;
        cache = blocks.region();
        reader = new BlockReader(store);
        integrity = new ReplicaIntegrity(store, published, reader, this::cache);
        records = new RocksRecords(store, published, reader, this::source);
    }

    GroupId group() {
        return group;
    }

    DamageListener damage() {
        return damage;
    }

    public PublishedShards shards() {
        return published;
    }

    public BlockReader reader() {
        return reader;
    }

    ReplicaIntegrity integrity() {
        return integrity;
    }

    RocksRecords records() {
        return records;
    }

    BlockCache.Region cache() {
        return cache;
    }

    /** Forgets the cached blocks, because the store was replaced. */
    void clearCache() {
        cache = blocks.region();
    }

    void publish(Changes changes) {
        List<NewBlock> kept = changes.blocks().stream()
                .filter(block -> published.get(block.shardUid()).isKept(block.baseOffset()))
                .toList();
        kept.forEach(this::keep);
        if (!changes.blocks().isEmpty()) {
            keptNewBlocks = !kept.isEmpty();
        }
        for (SkippedRange range : changes.skipped()) {
            cache.remove(range.getShardUid(), range.getGeneration(), range.getFromOffset());
            integrity.corrupt().skipped(range.getShardUid(), range.getFromOffset(), range.getToOffset());
        }
        published.publish(changes);
        for (Replacement replaced : changes.replaced()) {
            integrity
                    .corrupt()
                    .skipped(
                            replaced.shardUid(),
                            replaced.range().from(),
                            replaced.range().to());
        }
    }

    /** Returns whether somebody waits for new records here, or has read the newest ones lately. */
    boolean isTailRead() {
        return keptNewBlocks || published.hasListeners();
    }

    /** Caches a block for readers at the end of the shard, which would otherwise read it from the store. */
    private void keep(NewBlock block) {
        try {
            byte[] bytes = block.bytes();
            cache.put(
                    block.shardUid(),
                    published.get(block.shardUid()).view().generation(),
                    StoredBlock.verified(block.baseOffset(), bytes));
        } catch (MillraceException damagedOnTheWay) {
            // Decisions depend only on the header, so the replicas stay identical. Readers get CORRUPT from disk.
            LOG.error(
                    "{}: block {} of shard {} was corrupt when it was received",
                    group,
                    block.baseOffset(),
                    block.shardUid());
        }
    }

    @Override
    public List<Long> uids() {
        return published.views().stream().map(ShardView::uid).toList();
    }

    @Override
    public long streamUid(long shardUid) {
        return published.find(shardUid).map(shard -> shard.view().streamUid()).orElse(0L);
    }

    @Override
    public long garbageBelow(long shardUid) {
        return published
                .find(shardUid)
                .map(shard -> shard.view().garbageBelow())
                .orElse(Long.MAX_VALUE);
    }

    @Override
    public void corrupt(long shardUid, long baseOffset) {
        integrity.corrupt().found(new CorruptBlocks.Id(shardUid, baseOffset));
        damage.blockDamaged(group, shardUid, baseOffset);
    }

    @Override
    public long firstInLog(long shardUid) {
        return published
                .find(shardUid)
                .map(shard ->
                        Math.max(shard.view().offsets().local(), shard.layout().replacedBelow()))
                .orElse(Long.MAX_VALUE);
    }

    public BlockReader.Source source(long shardUid) {
        return new BlockReader.Source(published.get(shardUid), cache, baseOffset -> corrupt(shardUid, baseOffset));
    }
}
