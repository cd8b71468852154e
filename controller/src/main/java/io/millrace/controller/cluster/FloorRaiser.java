package io.millrace.controller.cluster;

import io.millrace.common.env.TimeSource;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.feature.ServerLevels;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.proto.storage.v1.MetadataEntry;
import java.time.Duration;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises a cluster below {@link FeatureLevels#FLOOR} to that level, which is all that its leading controller does until then. The raise
 * waits while a server of an older version responds. Unlike {@link UpgradeFinalizer}, it does not wait for silent servers, because
 * nobody could replace a lost one before the raise. Called by the serial executor alone.
 */
public final class FloorRaiser {

    private static final Logger LOG = LoggerFactory.getLogger(FloorRaiser.class);
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    private final Map<NodeId, String> controllers;
    private final ServerLevels levels;
    private final Function<MetadataEntry, CompletableFuture<?>> propose;
    private final Supplier<MetadataEntry> finishRestore;
    private final TimeSource time;
    private CompletableFuture<?> attempt = CompletableFuture.completedFuture(null);
    private long nextNanos;
    /** Attempts do not overlap, so they take turns as its writer. */
    private volatile Map<NodeId, Integer> reported = Map.of();

    /**
     * Creates a raiser that is idle until {@link #tick} is called.
     *
     * @param controllers the gRPC endpoints of all controllers
     * @param propose appends a command although the cluster is below the floor
     * @param finishRestore makes the command that must come first in a cluster that an older version has restored
     */
    public FloorRaiser(
            Map<NodeId, String> controllers,
            ServerLevels levels,
            Function<MetadataEntry, CompletableFuture<?>> propose,
            Supplier<MetadataEntry> finishRestore,
            TimeSource time) {
        this.controllers = controllers;
        this.levels = levels;
        this.propose = propose;
        this.finishRestore = finishRestore;
        this.time = time;
        nextNanos = time.monotonicNanos();
    }

    /** Begins an attempt, unless one is running or has just been made. The image must be the leader's, and below the floor. */
    public void tick(MetadataImage image) {
        if (!attempt.isDone() || time.monotonicNanos() - nextNanos < 0) {
            return;
        }
        nextNanos = time.monotonicNanos() + INTERVAL.toNanos();
        attempt = levels.ask(servers(image))
                .thenApply(ServerLevels::belowFloor)
                .thenCompose(old -> old.isEmpty() ? advance(image) : awaitStop(old))
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        LOG.info("The raise of the feature level will be retried: {}", failure.toString());
                    }
                });
    }

    /** A node without replicas is left out: it stores nothing, and its first heartbeat after the raise makes it stop. */
    private Map<NodeId, ServerLevels.Replica> servers(MetadataImage image) {
        Map<NodeId, ServerLevels.Replica> servers = new TreeMap<>();
        image.groups()
                .values()
                .forEach(group -> group.replicas().stream()
                        .flatMap(id -> image.node(id).stream())
                        .forEach(node ->
                                servers.putIfAbsent(node.id(), new ServerLevels.Replica(node.endpoint(), group.id()))));
        controllers.forEach((id, endpoint) -> servers.put(id, new ServerLevels.Replica(endpoint, GroupId.METADATA)));
        return servers;
    }

    private CompletableFuture<Void> advance(MetadataImage image) {
        if (image.cluster().restore().isPending()) {
            return propose.apply(finishRestore.get()).thenRun(() -> {});
        }
        return propose.apply(MetadataCommands.raiseLevel(FeatureLevels.FLOOR))
                .thenRun(() -> LOG.info(
                        "Raised the cluster's feature level from {} to {}",
                        image.cluster().featureLevel(),
                        FeatureLevels.FLOOR));
    }

    private CompletableFuture<Void> awaitStop(SortedMap<NodeId, Integer> old) {
        if (!old.equals(reported)) {
            reported = old;
            LOG.warn(
                    "The cluster serves nothing until it is raised to feature level {}, which waits because {}. Stop or"
                            + " upgrade those servers.",
                    FeatureLevels.FLOOR,
                    ServerLevels.describe(old));
        }
        return CompletableFuture.completedFuture(null);
    }
}
