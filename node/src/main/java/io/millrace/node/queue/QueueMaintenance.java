package io.millrace.node.queue;

import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.cluster.MetadataFreshness;
import io.millrace.node.peer.Faults;
import io.millrace.node.queue.leader.LedQueue;
import io.millrace.node.queue.leader.QueueDefinition;
import io.millrace.node.queuestate.QueueView;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.write.QueueWrite;
import io.millrace.node.write.WritePath;
import io.millrace.proto.storage.v1.QueueStep;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/**
 * The periodic work for the queues that this node leads, and the deletion of state that the metadata no longer refers to.
 * Thread-safe.
 */
final class QueueMaintenance {

    private final ClusterView view;
    private final QueueCatalog catalog;
    private final LedQueues led;
    private final WritePath writes;
    private final MetadataFreshness freshness;
    private final RecentMetadata metadata;
    private final QueueMetrics metrics;
    private final Executor pool;

    /** The queues whose last maintenance has not ended. */
    private final Set<Long> busy = ConcurrentHashMap.newKeySet();

    QueueMaintenance(
            ClusterView view,
            QueueCatalog catalog,
            LedQueues led,
            WritePath writes,
            MetadataFreshness freshness,
            RecentMetadata metadata,
            QueueMetrics metrics,
            Executor pool) {
        this.view = view;
        this.catalog = catalog;
        this.led = led;
        this.writes = writes;
        this.freshness = freshness;
        this.metadata = metadata;
        this.metrics = metrics;
        this.pool = pool;
    }

    void run() {
        led.reconcile();
        Set<String> names = new HashSet<>();
        List<QueueDefinition> queues = catalog.all();
        // A follower asks too, so that it need not wait once it leads.
        if (!queues.isEmpty()) {
            metadata.renew();
        }
        for (QueueDefinition queue : queues) {
            led.find(queue).ifPresent(leader -> {
                names.add(queue.name());
                maintain(queue, leader);
            });
        }
        metrics.retain(names);
        // The state is looked at before the metadata is confirmed, so whatever created it is in the confirmed metadata.
        Map<GroupId, Map<Long, Set<Long>>> state = stateOfLedGroups();
        if (!leftovers(state).isEmpty()) {
            var unused = freshness
                    .confirm()
                    .thenAcceptAsync(
                            confirmed -> {
                                if (confirmed) {
                                    leftovers(state)
                                            .forEach(it -> writes.queueStep(
                                                    it.group(), new QueueWrite(it.step(), null, result -> {})));
                                }
                            },
                            pool);
        }
    }

    private void maintain(QueueDefinition queue, LedQueue leader) {
        if (busy.add(queue.uid())) {
            var unused = leader.maintain().whenComplete((stats, failure) -> {
                busy.remove(queue.uid());
                if (failure == null) {
                    metrics.record(
                            queue.name(), stats, (double) queue.retention().toSeconds());
                    if (queue.standalone()) {
                        pool.execute(() -> measure(queue));
                    }
                } else {
                    Faults.log(failure);
                }
            });
        }
    }

    /** Measuring reads block headers, so it is done only for a shard that has changed. */
    private void measure(QueueDefinition queue) {
        long uid = queue.ownShard().uid();
        led.leading(queue.group())
                .ifPresent(replica -> replica.shard(uid).ifPresent(shard -> {
                    try {
                        metrics.recordSize(
                                queue.name(), shard, () -> replica.maintenance().storedBytes(uid));
                    } catch (RuntimeException e) {
                        Faults.log(e);
                    }
                }));
    }

    /** Returns, by group and queue, the shards that have cursors. */
    private Map<GroupId, Map<Long, Set<Long>>> stateOfLedGroups() {
        Map<GroupId, Map<Long, Set<Long>>> state = new HashMap<>();
        for (GroupId group : view.image().groups().keySet()) {
            Optional<GroupReplica> replica = led.leading(group);
            for (long uid : replica.map(it -> it.queues().uids()).orElse(Set.of())) {
                replica.ifPresent(it -> state.computeIfAbsent(group, id -> new HashMap<>())
                        .put(uid, it.queues().ask(uid, QueueView::cursors).keySet()));
            }
        }
        return state;
    }

    /** Returns the steps that delete the state of deleted queues, and the cursors of expired shards. */
    private List<Leftover> leftovers(Map<GroupId, Map<Long, Set<Long>>> state) {
        List<Leftover> leftovers = new ArrayList<>();
        if (state.isEmpty()) {
            return leftovers;
        }
        Set<Long> defined = catalog.uids();
        Map<Long, QueueDefinition> usable = new HashMap<>();
        catalog.all().forEach(queue -> usable.put(queue.uid(), queue));
        state.forEach((group, queues) -> queues.forEach((uid, shards) -> {
            QueueStep.Builder step = QueueStep.newBuilder().setQueueUid(uid);
            QueueDefinition queue = usable.get(uid);
            if (!defined.contains(uid)) {
                leftovers.add(new Leftover(group, step.setDrop(true).build()));
            } else if (queue != null) {
                Set<Long> gone = new HashSet<>(shards);
                queue.stream().allShards().stream().map(ShardInfo::uid).forEach(gone::remove);
                if (!gone.isEmpty()) {
                    step.getSweepBuilder().addAllGoneShardUids(gone);
                    leftovers.add(new Leftover(group, step.build()));
                }
            }
        }));
        return leftovers;
    }

    private record Leftover(GroupId group, QueueStep step) {}
}
