package io.millrace.controller.topic;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.Growth;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.Partitioning;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.metadata.TopicConfigs;
import io.millrace.common.metadata.TopicIds;
import io.millrace.controller.liveness.CleanerStalls;
import io.millrace.controller.liveness.HeardHealth;
import io.millrace.controller.liveness.Liveness;
import io.millrace.controller.tier.TierViews;
import io.millrace.proto.api.v1.Broker;
import io.millrace.proto.api.v1.Brokers;
import io.millrace.proto.api.v1.Cleaning;
import io.millrace.proto.api.v1.PartitionDescription;
import io.millrace.proto.api.v1.PartitionShard;
import io.millrace.proto.api.v1.ReplicaGroupStates;
import io.millrace.proto.api.v1.Topic;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Describes topics and brokers from one image and one state of the heartbeats. An instance serves one call. */
final class TopicViews {
    private static final int NONE = -1;

    private final MetadataImage image;
    private final Liveness heard;
    private final long nowNanos;
    private final Map<Long, String> cleanerStalls;
    private final TierViews tier;
    private final Map<GroupId, PartitionDescription> replicasByGroup = new HashMap<>();

    TopicViews(MetadataImage image, Liveness heard, long nowNanos) {
        this.image = image;
        this.heard = heard;
        this.nowNanos = nowNanos;
        cleanerStalls = CleanerStalls.of(image, heard, nowNanos);
        tier = new TierViews(image, heard, nowNanos);
    }

    /** Returns the running brokers, given the server of the leading controller. */
    Brokers brokers(NodeId controller) {
        List<Broker> brokers = image.nodes().values().stream()
                .filter(this::isRunning)
                .map(node -> Broker.newBuilder()
                        .setId(node.broker().id())
                        .setNodeId(node.id().value())
                        .setZone(node.zone())
                        .putAllAddresses(node.broker().addresses())
                        .build())
                .sorted(Comparator.comparingInt(Broker::getId))
                .toList();
        return Brokers.newBuilder()
                .setClusterId(image.cluster().clusterId())
                .addAllBrokers(brokers)
                .setControllerId(runningBroker(controller)
                        .orElse(brokers.isEmpty() ? NONE : brokers.get(0).getId()))
                .build();
    }

    /** Returns what only the leading controller knows about partitions. Its size does not depend on their number. */
    ReplicaGroupStates replicaGroups() {
        ReplicaGroupStates.Builder states = ReplicaGroupStates.newBuilder().setMetadataVersion(image.version());
        for (GroupId group : image.groups().keySet()) {
            states.addGroupsBuilder()
                    .setNumber(group.value())
                    .setTerm(heard.leader(group).map(Liveness.LeaderClaim::term).orElse(0L))
                    .setReplicas(replicas(group));
        }
        return states.build();
    }

    /** Returns a topic, with the shards of its partitions if {@code withShards} is set. */
    Topic topic(StreamInfo stream, boolean withShards) {
        Topic.Builder topic = Topic.newBuilder()
                .setName(stream.name())
                .setId(TopicIds.toBytes(TopicIds.of(image.cluster(), stream.uid())))
                .setStreamUid(stream.uid())
                .setPartitioning(partitioning(stream.topic().partitioning()))
                .setReady(Partitions.count(stream) > 0)
                .setUpdating(stream.status() == StreamStatus.UPDATING)
                .setCleaning(cleaning(stream))
                .setCleaningProblem(stream.topic().isCleaned() ? cleanerStalls.getOrDefault(stream.uid(), "") : "")
                .setPlacement(stream.topic().placement().hash().message())
                .putAllConfigs(TopicConfigs.of(stream))
                .putAllDefaults(tier.defaults(stream));
        if (image.cluster().allows(FeatureLevels.KEY_PLACEMENT)) {
            topic.setPlacementState(stream.topic().placement().message());
        }
        tier.stream(stream).ifPresent(topic::setTier);
        for (PartitionInfo partition : Partitions.all(stream)) {
            PartitionDescription.Builder description =
                    replicasByGroup.computeIfAbsent(partition.group(), this::replicas).toBuilder()
                            .setNumber(partition.number())
                            .setIdle(partition.isIdle());
            if (description.getLeaderId() != NONE) {
                long term = heard.leader(partition.group()).orElseThrow().term();
                description.setLeaderEpoch(image.leaderEpoch(stream.uid(), partition.number(), term));
            }
            if (withShards) {
                partition
                        .links()
                        .forEach(link -> description.addShards(PartitionShard.newBuilder()
                                .setShardId(link.shard().toString())
                                .setBaseOffset(link.baseOffset())));
                partition.endOffset().ifPresent(description::setEndOffset);
            }
            topic.addPartitions(description);
        }
        Growth.of(image, stream).ifPresent(growth -> {
            for (int i = 0; i < growth.planned().size(); i++) {
                topic.addAnnouncedPartitions(
                        replicasByGroup.computeIfAbsent(growth.planned().get(i).group(), this::replicas).toBuilder()
                                .setNumber(growth.from() + i)
                                .setLeaderId(NONE));
            }
        });
        return topic.build();
    }

    private Cleaning cleaning(StreamInfo stream) {
        if (stream.topic().isCleaned()) {
            return cleanerStalls.containsKey(stream.uid()) ? Cleaning.CLEANING_STALLED : Cleaning.CLEANING_ACTIVE;
        }
        return stream.topic().isCompacted() ? Cleaning.CLEANING_UNCONFIRMED : Cleaning.CLEANING_UNSPECIFIED;
    }

    private static io.millrace.proto.api.v1.Partitioning partitioning(Partitioning partitioning) {
        return switch (partitioning) {
            case UNDECIDED -> io.millrace.proto.api.v1.Partitioning.PARTITIONING_UNSPECIFIED;
            case FIXED -> io.millrace.proto.api.v1.Partitioning.PARTITIONING_FIXED;
            case ELASTIC -> io.millrace.proto.api.v1.Partitioning.PARTITIONING_ELASTIC;
        };
    }

    private PartitionDescription replicas(GroupId group) {
        Optional<Liveness.LeaderClaim> leader =
                heard.leader(group).filter(claim -> runningBroker(claim.node()).isPresent());
        PartitionDescription.Builder replicas = PartitionDescription.newBuilder()
                .setLeaderId(
                        leader.flatMap(claim -> runningBroker(claim.node())).orElse(NONE))
                .setLeaderEpoch(NONE);
        HeardHealth health = HeardHealth.of(heard, nowNanos);
        for (NodeId id : image.group(group).map(GroupInfo::replicas).orElse(List.of())) {
            NodeInfo node = image.nodes().get(id);
            if (node == null || node.broker().id() == 0) {
                continue;
            }
            replicas.addReplicaIds(node.broker().id());
            if (!isRunning(node)) {
                replicas.addOfflineIds(node.broker().id());
            } else if (node.broker().id() == replicas.getLeaderId() || health.isWell(group, id)) {
                replicas.addInSyncIds(node.broker().id());
            }
        }
        return replicas.build();
    }

    private Optional<Integer> runningBroker(NodeId id) {
        return image.node(id).filter(this::isRunning).map(node -> node.broker().id());
    }

    private boolean isRunning(NodeInfo node) {
        return node.broker().listens() && heard.isAlive(node.id(), nowNanos);
    }
}
