package io.millrace.controller.group.command;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.cluster.command.StartTimes;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.group.state.ConsumerGroup;
import io.millrace.controller.group.state.CoordinationCodec;
import io.millrace.controller.group.state.Lease;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.controller.kafkagroup.state.KafkaGroup;
import io.millrace.controller.kafkagroup.state.KafkaGroups;
import io.millrace.proto.storage.v1.CoordinationRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.LongStream;

/** Applies the rule of {@link StartTimes} to consumer groups, and to their leases that have no checkpoint. Pure. */
public final class GroupStartTimes {

    private GroupStartTimes() {}

    /** Returns the consumer groups after a change of the metadata. */
    public static CoordinationState correct(CoordinationState state, MetadataImage before, MetadataImage after) {
        OptionalLong limit = StartTimes.wentBackTo(before, after.cluster().time());
        if (limit.isEmpty()) {
            return state;
        }
        List<CoordinationRecord> records = new ArrayList<>();
        long epoch = state.nextEpoch();
        for (ConsumerGroup group : state.groups().values()) {
            epoch = correct(group, limit.getAsLong(), epoch, records);
        }
        for (KafkaGroup group : state.kafkaGroups().byName().values()) {
            group.offsets().values().stream()
                    .filter(offset -> offset.getStartMillis() > Math.max(0, limit.getAsLong()))
                    .map(offset -> KafkaGroups.recordOf(group.name())
                            .setOffset(offset.toBuilder().setStartMillis(limit.getAsLong())))
                    .forEach(change -> records.add(CoordinationRecord.newBuilder()
                            .setKafkaGroup(change)
                            .build()));
        }
        if (epoch > state.nextEpoch()) {
            records.add(CoordinationRecord.newBuilder().setNextEpoch(epoch).build());
        }
        return records.isEmpty() ? state : state.apply(records);
    }

    /** Returns the times at which consumer groups, queues, functions and deliveries start. */
    public static LongStream withDefinitions(CoordinationState state, MetadataImage image) {
        LongStream groups = state.groups().values().stream()
                .flatMap(group -> group.streams().values().stream())
                .flatMapToLong(start -> start instanceof LeasePosition.AtTimestamp at
                        ? LongStream.of(at.millis())
                        : LongStream.empty());
        return LongStream.concat(groups, StartTimes.ofDefinitions(image));
    }

    /** Returns the next unused epoch. */
    private static long correct(ConsumerGroup group, long limit, long nextEpoch, List<CoordinationRecord> records) {
        LeasePosition corrected = new LeasePosition.AtTimestamp(limit);
        Map<String, LeasePosition> starts = new TreeMap<>();
        group.streams().forEach((stream, start) -> {
            if (isAfter(start, limit)) {
                starts.put(stream, corrected);
            }
        });
        if (!starts.isEmpty()) {
            records.add(CoordinationCodec.encode(
                    group.with(group.settings(), group.streams().plusAll(starts))));
        }
        long epoch = nextEpoch;
        for (Lease lease : group.leases().values()) {
            if (isAfter(lease.position(), limit)) {
                Lease moved = lease.at(corrected, lease.positionMillis());
                // A holder learns the start only with a new epoch. One that has prepared a range has found its records.
                boolean mayWait = lease.isHeld() && lease.prepared().isEmpty();
                records.add(CoordinationCodec.encode(
                        group.name(), mayWait ? moved.assigned(lease.owner(), epoch++) : moved));
            }
        }
        return epoch;
    }

    private static boolean isAfter(LeasePosition position, long limit) {
        return position instanceof LeasePosition.AtTimestamp at && at.millis() > limit;
    }
}
