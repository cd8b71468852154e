package io.millrace.controller.placement;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.proto.storage.v1.PartitionMove;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/**
 * Predicts how full the disks will be when partitions have moved. A copy in progress counts in full, and for every group that shares a
 * disk with its target. Nothing is deducted for sources, because they keep their copies until the end. Pure; not thread-safe.
 */
public final class MoveSpace {

    private final Usage usage;
    private final Sizes sizes;
    private final Map<NodeId, Long> arriving = new HashMap<>();

    /** The measured sizes of shards. */
    @FunctionalInterface
    public interface Sizes {

        /** Returns the bytes that a shard takes on a disk of a group, or empty if that is not known. */
        OptionalLong of(GroupId group, long shardUid);
    }

    public MoveSpace(MetadataImage image, Usage usage, Sizes sizes) {
        this.usage = usage;
        this.sizes = sizes;
        for (PartitionMove move : image.balance().moves().values()) {
            if (move.getPhase() == PartitionMove.Phase.HANDING_OVER || move.getPhase() == PartitionMove.Phase.COPYING) {
                image.group(new GroupId(move.getToGroup()))
                        .ifPresent(target ->
                                add(target, bytes(new GroupId(move.getFromGroup()), move.getShardUidsList())));
            }
        }
    }

    /** Returns the bytes that a move of a partition would copy. */
    public long bytes(StreamInfo stream, PartitionInfo partition) {
        return bytes(
                partition.group(),
                partition.links().stream()
                        .flatMap(link -> stream.shard(link.shard()).stream())
                        .map(ShardInfo::uid)
                        .toList());
    }

    /** A shard that was not measured may be as large as its group. */
    private long bytes(GroupId group, List<Long> shardUids) {
        long bytes = 0;
        for (long uid : shardUids) {
            OptionalLong size = sizes.of(group, uid);
            if (size.isEmpty()) {
                return usage.bytes(group);
            }
            bytes += size.getAsLong();
        }
        return bytes;
    }

    /** Returns the used fraction of a group's fullest disk after it has received more bytes. */
    public double fill(GroupInfo target, long moreBytes) {
        return target.replicas().stream()
                .mapToDouble(node -> usage.fill(node, arriving.getOrDefault(node, 0L) + moreBytes))
                .max()
                .orElse(0);
    }

    /** Returns whether a group's disks have room for a partition that need not move. */
    boolean hasAmpleRoom(GroupInfo target, long moreBytes) {
        return fill(target, moreBytes) <= usage.highFill();
    }

    void add(GroupInfo target, long bytes) {
        target.replicas().forEach(node -> arriving.merge(node, bytes, Long::sum));
    }
}
