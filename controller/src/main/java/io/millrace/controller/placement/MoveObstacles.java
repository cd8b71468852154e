package io.millrace.controller.placement;

import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.ProcessInfo;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.queue.Queues;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Says why a partition cannot move, or a group cannot be deleted. Pure, and part of the replicated state machine. */
public final class MoveObstacles {
    /** The state of all shards of a partition is handed over in one log entry. */
    private static final int MAX_SHARDS = 64;

    private MoveObstacles() {}

    /** Returns why no partition of a stream can begin to move now. */
    public static Optional<String> of(MetadataImage image, StreamInfo stream) {
        if (Queues.isOwnStream(image, stream.name())) {
            return Optional.of("Stream " + stream.name() + " belongs to a standalone queue, which stays in its group.");
        }
        if (stream.isMirror()) {
            return Optional.of("Stream " + stream.name() + " is a mirror stream, which can move once it is promoted.");
        }
        return stream.status() != StreamStatus.ACTIVE
                        || Partitions.count(stream) == 0
                        || image.processes().values().stream().anyMatch(process -> process.streamUid() == stream.uid())
                ? Optional.of("Stream " + stream.name() + " is being created, changed or deleted; try again afterward.")
                : Optional.empty();
    }

    /** Returns why a partition cannot move although others of its stream can. */
    public static Optional<String> of(StreamInfo stream, PartitionInfo partition) {
        return partition.links().size() > MAX_SHARDS
                ? Optional.of("Partition " + partition.number() + " of stream " + stream.name() + " has "
                        + partition.links().size() + " shards, but at most " + MAX_SHARDS
                        + " can move together. It can move when the older ones have expired.")
                : Optional.empty();
    }

    /** Returns the groups that hold the state of queues, each with the name of one of them. */
    public static Map<GroupId, String> queues(MetadataImage image) {
        Map<GroupId, String> groups = new TreeMap<>();
        Queues.all(image.definitions()).forEach(queue -> {
            Stream<GroupId> own = queue.getOwnsStream()
                    ? image.stream(queue.getStreamName()).stream()
                            .flatMap(stream -> stream.allShards().stream())
                            .map(ShardInfo::group)
                    : Stream.of(new GroupId(Queues.spec(queue).getReplicaGroup()));
            own.forEach(group -> groups.putIfAbsent(group, queue.getName()));
        });
        return groups;
    }

    /** Returns whether nothing in the metadata needs a group. Any process of a stream may be about to use it. */
    public static boolean isUnused(MetadataImage image, GroupId group) {
        return image.group(group).filter(info -> info.shardCount() == 0).isPresent()
                && !image.balance().involves(group)
                && image.processes().values().stream()
                        .allMatch(process -> process instanceof ProcessInfo.Relocating move
                                && !move.group().equals(group))
                && !queues(image).containsKey(group)
                && image.streams().values().stream()
                        .flatMap(stream -> stream.storedPartitions().values().stream())
                        .noneMatch(partition -> partition.group().equals(group));
    }
}
