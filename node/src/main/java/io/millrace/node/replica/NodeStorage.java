package io.millrace.node.replica;

import io.millrace.common.env.Environment;
import io.millrace.common.file.SpaceBudget;
import io.millrace.common.id.GroupId;
import io.millrace.common.removal.RemovalRules;
import io.millrace.node.replica.read.BlockCache;
import io.millrace.node.replica.repair.DamageListener;
import io.millrace.node.store.RocksShared;
import io.millrace.node.store.StoreConfig;
import io.prometheus.client.CollectorRegistry;
import java.nio.file.Path;

/** What the replicas of one server share: RocksDB's memory and threads, the tail cache, metrics. Close it after the replicas. */
public final class NodeStorage implements AutoCloseable {

    private final RocksShared rocks;
    private final SpaceBudget space;
    private final RemovalRules rules;
    private final BlockCache cache;
    private final ReplicaMetrics metrics;

    /** Creates the storage of a tool, whose background jobs do not check for free space. */
    public NodeStorage(StoreConfig config, Environment environment, CollectorRegistry registry) {
        this(config, SpaceBudget.UNLIMITED, environment, registry);
    }

    public NodeStorage(StoreConfig config, SpaceBudget space, Environment environment, CollectorRegistry registry) {
        this(config, space, RemovalRules.STANDARD, environment, registry);
    }

    /** Creates a storage whose replicas decide by other rules. All replicas of a group must have the same. */
    public NodeStorage(
            StoreConfig config,
            SpaceBudget space,
            RemovalRules rules,
            Environment environment,
            CollectorRegistry registry) {
        this(new RocksShared(config, environment), space, rules, registry);
    }

    /** Creates the storage of a server, which takes over what the stores share. */
    public NodeStorage(RocksShared rocks, SpaceBudget space, RemovalRules rules, CollectorRegistry registry) {
        this.space = space;
        this.rules = rules;
        this.rocks = rocks;
        cache = new BlockCache(rocks.config().tailCacheBytes());
        metrics = new ReplicaMetrics(cache).register(registry);
    }

    /**
     * Names a replica; nothing is touched on disk before {@link RocksGroupReplica#open}.
     *
     * @param directory the group's store, and nothing else, is in there
     */
    public RocksGroupReplica replica(GroupId group, Path directory, DamageListener damage) {
        return new RocksGroupReplica(group, directory, this, damage);
    }

    /** Returns the size of the packs of all open replicas. */
    public long packBytes() {
        return metrics.packBytes();
    }

    public RocksShared rocks() {
        return rocks;
    }

    SpaceBudget space() {
        return space;
    }

    public RemovalRules rules() {
        return rules;
    }

    public BlockCache cache() {
        return cache;
    }

    ReplicaMetrics metrics() {
        return metrics;
    }

    @Override
    public void close() {
        rocks.close();
    }
}
