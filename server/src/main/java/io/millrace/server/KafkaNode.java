package io.millrace.server;

import io.millrace.common.env.TimeSource;
import io.millrace.common.id.GroupId;
import io.millrace.common.log.Leadership;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.kafka.api.LocalNode;
import io.millrace.node.cluster.ControllerFreshness;
import io.millrace.node.cluster.DiskSpace;
import io.millrace.node.cluster.Listening;
import io.millrace.node.cluster.NodeCluster;
import io.millrace.node.reader.ShardReader;
import io.millrace.node.replica.ShardSizes;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** Shows the Kafka port what the node on its server knows. Thread-safe. */
final class KafkaNode implements LocalNode {

    /** Consoles wait only a few seconds for the sizes. */
    private static final Duration MAX_MEASURING = Duration.ofSeconds(3);

    private final NodeCluster cluster;
    private final ShardReader reader;
    private final ControllerFreshness freshness;
    private final Path directory;
    private final Supplier<DiskSpace> disk;
    private final Executor measurements;
    private final ShardSizes sizes;
    private volatile Supplier<Set<Long>> drainedGrowths = Set::of;

    KafkaNode(
            NodeCluster cluster,
            ShardReader reader,
            ControllerFreshness freshness,
            Path directory,
            Supplier<DiskSpace> disk,
            Executor measurements,
            TimeSource time) {
        this.cluster = cluster;
        this.reader = reader;
        this.freshness = freshness;
        this.directory = directory;
        this.disk = disk;
        this.measurements = measurements;
        sizes = new ShardSizes(time, MAX_MEASURING);
    }

    /** Lets the heartbeats carry what the port knows, once that is open. */
    void reportDrainedGrowths(Supplier<Set<Long>> ofPort) {
        drainedGrowths = ofPort;
    }

    Set<Long> drainedGrowths() {
        return drainedGrowths.get();
    }

    @Override
    public CompletableFuture<Boolean> refreshImage() {
        return freshness.confirm();
    }

    @Override
    public CompletableFuture<Boolean> awaitImage(long version) {
        return freshness.arrived(version);
    }

    @Override
    public Optional<LocalNode.Leader> leader(GroupId group) {
        return cluster.leaderWithTerm(group).map(heard -> new LocalNode.Leader(heard.leader(), heard.term()));
    }

    @Override
    public Leadership leadership(GroupId group) {
        return cluster.replica(group).map(replica -> replica.log().leadership()).orElse(Leadership.UNKNOWN);
    }

    @Override
    public Runnable watch(ShardInfo shard, Runnable changed) {
        Optional<AutoCloseable> listener =
                cluster.replica(shard.group()).map(replica -> reader.await(replica, shard.uid(), changed));
        return () -> listener.ifPresent(Listening::stop);
    }

    @Override
    public boolean reachesALeader() {
        return cluster.replicas().stream()
                .anyMatch(replica -> replica.log().leadership().knownLeader().isPresent());
    }

    @Override
    public CompletableFuture<LocalNode.Storage> storage() {
        return CompletableFuture.supplyAsync(this::measure, measurements);
    }

    private LocalNode.Storage measure() {
        Map<Long, Long> bytes = new HashMap<>();
        sizes.of(cluster.replicas())
                .forEach(size -> bytes.put(size.shard().uid(), size.bytes().orElse(0)));
        DiskSpace space = disk.get();
        return new LocalNode.Storage(
                directory.toAbsolutePath().normalize().toString(), space.sizeBytes(), space.freeBytes(), bytes);
    }
}
