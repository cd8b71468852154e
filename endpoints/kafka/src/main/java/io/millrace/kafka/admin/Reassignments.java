package io.millrace.kafka.admin;

import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.ProcessInfo;
import io.millrace.kafka.api.RequestContext;
import io.millrace.proto.api.v1.PartitionDescription;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.InvalidReplicaAssignmentException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignablePartitionResponse;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignableTopicResponse;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData.OngoingPartitionReassignment;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData.OngoingTopicReassignment;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/**
 * Serves ListPartitionReassignments, which shows the replicas that Millrace is moving, and AlterPartitionReassignments, which
 * accepts only a partition's current replicas.
 */
final class Reassignments {
    private Reassignments() {}

    /** Rejects a list that cannot be a partition's replicas. IDs need not exist, since those of another cluster differ. */
    static void checkReplicas(List<Integer> brokers) {
        if (brokers.isEmpty() || Set.copyOf(brokers).size() < brokers.size()) {
            throw new InvalidReplicaAssignmentException(
                    "Each partition of a replica assignment needs at least one broker, and none of them twice.");
        }
    }

    static CompletableFuture<ListPartitionReassignmentsResponseData> list(
            RequestContext context, ListPartitionReassignmentsRequestData data) {
        MetadataImage image = context.backend().image().get();
        ListPartitionReassignmentsResponseData response =
                new ListPartitionReassignmentsResponseData().setErrorMessage(null);
        if (data.topics() == null) {
            DescribedTopics.visibleNames(context).forEach(name -> addMoves(image, name, number -> true, response));
        } else {
            Map<String, Set<Integer>> wanted = new HashMap<>();
            data.topics()
                    .forEach(topic -> wanted.computeIfAbsent(topic.name(), name -> new HashSet<>())
                            .addAll(topic.partitionIndexes()));
            wanted.forEach((name, numbers) -> {
                if (!DescribedTopics.authorize(context, name)) {
                    throw new TopicAuthorizationException(Set.of(name));
                }
                addMoves(image, name, numbers::contains, response);
            });
        }
        return CompletableFuture.completedFuture(response);
    }

    private static void addMoves(
            MetadataImage image, String name, IntPredicate wanted, ListPartitionReassignmentsResponseData response) {
        List<OngoingPartitionReassignment> moving = moves(image, name, wanted);
        if (!moving.isEmpty()) {
            response.topics().add(new OngoingTopicReassignment().setName(name).setPartitions(moving));
        }
    }

    /** Returns the wanted partitions of a topic whose replica group is moving. */
    static List<OngoingPartitionReassignment> moves(MetadataImage image, String name, IntPredicate wanted) {
        List<ProcessInfo.Relocating> moves = image.relocations()
                .filter(move -> move.phase() == ProcessInfo.MovePhase.JOINING)
                .toList();
        if (moves.isEmpty()) {
            return List.of();
        }
        return image.stream(name).stream()
                .flatMap(stream -> Partitions.all(stream).stream())
                .filter(partition -> wanted.test(partition.number()))
                .flatMap(partition -> moves.stream()
                        .filter(move -> move.group().equals(partition.group()))
                        .limit(1)
                        .map(move -> describe(image, partition, move)))
                .toList();
    }

    private static OngoingPartitionReassignment describe(
            MetadataImage image, PartitionInfo partition, ProcessInfo.Relocating move) {
        List<NodeId> members =
                image.group(move.group()).map(GroupInfo::replicas).orElse(List.of());
        return new OngoingPartitionReassignment()
                .setPartitionIndex(partition.number())
                .setReplicas(brokers(image, Stream.concat(members.stream(), Stream.of(move.to(), move.from()))))
                .setAddingReplicas(brokers(image, Stream.of(move.to())))
                .setRemovingReplicas(move.addsReplica() ? List.of() : brokers(image, Stream.of(move.from())));
    }

    private static List<Integer> brokers(MetadataImage image, Stream<NodeId> nodes) {
        return nodes.distinct()
                .flatMap(id -> image.node(id).stream())
                .map(node -> node.broker().id())
                .filter(id -> id > 0)
                .toList();
    }

    static CompletableFuture<AlterPartitionReassignmentsResponseData> alter(
            RequestContext context, AlterPartitionReassignmentsRequestData data) {
        List<String> names = data.topics().stream().map(ReassignableTopic::name).toList();
        return DescribedTopics.of(context, data.timeoutMs(), names)
                .thenApply(topics -> new AlterPartitionReassignmentsResponseData()
                        .setErrorMessage(null)
                        .setAllowReplicationFactorChange(data.allowReplicationFactorChange())
                        .setResponses(data.topics().stream()
                                .map(topic -> alter(context.backend().image().get(), topics, topic))
                                .toList()));
    }

    private static ReassignableTopicResponse alter(
            MetadataImage image, DescribedTopics topics, ReassignableTopic topic) {
        ReassignableTopicResponse response = new ReassignableTopicResponse().setName(topic.name());
        Set<Integer> moving = new HashSet<>();
        moves(image, topic.name(), number -> true).forEach(move -> moving.add(move.partitionIndex()));
        for (ReassignablePartition wanted : topic.partitions()) {
            ApiError error = topics.outcome(
                    topic.name(),
                    wanted.partitionIndex(),
                    current -> decide(wanted, current, moving.contains(wanted.partitionIndex())));
            response.partitions()
                    .add(new ReassignablePartitionResponse()
                            .setPartitionIndex(wanted.partitionIndex())
                            .setErrorCode(error.error().code())
                            .setErrorMessage(error.message()));
        }
        return response;
    }

    private static ApiError decide(ReassignablePartition wanted, PartitionDescription current, boolean moving) {
        List<Integer> replicas = current.getReplicaIdsList();
        if (moving) {
            return new ApiError(
                    Errors.REASSIGNMENT_IN_PROGRESS,
                    "Millrace is moving a replica, which clients cannot change or cancel.");
        }
        if (wanted.replicas() == null) {
            return new ApiError(Errors.NO_REASSIGNMENT_IN_PROGRESS);
        }
        if (wanted.replicas().equals(replicas)) {
            return ApiError.NONE;
        }
        if (!wanted.replicas().isEmpty() && wanted.replicas().size() != replicas.size()) {
            return new ApiError(
                    Errors.INVALID_REPLICATION_FACTOR,
                    "Every partition of this cluster has " + replicas.size() + " replicas, not "
                            + wanted.replicas().size() + "; set the topic's replication factor to " + replicas.size()
                            + ".");
        }
        return new ApiError(
                Errors.INVALID_REPLICA_ASSIGNMENT,
                "Millrace places replicas itself, and this partition's are " + replicas
                        + ". To empty a server, use `millrace node drain`.");
    }
}
