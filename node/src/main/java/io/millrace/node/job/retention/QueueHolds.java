package io.millrace.node.job.retention;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.QueueHolders;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.queue.Queues;
import io.millrace.node.queue.leader.QueueDefinition;
import io.millrace.node.queue.leader.QueuePosition;
import io.millrace.node.queuestate.QueueView;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.ReplicaQueues;
import io.millrace.proto.internal.v1.QueueStanding;
import io.millrace.proto.internal.v1.ShardHold;
import io.millrace.proto.storage.v1.DefinitionState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * What the queues of this node hold at one moment. The shards of a queue over a stream may have other leaders, which learn its
 * position through the controller. A standalone queue has the same leader as its shard.
 */
final class QueueHolds {

    private final Set<Long> sources = new HashSet<>();
    private final Set<Long> withReceiveLimit = new HashSet<>();
    private final List<QueueStanding> standings = new ArrayList<>();
    private final Map<Long, Standalone> standalone = new HashMap<>();

    /** @param holders empty if it holds nothing */
    record Standalone(Duration retention, List<String> holders, List<ShardHold> shards, long messages) {}

    /** Reads the state of the queues in some replicas. */
    QueueHolds(MetadataImage image, List<GroupReplica> led) {
        if (!image.cluster().allows(FeatureLevels.HELD_QUEUES)) {
            return;
        }
        Map<GroupId, GroupReplica> replicas = new HashMap<>();
        led.forEach(replica -> replicas.put(replica.group(), replica));
        QueueHolders holders = new QueueHolders(image);
        for (DefinitionState definition : Queues.all(image.definitions()).toList()) {
            StreamInfo stream = image.stream(definition.getStreamName()).orElse(null);
            if (stream == null || stream.shards().isEmpty()) {
                continue;
            }
            QueueDefinition queue = QueueDefinition.of(definition, stream, holders.holds(definition));
            if (!queue.standalone() && !queue.holds().inForce(true).isEmpty()) {
                sources.add(stream.uid());
                if (queue.spec().getMaxReceiveCount() > 0) {
                    withReceiveLimit.add(stream.uid());
                }
            }
            GroupReplica replica = replicas.get(queue.group());
            if (replica != null) {
                add(definition.getId(), queue, replica.queues());
            }
        }
    }

    private void add(String id, QueueDefinition queue, ReplicaQueues state) {
        boolean hasDeadLetters = state.ask(queue.uid(), QueueView::keepsDeadLetters);
        List<String> holders = queue.holds().inForce(hasDeadLetters);
        List<ShardHold> shards = holders.isEmpty() ? List.of() : QueuePosition.of(queue, state);
        if (queue.standalone()) {
            long messages = state.ask(queue.uid(), QueueView::messages);
            standalone.put(queue.stream().uid(), new Standalone(queue.retention(), holders, shards, messages));
        } else {
            standings.add(QueueStanding.newBuilder()
                    .setQueueId(id)
                    .setHasDeadLetters(hasDeadLetters)
                    .addAllShards(shards)
                    .build());
        }
    }

    /** Returns whether a queue over a stream may hold its records, wherever the queue is led. */
    boolean mayHold(long streamUid) {
        return sources.contains(streamUid);
    }

    /** Returns whether a hold can begin at any moment, because a record of a stream becomes a dead letter. */
    boolean mayBeginToHold(long streamUid) {
        return withReceiveLimit.contains(streamUid);
    }

    List<QueueStanding> standings() {
        return standings;
    }

    /** Returns the standalone queue that owns a stream. */
    Optional<Standalone> owner(long streamUid) {
        return Optional.ofNullable(standalone.get(streamUid));
    }
}
