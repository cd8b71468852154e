package io.millrace.controller.group.command;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.group.state.CoordinationCodec;
import io.millrace.controller.group.state.Lease;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.controller.group.state.LeasePosition.Processed;
import io.millrace.proto.storage.v1.CoordinationRecord;
import io.millrace.proto.storage.v1.GroupStreamStart;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/** What it means that a group starts somewhere in a stream. */
final class GroupStarts {

    private GroupStarts() {}

    /** Where shards without a lease start, by name of the stream. */
    static Map<String, LeasePosition> positions(List<GroupStreamStart> starts, long nowMillis) {
        Map<String, LeasePosition> positions = new TreeMap<>();
        starts.forEach(start -> positions.put(start.getStream(), position(start, nowMillis)));
        return positions;
    }

    /** LATEST is the moment at which it was said; so no worker's death makes the group miss a record. */
    private static LeasePosition position(GroupStreamStart start, long nowMillis) {
        if (start.hasOffsets()) {
            return LeasePosition.TRIM_HORIZON;
        }
        return switch (start.getStartCase()) {
            case TRIM_HORIZON -> LeasePosition.TRIM_HORIZON;
            case LATEST -> new LeasePosition.AtTimestamp(nowMillis);
            case TIMESTAMP_MILLIS -> new LeasePosition.AtTimestamp(Math.min(start.getTimestampMillis(), nowMillis));
            case START_NOT_SET ->
                throw new IllegalArgumentException("a group start was written by a newer version; upgrade this server");
        };
    }

    /** Returns the checkpoints that express the starts with offsets, by the UID of the shard. */
    static Map<Long, LeasePosition> checkpoints(List<GroupStreamStart> starts, MetadataImage image) {
        Map<Long, LeasePosition> checkpoints = new HashMap<>();
        for (GroupStreamStart start : starts) {
            image.stream(start.getStream()).stream()
                    .flatMap(stream -> stream.allShards().stream())
                    .forEach(shard -> {
                        long end = start.getOffsets().getOpenShardsOrDefault(shard.uid(), 0);
                        if (end > 0) {
                            checkpoints.put(shard.uid(), new Processed(shard.sequenceNumber(end - 1), Processed.WHOLE));
                        }
                    });
        }
        return checkpoints;
    }

    /** Returns the leases of those shards of some streams that begin with a checkpoint. Their epochs are the next unused ones. */
    static List<Lease> leases(
            Set<String> streams,
            Map<Long, LeasePosition> checkpoints,
            CoordinationState state,
            MetadataImage image,
            long nowMillis) {
        List<Lease> leases = new ArrayList<>();
        for (StreamInfo stream :
                streams.stream().flatMap(name -> image.stream(name).stream()).toList()) {
            for (ShardInfo shard : stream.allShards()) {
                LeasePosition position = checkpoints.get(shard.uid());
                if (position != null) {
                    long epoch = state.nextEpoch() + leases.size();
                    leases.add(
                            new Lease(shard.uid(), stream.uid(), shard.id(), Lease.NOBODY, epoch, position, nowMillis));
                }
            }
        }
        return leases;
    }

    /** Returns the records that store the result of {@link #leases}. */
    static List<CoordinationRecord> records(String group, List<Lease> leases, CoordinationState state) {
        List<CoordinationRecord> records = new ArrayList<>();
        leases.forEach(lease -> records.add(CoordinationCodec.encode(group, lease)));
        if (!leases.isEmpty()) {
            records.add(CoordinationRecord.newBuilder()
                    .setNextEpoch(state.nextEpoch() + leases.size())
                    .build());
        }
        return records;
    }

    /**
     * Shards that were closed before the start are finished from the beginning. It is decided once: what closes later counts, even
     * when the clock of a new leader says an earlier time.
     */
    static List<CoordinationRecord> finished(
            String group, GroupStreamStart start, long nowMillis, MetadataImage image) {
        Set<Long> closed = Set.copyOf(start.getOffsets().getClosedShardsList());
        Predicate<ShardInfo> isBefore = position(start, nowMillis) instanceof LeasePosition.AtTimestamp at
                ? shard -> !shard.isOpen() && shard.closedMillis() < at.millis()
                : shard -> closed.contains(shard.uid());
        return image.stream(start.getStream()).stream()
                .flatMap(stream -> stream.allShards().stream()
                        .filter(isBefore)
                        .map(shard -> new Lease(
                                shard.uid(), stream.uid(), shard.id(), Lease.NOBODY, 0, LeasePosition.SHARD_END, 0)))
                .map(lease -> CoordinationCodec.encode(group, lease))
                .toList();
    }
}
