package io.millrace.node.write;

import io.millrace.common.concurrent.Pressures;
import io.millrace.common.id.GroupId;
import io.millrace.node.cluster.PlacementClaims;
import io.millrace.node.cluster.TransactionCoordinator;
import io.millrace.node.encryption.DataKeys;
import io.millrace.node.metrics.TrafficMetrics;
import io.millrace.node.serving.ServingContext;
import io.millrace.node.throttle.DiskGuard;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** The write path of a node: router, checks at the leader, batchers. Thread-safe. */
public final class WritePath implements AutoCloseable {

    private final LedGroups led;
    private final LeaderWriter leader;
    private final ShardRouter router;
    private final BatchWriter batches;
    private final PlacementGate gate;

    /**
     * Makes the write path.
     *
     * @param disks refuses writes when a disk is nearly full
     * @param linger least time between two log entries of small appends to a group; asked again and again
     * @param replies completes what callers wait for; each task is short
     * @param retries runs further attempts of puts; may throw OVERLOADED
     */
    public WritePath(
            ServingContext context,
            DataKeys keys,
            TransactionCoordinator coordinator,
            PlacementClaims placements,
            DiskGuard disks,
            BatcherSettings settings,
            Supplier<Duration> linger,
            Executor replies,
            Executor retries,
            Pressures pressures) {
        TrafficMetrics metrics = context.metrics();
        led = new LedGroups(context.view(), keys, settings, context.env(), linger, replies, metrics, pressures);
        TransactionJoins transactions = new TransactionJoins(context.view(), coordinator);
        leader = new LeaderWriter(
                context.view(), led, disks, context.throttles(), metrics, context.loads(), transactions);
        gate = new PlacementGate(context.view(), placements, context.env().timers(), retries, pressures);
        batches = new BatchWriter(context, led, disks, transactions, gate);
        router = new ShardRouter(
                context.view(), context.catalog(), leader, gate, context.peers(), context.env(), retries);
    }

    public BatchWriter batches() {
        return batches;
    }

    public ShardRouter router() {
        return router;
    }

    /** Commits a step of a queue in a group that this node leads. */
    public void queueStep(GroupId group, QueueWrite write) {
        leader.queueStep(group, write);
    }

    /** Ends batchers of groups that this node no longer leads, and continues held writes; call it when the image or leaders changed. */
    public void leadersChanged() {
        led.reconcile();
        gate.imageChanged();
    }

    /** Bytes that wait for logs or are in flight. */
    public long pendingBytes() {
        return led.pendingBytes();
    }

    /** Refuses what waits and takes nothing more. */
    @Override
    public void close() {
        led.close();
    }

    /** Returns a time such that all earlier records of a group are applied here, or 0 if this node does not lead it. */
    public long completeBeforeMillis(GroupId group) {
        return led.find(group).map(it -> it.batcher().completeBeforeMillis()).orElse(0L);
    }
}
