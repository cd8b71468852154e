package io.millrace.controller.stream.command;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.PartitionInfo.Link;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.TopicRecords;
import io.millrace.proto.api.v1.LayoutShard;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.PartitionState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntFunction;

/**
 * Gives a mirror stream the Kafka partitions of its source. The shards of a partition share a replica group, so this also
 * places them. An instance serves one command.
 */
public final class MirrorPartitions {

    private final SourceShards source;
    private final IntFunction<GroupId> placement;
    private final List<PartitionInfo> partitions;
    private final Map<ShardId, Integer> byOpenShard = new HashMap<>();
    private final Set<Integer> changed = new TreeSet<>();

    /** @param placement returns the group for a new partition, by its number */
    public MirrorPartitions(List<PartitionInfo> before, SourceShards source, IntFunction<GroupId> placement) {
        this.source = source;
        this.placement = placement;
        partitions = new ArrayList<>(before);
        before.forEach(
                partition -> partition.openLink().ifPresent(link -> byOpenShard.put(link.shard(), partition.number())));
    }

    /** Returns the records that put the planned partitions into effect. */
    static List<MetadataRecord> planned(StreamInfo stream) {
        List<MetadataRecord> records = new ArrayList<>();
        stream.mirror()
                .getPlannedPartitionsList()
                .forEach(partition -> records.add(
                        MetadataRecord.newBuilder().setPartition(partition).build()));
        if (!records.isEmpty()) {
            records.add(MirrorStreams.record(stream.mirror().toBuilder().clearPlannedPartitions()));
        }
        return records;
    }

    public static PartitionInfo idle(PartitionInfo partition, long end) {
        return new PartitionInfo(partition.number(), partition.group(), partition.links(), OptionalLong.of(end));
    }

    /** Ends the link of a parent where the source's next link begins. */
    public void close(ShardId shard) {
        Integer number = byOpenShard.remove(shard);
        if (number != null) {
            set(idle(partitions.get(number), endAfter(number, shard.number())));
        }
    }

    /** Adds a shard to a partition, and returns its group. */
    public GroupId open(LayoutShard shard, int number) {
        fillUpTo(number);
        PartitionInfo before = partitions.get(number);
        List<Link> links = new ArrayList<>(before.links());
        links.add(new Link(new ShardId(shard.getNumber()), shard.getBaseOffset()));
        set(new PartitionInfo(number, before.group(), links, OptionalLong.empty()));
        return before.group();
    }

    /** Adds the source's idle partitions, and the gaps that it has added to them. */
    public void followIdle() {
        new TreeMap<>(source.idlePartitions()).forEach((number, end) -> {
            if (source.of(number).isEmpty()) {
                fillUpTo(number);
            }
            if (number < partitions.size()) {
                PartitionInfo partition = partitions.get(number);
                int last =
                        partition.lastLink().map(link -> link.shard().number()).orElse(-1);
                boolean isComplete = source.of(number).isEmpty()
                        || source.of(number).get(source.of(number).size() - 1).getNumber() == last;
                if (isComplete && partition.isIdle() && partition.endOffset().orElseThrow() < end) {
                    set(idle(partition, end));
                }
            }
        });
    }

    /** Returns the partitions to store: those that have changed, or all if the stream has stored none. */
    public List<PartitionState> changes(long streamUid, boolean all) {
        return partitions.stream()
                .filter(partition -> all || changed.contains(partition.number()))
                .map(partition -> TopicRecords.partition(streamUid, partition).getPartition())
                .toList();
    }

    /** Partitions have dense numbers, so those whose first shard opens later begin idle. */
    private void fillUpTo(int number) {
        for (int next = partitions.size(); next <= number; next++) {
            partitions.add(
                    new PartitionInfo(next, placement.apply(next), List.of(), OptionalLong.of(endAfter(next, -1))));
            changed.add(next);
        }
    }

    private long endAfter(int partition, int shardNumber) {
        return source.of(partition).stream()
                .filter(shard -> shard.getNumber() > shardNumber)
                .findFirst()
                .map(LayoutShard::getBaseOffset)
                .orElse(source.idlePartitions().getOrDefault(partition, 0L));
    }

    private void set(PartitionInfo partition) {
        partitions.set(partition.number(), partition);
        changed.add(partition.number());
    }
}
