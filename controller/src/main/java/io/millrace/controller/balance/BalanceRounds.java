package io.millrace.controller.balance;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.controller.autoscale.ShardLoad;
import io.millrace.controller.balance.command.BalanceCommands;
import io.millrace.controller.liveness.HeardHealth;
import io.millrace.controller.liveness.HeardUsage;
import io.millrace.controller.liveness.Liveness;
import io.millrace.controller.placement.GroupPlanner;
import io.millrace.controller.placement.MoveObstacles;
import io.millrace.controller.placement.MoveSpace;
import io.millrace.controller.placement.PlacementSettings;
import io.millrace.controller.placement.ShardBalancer;
import io.millrace.controller.placement.Usage;
import io.millrace.controller.placement.WriteHistory;
import io.millrace.proto.storage.v1.MetadataEntry;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides when partitions move and which groups are emptied (ADR 0102). It remembers how long an imbalance has lasted, and otherwise
 * decides from its arguments alone. One thread, except for {@link #plan}.
 */
public final class BalanceRounds {
    /** Nodes measure their load in intervals of this length. */
    private static final Duration INTERVAL = Duration.ofSeconds(5);

    private static final Duration MAX_GAP = Duration.ofSeconds(30);

    /** An operator who exchanges a server may drain the old one before the new one has joined. */
    private static final Duration SURPLUS_TIMEOUT = Duration.ofMinutes(5);

    /** After this time, the reported loads show the effect of the last moves. No plan is made more often. */
    private static final Duration SETTLING = Duration.ofSeconds(15);

    private final PlacementSettings settings;
    private final Supplier<CompletableFuture<MoveSpace.Sizes>> measure;
    private final WriteHistory history = new WriteHistory();
    private @Nullable CompletableFuture<MoveSpace.Sizes> sizes;
    private long measuredNanos;
    private long lookedNanos;
    private long plannedNanos;
    private long movedNanos;
    private long withoutSurplusNanos;
    private volatile ShardBalancer.Plan plan = ShardBalancer.Plan.NONE;

    /** @param measure begins to measure the shards for a plan; its future does not fail */
    public BalanceRounds(
            PlacementSettings settings, Supplier<CompletableFuture<MoveSpace.Sizes>> measure, long nowNanos) {
        this.measure = measure;
        this.settings = settings;
        lookedNanos = nowNanos;
        plannedNanos = nowNanos;
        movedNanos = nowNanos;
        withoutSurplusNanos = nowNanos;
    }

    /** Returns the obstacles of the last plan, and its moves if the balancer is paused. */
    public ShardBalancer.Plan plan() {
        return plan;
    }

    /** Returns the command that is due, if any. */
    public Optional<MetadataEntry> next(MetadataImage image, Liveness heard, long nowNanos, long nowMillis) {
        if (nowNanos - lookedNanos < INTERVAL.toNanos()) {
            return Optional.empty();
        }
        if (nowNanos - lookedNanos > MAX_GAP.toNanos()) {
            // Another controller has led in the meantime.
            history.clear();
            withoutSurplusNanos = nowNanos;
        }
        lookedNanos = nowNanos;
        Usage usage = HeardUsage.of(image, heard, nowNanos);
        boolean paused = image.balance().state().getPaused();
        List<Integer> retiring = retiring(image, heard, usage, nowNanos);
        if (!paused && !retiring.equals(image.balance().state().getRetiringGroupsList())) {
            return Optional.of(BalanceCommands.retire(retiring));
        }
        if (nowNanos - movedNanos < SETTLING.toNanos()) {
            return Optional.empty();
        }
        history.add(image, usage, nowNanos);
        Optional<Map<GroupId, Double>> imbalance = history.imbalance();
        if (imbalance.isEmpty() && retiring.isEmpty()) {
            plan = ShardBalancer.Plan.NONE;
            return Optional.empty();
        }
        if (nowNanos - plannedNanos < SETTLING.toNanos()) {
            return Optional.empty();
        }
        if (sizes == null || nowNanos - measuredNanos > MAX_GAP.toNanos()) {
            sizes = measure.get();
            measuredNanos = nowNanos;
        }
        if (!sizes.isDone()) {
            return Optional.empty();
        }
        MoveSpace.Sizes measured = sizes.join();
        sizes = null;
        plannedNanos = nowNanos;
        ShardBalancer.Plan made = new ShardBalancer(
                        image,
                        HeardHealth.of(heard, nowNanos),
                        imbalance.map(usage::withWriteRates).orElse(usage),
                        measured,
                        shard -> heard.load(shard, nowNanos)
                                .map(ShardLoad::bytesPerSecond)
                                .orElse(0.0),
                        nowMillis)
                .plan(imbalance.isPresent());
        plan = paused ? made : new ShardBalancer.Plan(List.of(), made.obstacles());
        if (paused || made.moves().isEmpty()) {
            return Optional.empty();
        }
        history.clear();
        movedNanos = nowNanos;
        return Optional.of(BalanceCommands.planned(made.moves()));
    }

    /** Returns how many groups are too many, or empty while a node that counts is silent. */
    OptionalInt surplus(MetadataImage image, Liveness heard, long nowNanos) {
        List<NodeInfo> nodes =
                image.nodes().values().stream().filter(NodeInfo::serves).toList();
        if (nodes.size() < settings.replicas()
                || !nodes.stream().allMatch(node -> heard.isHeard(node.id(), nowNanos))) {
            return OptionalInt.empty();
        }
        Set<NodeId> large = nodes.stream()
                .map(NodeInfo::id)
                .filter(node -> settings.groupPerLargeNode()
                        && heard.report(node).orElseThrow().cores() >= PlacementSettings.LARGE_NODE_CORES)
                .collect(Collectors.toSet());
        return OptionalInt.of(Math.max(0, image.groups().size() - GroupPlanner.wantedGroups(nodes, large, settings)));
    }

    /** Chooses the smallest groups that hold no queue, and keeps to its earlier choice. */
    private List<Integer> retiring(MetadataImage image, Liveness heard, Usage usage, long nowNanos) {
        int current = image.balance().state().getRetiringGroupsCount();
        int surplus = surplus(image, heard, nowNanos).orElse(current);
        if (surplus <= current) {
            withoutSurplusNanos = nowNanos;
        }
        int count = nowNanos - withoutSurplusNanos >= SURPLUS_TIMEOUT.toNanos() ? surplus : Math.min(surplus, current);
        if (count == 0) {
            return List.of();
        }
        Set<GroupId> pinned = MoveObstacles.queues(image).keySet();
        return image.groups().keySet().stream()
                .filter(group -> !pinned.contains(group))
                .sorted(Comparator.comparing((GroupId group) -> !image.balance().isRetiring(group))
                        .thenComparingLong(group -> usage.storedBytes().getOrDefault(group, 0L)))
                .limit(count)
                .map(GroupId::value)
                .sorted()
                .toList();
    }
}
