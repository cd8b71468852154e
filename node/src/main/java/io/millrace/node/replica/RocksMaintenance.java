package io.millrace.node.replica;

import io.millrace.common.id.GroupId;
import io.millrace.node.replica.read.BlockReader;
import io.millrace.node.replica.read.PublishedShards;
import io.millrace.node.replica.read.ReplicaSpace;
import io.millrace.node.replica.read.RocksSpace;
import io.millrace.node.replica.repair.BlockRepair;
import io.millrace.node.replica.repair.RepairMetrics;
import io.millrace.node.replica.repair.ReplicaIntegrity;
import io.millrace.node.replica.repair.ReplicaRanges;
import io.millrace.node.replica.repair.ShardDigest;
import io.millrace.node.replica.repair.ShardDigestResult;
import io.millrace.node.replica.repair.StoredRanges;
import io.millrace.node.replica.state.GroupState;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.shard.ShardOffsets;
import io.millrace.node.store.GroupStore;
import io.millrace.node.store.index.ApplyLock;
import io.millrace.node.store.reclaim.SpaceReclaimer;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Measures, checks and repairs the store of a {@link RocksGroupReplica}. Repairs take the lock of the thread that applies the log. */
final class RocksMaintenance implements ReplicaMaintenance {

    private static final Logger LOG = LoggerFactory.getLogger(RocksMaintenance.class);

    private final GroupId group;
    private final GroupStore store;
    private final ReadableReplica readable;
    private final Supplier<GroupState> state;
    private final ApplyLock applying;
    private final RepairMetrics metrics;
    private final RocksSpace space;
    private final BlockRepair repair;
    private final ReplicaRanges ranges;

    RocksMaintenance(
            GroupStore store,
            Runnable flush,
            ReadableReplica readable,
            SpaceReclaimer reclaimer,
            Supplier<GroupState> state,
            RepairMetrics metrics) {
        this.store = store;
        this.readable = readable;
        this.state = state;
        applying = store.applying();
        this.metrics = metrics;
        group = readable.group();
        space = new RocksSpace(store, readable.shards(), readable.reader(), readable.records(), reclaimer);
        repair = new BlockRepair(store);
        ranges = new ReplicaRanges(group, store, flush, readable.shards(), readable::cache, readable.damage(), metrics);
    }

    @Override
    public long storedBytes(long shardUid) {
        ShardOffsets offsets = readable.shards().get(shardUid).view().offsets();
        return space.storedBytes(shardUid, new OffsetRange(offsets.local(), offsets.end()));
    }

    @Override
    public ReplicaSpace space() {
        return space;
    }

    @Override
    public long diskBytes() {
        return store.logFileBytes()
                + store.packTotals().bytes()
                + store.property("rocksdb.total-sst-files-size")
                + store.property("rocksdb.total-blob-file-size");
    }

    @Override
    public boolean repair(long shardUid, long generation, long baseOffset, byte[] block) {
        return applying.call(() -> {
            if (readable.shards().get(shardUid).view().generation() != generation) {
                return false;
            }
            boolean repaired = readable.damage()
                    .watch(group, () -> repair.repair(readable.shards().get(shardUid), baseOffset, block));
            if (repaired) {
                metrics.blockRepaired();
            }
            LOG.warn(
                    "{}: block {} of shard {} was corrupt; a peer's copy {}",
                    group,
                    baseOffset,
                    shardUid,
                    repaired ? "replaced it" : "could not replace it");
            return repaired;
        });
    }

    @Override
    public Optional<StoredBlock> storedBlock(long shardUid, long offset) {
        return readable.records().peek(shardUid, offset).first().filter(block -> block.baseOffset() <= offset);
    }

    @Override
    public StoredRanges ranges() {
        return ranges;
    }

    @Override
    public Optional<ReplicaIntegrity> integrity() {
        return Optional.of(readable.integrity());
    }

    @Override
    public ShardDigestResult digest(long shardUid) {
        return readable.records().inOneGeneration(shardUid, this::digest);
    }

    private ShardDigestResult digest(BlockReader.Source source) {
        long shardUid = source.uid();
        ShardDigest digest = new ShardDigest();
        applying.run(() -> {
            digest.begin(
                    state.get().shard(shardUid).orElseThrow(() -> PublishedShards.absent(shardUid)),
                    readable.records().hidden(shardUid, new OffsetRange(0, Long.MAX_VALUE), Integer.MAX_VALUE));
            digest.addShares(state.get().shares().of(shardUid));
            // Queues belong to the group, so their rows count as part of its first shard.
            if (state.get().shards().stream().noneMatch(shard -> shard.spec().uid() < shardUid)) {
                digest.add(state.get().queues());
            }
        });
        return digest.finish(readable.reader(), source);
    }
}
