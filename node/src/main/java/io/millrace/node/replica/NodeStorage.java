package io.millrace.node.replica;

import io.millrace.common.env.Environment;
import io.millrace.common.id.GroupId;
import io.millrace.common.removal.RemovalRules;
import io.millrace.node.replica.read.BlockCache;
import io.millrace.node.replica.repair.DamageListener;
import io.millrace.node.replica.state.ProducerCache;
import io.millrace.node.store.files.Disk;
import io.millrace.node.store.index.RocksShared;
import io.millrace.node.store.index.StoreConfig;
import io.millrace.node.store.reclaim.Reclaiming;
import io.prometheus.client.CollectorRegistry;
import java.nio.file.Path;
import java.util.List;

/** What the replicas of one server share: RocksDB's memory and threads, the caches, metrics. Close it after the replicas. */
public final class NodeStorage implements AutoCloseable {

    private final RocksShared rocks;
    private final Reclaiming reclaiming;
    private final RemovalRules rules;
    private final BlockCache cache;
    private final ProducerCache producers;
    private final ReplicaMetrics metrics;

    /**
     * Takes over what the stores share.
     *
     * @param rules all replicas of a group must have the same
     */
    public NodeStorage(RocksShared rocks, Reclaiming reclaiming, RemovalRules rules, CollectorRegistry registry) {
        this.reclaiming = reclaiming;
        this.rules = rules;
        this.rocks = rocks;
        cache = new BlockCache(rocks.config().tailCacheBytes());
        producers = new ProducerCache(rocks.config().producerCacheBytes());
        metrics = new ReplicaMetrics(cache).register(registry);
    }

    /** Creates the storage of a tool, which reads and corrects the files of stores, but neither packs nor deletes any. */
    public static NodeStorage forTool(Environment environment) {
        return new NodeStorage(
                new RocksShared(StoreConfig.DEFAULT, Disk.SYSTEM, environment),
                Reclaiming.never(),
                RemovalRules.STANDARD,
                new CollectorRegistry());
    }

    /**
     * Names a replica; nothing is touched on disk before {@link RocksGroupReplica#open}.
     *
     * @param directory the group's store, and nothing else, is in there
     */
    public RocksGroupReplica replica(GroupId group, Path directory, DamageListener damage) {
        return new RocksGroupReplica(group, directory, this, damage);
    }

    /** Returns the size of the packs and log files of all open replicas. */
    public long recordFileBytes() {
        return metrics.recordFileBytes();
    }

    /** Returns the size of the deleted records that the open replicas still have on disk. */
    public long reclaimableBytes() {
        return metrics.reclaimableBytes();
    }

    /** Returns sentences about the open replicas that cannot pack records or free space. */
    public List<String> stalls() {
        return metrics.stalls();
    }

    /** Returns sentences about the recent read errors and defects of the open replicas. */
    public List<String> problems() {
        return metrics.problems();
    }

    public RocksShared rocks() {
        return rocks;
    }

    Reclaiming reclaiming() {
        return reclaiming;
    }

    public RemovalRules rules() {
        return rules;
    }

    public BlockCache cache() {
        return cache;
    }

    ProducerCache producers() {
        return producers;
    }

    ReplicaMetrics metrics() {
        return metrics;
    }

    @Override
    public void close() {
        reclaiming.close();
        rocks.close();
    }
}
