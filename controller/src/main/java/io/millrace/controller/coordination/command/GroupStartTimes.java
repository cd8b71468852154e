package io.millrace.controller.coordination.command;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.cluster.command.StartTimes;
import io.millrace.controller.coordination.ConsumerGroup;
import io.millrace.controller.coordination.CoordinationCodec;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.coordination.Lease;
import io.millrace.controller.coordination.LeasePosition;
import io.millrace.proto.storage.v1.CoordinationRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Applies the rule of {@link StartTimes} to consumer groups, and to their leases that have no checkpoint. Pure. */
public final class GroupStartTimes {

    private GroupStartTimes() {}

    /** Returns the consumer groups after a change of the metadata. */
    public static CoordinationState correct(CoordinationState state, MetadataImage before, MetadataImage after) {
        List<CoordinationRecord> records = new ArrayList<>();
        StartTimes.wentBackTo(before, after.cluster().time())
                .ifPresent(limit -> state.groups().values().forEach(group -> correct(group, limit, records)));
        return records.isEmpty() ? state : state.apply(records);
    }

    private static void correct(ConsumerGroup group, long limit, List<CoordinationRecord> records) {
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
        for (Lease lease : group.leases().values()) {
            if (isAfter(lease.position(), limit)) {
                records.add(CoordinationCodec.encode(group.name(), lease.at(corrected, lease.positionMillis())));
            }
        }
    }

    private static boolean isAfter(LeasePosition position, long limit) {
        return position instanceof LeasePosition.AtTimestamp at && at.millis() > limit;
    }
}
