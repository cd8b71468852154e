package io.millrace.kafka.metadata;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.Growth;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.metadata.TopicIds;
import io.millrace.kafka.api.Backend;
import io.millrace.proto.api.v1.Broker;
import io.millrace.proto.api.v1.Brokers;
import io.millrace.proto.api.v1.DescribeTopicsRequest;
import io.millrace.proto.api.v1.DescribeTopicsResponse;
import io.millrace.proto.api.v1.PartitionDescription;
import io.millrace.proto.api.v1.ReplicaGroupState;
import io.millrace.proto.api.v1.Topic;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.LongFunction;
import java.util.stream.Stream;

/**
 * Describes brokers and topics from this server's image. Only the controllers know which nodes are running and keep up. Without their
 * word, every broker is listed, the leaders are those that the node knows, and only a leader counts as in sync. One thread at a time.
 */
final class LocalTopics {

    private final Backend backend;
    private final MetadataImage image;
    private final Map<GroupId, ReplicaGroupState> groups = new HashMap<>();

    LocalTopics(Backend backend) {
        this.backend = backend;
        image = backend.image().get();
    }

    /** Returns whether the image has every topic that the query names. */
    boolean hasAll(DescribeTopicsRequest query) {
        return requested(query).allMatch(Optional::isPresent);
    }

    /** Returns whether the topics of a query have more than so many partitions. */
    boolean exceeds(TopicQuery query, int partitions) {
        long sum = 0;
        for (Iterator<StreamInfo> streams = streams(query).iterator(); sum <= partitions && streams.hasNext(); ) {
            sum += Math.max(1, Partitions.count(streams.next()));
        }
        return sum > partitions;
    }

    /** @param confirmed the leading controller's brokers and replica groups, if it has responded */
    DescribeTopicsResponse describe(TopicQuery query, Optional<DescribeTopicsResponse> confirmed) {
        confirmed.ifPresent(known -> known.getReplicaGroups()
                .getGroupsList()
                .forEach(group -> groups.put(new GroupId(group.getNumber()), group)));
        DescribeTopicsResponse.Builder response = DescribeTopicsResponse.newBuilder()
                .setBrokers(confirmed.map(DescribeTopicsResponse::getBrokers).orElseGet(this::brokers));
        LongFunction<UUID> ids = TopicIds.of(image.cluster());
        long room = query.partitions();
        for (Iterator<StreamInfo> streams = streams(query).iterator(); room >= 0 && streams.hasNext(); ) {
            StreamInfo stream = streams.next();
            if (stream.status() != StreamStatus.DELETING && query.wanted().test(stream.name())) {
                response.addTopics(topic(stream, ids.apply(stream.uid())));
                room -= stream.name().equals(query.from()) ? 0 : Partitions.count(stream);
            }
        }
        return response.build();
    }

    private Stream<StreamInfo> streams(TopicQuery query) {
        return query.request().getAll()
                ? image.visibleStreams().tailMap(query.from(), true).values().stream()
                : requested(query.request()).flatMap(Optional::stream);
    }

    private Stream<Optional<StreamInfo>> requested(DescribeTopicsRequest query) {
        return Stream.concat(
                query.getNamesList().stream().map(image::stream),
                query.getIdsList().stream().map(id -> TopicIds.find(image, TopicIds.fromBytes(id))));
    }

    /** This broker stands in for the controller, because it is the only one that is known to be running. */
    private Brokers brokers() {
        return Brokers.newBuilder()
                .setClusterId(image.cluster().clusterId())
                .setControllerId(brokerId(backend.self()).orElse(ReachableBrokers.NONE))
                .addAllBrokers(image.nodes().values().stream()
                        .filter(node -> node.broker().listens())
                        .map(node -> Broker.newBuilder()
                                .setId(node.broker().id())
                                .setNodeId(node.id().value())
                                .setZone(node.zone())
                                .putAllAddresses(node.broker().addresses())
                                .build())
                        .sorted(Comparator.comparingInt(Broker::getId))
                        .toList())
                .build();
    }

    /**
     * Returns the brokers with another one in the controller's place, if one leads a replica group. A leader is running, and gives up
     * its groups if it is the only member that does not reach the controller, which may be the case for this server.
     */
    Brokers withAnotherAsController() {
        Brokers.Builder brokers = brokers().toBuilder();
        image.groups().keySet().stream()
                .flatMap(group -> backend.node().leader(group).stream())
                .filter(leader -> !leader.node().equals(backend.self()))
                .flatMap(leader -> brokerId(leader.node()).stream())
                .findFirst()
                .ifPresent(brokers::setControllerId);
        return brokers.build();
    }

    private Topic topic(StreamInfo stream, UUID id) {
        Topic.Builder topic = Topic.newBuilder()
                .setName(stream.name())
                .setId(TopicIds.toBytes(id))
                .setReady(Partitions.count(stream) > 0);
        for (PartitionInfo partition : Partitions.all(stream)) {
            ReplicaGroupState group = group(partition.group());
            PartitionDescription.Builder described =
                    group.getReplicas().toBuilder().setNumber(partition.number());
            if (described.getLeaderId() != ReachableBrokers.NONE) {
                described.setLeaderEpoch(image.leaderEpoch(stream.uid(), partition.number(), group.getTerm()));
            }
            topic.addPartitions(described);
        }
        Growth.of(image, stream).ifPresent(growth -> {
            int number = growth.from();
            for (ShardInfo planned : growth.planned()) {
                topic.addAnnouncedPartitions(group(planned.group()).getReplicas().toBuilder()
                        .setNumber(number++)
                        .setLeaderId(ReachableBrokers.NONE));
            }
        });
        return topic.build();
    }

    /** The image may also have a group that is newer than the controller's response. */
    private ReplicaGroupState group(GroupId id) {
        return groups.computeIfAbsent(id, this::asSeenHere);
    }

    private ReplicaGroupState asSeenHere(GroupId id) {
        ReplicaGroupState.Builder state = ReplicaGroupState.newBuilder();
        PartitionDescription.Builder replicas =
                state.getReplicasBuilder().setLeaderId(ReachableBrokers.NONE).setLeaderEpoch(ReachableBrokers.NONE);
        image.group(id)
                .ifPresent(
                        group -> group.replicas().forEach(node -> brokerId(node).ifPresent(replicas::addReplicaIds)));
        backend.node()
                .leader(id)
                .ifPresent(leader -> brokerId(leader.node()).ifPresent(broker -> {
                    replicas.setLeaderId(broker).addInSyncIds(broker);
                    state.setTerm(leader.term());
                }));
        return state.build();
    }

    private Optional<Integer> brokerId(NodeId node) {
        return image.node(node).map(found -> found.broker().id()).filter(id -> id > 0);
    }
}
