package io.millrace.mirror.cluster;

import io.millrace.common.id.ShardId;
import io.millrace.proto.api.v1.DescribeGroupRequest;
import io.millrace.proto.api.v1.DescribeGroupResponse;
import io.millrace.proto.api.v1.GroupServiceGrpc;
import io.millrace.proto.api.v1.GroupSummary;
import io.millrace.proto.api.v1.KafkaGroupRequest;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.proto.api.v1.LeasePosition;
import io.millrace.proto.api.v1.StreamLayout;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Describes how far the groups of a cluster have read, in texts that change only when something stores a position. Each group is read
 * once. One thread; calls block.
 */
final class StoredPositions {
    private final Site site;
    private final Map<String, Function<String, List<String>>> byGroup = new HashMap<>();

    StoredPositions(Site site) {
        this.site = site;
    }

    static String offset(int partition, long offset) {
        return partition + "@" + offset;
    }

    static String checkpoint(int shard, LeasePosition position) {
        return shard + "@"
                + (position.hasShardEnd() ? "end" : position.getRecord().getSequenceNumber());
    }

    /** Returns the number of a position's partition or shard, or 0 if it is that of a whole share group. */
    static int number(String position) {
        int at = position.indexOf('@');
        return at < 0 ? 0 : Integer.parseInt(position, 0, at, 10);
    }

    List<String> of(GroupSummary group, StreamLayout stream) {
        return byGroup.computeIfAbsent(group.getGroupName(), any -> read(group)).apply(stream.getStreamName());
    }

    private Function<String, List<String>> read(GroupSummary group) {
        if (group.getKafkaProtocol().equals("share")) {
            // Acknowledgments need not move a start offset, but only members make them, and each member raises the
            // generation.
            int generation = site.calls()
                    .call(
                            KafkaGroupServiceGrpc.getDescribeKafkaGroupMethod(),
                            KafkaGroupRequest.newBuilder()
                                    .setGroupName(group.getGroupName())
                                    .build())
                    .getSummary()
                    .getGeneration();
            return stream -> generation > 0 && group.getStreamNamesList().contains(stream)
                    ? List.of(group.getCreatedMillis() + " generation " + generation)
                    : List.of();
        }
        List<KclLease> leases = site.table(group).stream()
                .flatMap(table -> KclLease.in(table, site.items(table)).stream())
                .toList();
        if (!leases.isEmpty()) {
            return stream -> leases.stream()
                    .filter(lease ->
                            lease.mayBelongTo(stream) && !lease.counter().equals("0"))
                    .map(lease -> lease.shard() + "@" + lease.key() + " " + lease.text(KclLease.CHECKPOINT) + " "
                            + lease.counter())
                    .toList();
        }
        // FetchOffsets would add offsets that nobody has committed.
        DescribeGroupResponse described = site.calls()
                .find(
                        GroupServiceGrpc.getDescribeGroupMethod(),
                        DescribeGroupRequest.newBuilder()
                                .setGroupName(group.getGroupName())
                                .build())
                .orElseGet(DescribeGroupResponse::getDefaultInstance);
        if (!group.getKafkaProtocol().isEmpty()) {
            return stream -> described.getPartitionsList().stream()
                    .filter(partition -> partition.getStreamName().equals(stream) && partition.hasCommittedOffset())
                    .map(partition -> offset(partition.getPartition(), partition.getCommittedOffset()))
                    .toList();
        }
        return stream -> described.getLeasesList().stream()
                .filter(lease -> lease.getStreamName().equals(stream)
                        && (lease.getCheckpoint().hasRecord()
                                || (lease.getCheckpoint().hasShardEnd() && lease.getEpoch() > 0)))
                .map(lease -> checkpoint(ShardId.parse(lease.getShardId()).number(), lease.getCheckpoint()))
                .toList();
    }
}
