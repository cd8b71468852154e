package io.millrace.controller.group.command;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.coordination.CoordinationOutcome;
import io.millrace.controller.coordination.CoordinationOutcome.Refused;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.group.state.ConsumerGroup;
import io.millrace.controller.group.state.CoordinationCodec;
import io.millrace.controller.group.state.Lease;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.proto.storage.v1.CoordinationRecord;
import io.millrace.proto.storage.v1.ResetGroupCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** The only way back (INV-8): everything that a stopped group knows of a stream is forgotten, and it starts elsewhere. */
public final class ResetGroupHandler {

    private ResetGroupHandler() {}

    /** Decides a reset. It changes nothing, so it also serves as a preview. */
    public static CoordinationOutcome decide(
            CoordinationState state, MetadataImage image, long nowMillis, ResetGroupCommand command) {
        Map<String, LeasePosition> starts = GroupStarts.positions(command.getStreamsList(), nowMillis);
        Optional<ConsumerGroup> found = state.group(command.getGroup());
        if (found.isEmpty()) {
            return GroupRefusals.groupNotFound(command.getGroup(), state);
        }
        ConsumerGroup group = found.get();
        Optional<Refused> held = GroupRefusals.held(group, "reset");
        if (held.isPresent()) {
            return held.get();
        }
        for (String stream : starts.keySet()) {
            if (!group.streams().containsKey(stream)) {
                return GroupRefusals.streamNotRead(group.name(), stream);
            }
        }
        Map<Long, LeasePosition> checkpoints = GroupStarts.checkpoints(command.getStreamsList(), image);
        command.getCheckpointsMap().forEach((uid, stored) -> checkpoints.put(uid, CoordinationCodec.decode(stored)));
        List<Lease> restored = GroupStarts.leases(starts.keySet(), checkpoints, state, image, nowMillis);
        for (Lease lease : restored) {
            Optional<Refused> refusal = CheckpointHandler.misplaced(image, lease, lease.position());
            if (refusal.isPresent()) {
                return refusal.get();
            }
        }
        List<CoordinationRecord> leases = new ArrayList<>();
        command.getStreamsList()
                .forEach(start -> leases.addAll(GroupStarts.finished(group.name(), start, nowMillis, image)));
        leases.addAll(GroupStarts.records(group.name(), restored, state));
        return reset(group, image, starts, leases);
    }

    private static CoordinationOutcome reset(
            ConsumerGroup group,
            MetadataImage image,
            Map<String, LeasePosition> starts,
            List<CoordinationRecord> leases) {
        List<CoordinationRecord> records = new ArrayList<>();
        Set<Long> uids = starts.keySet().stream()
                .flatMap(name -> image.stream(name).stream())
                .map(StreamInfo::uid)
                .collect(Collectors.toSet());
        int forgotten = 0;
        for (Lease lease : group.leases().values()) {
            if (uids.contains(lease.streamUid())) {
                records.add(CoordinationCodec.gone(group.name(), lease.shardUid()));
                forgotten += lease.wasRead() ? 1 : 0;
            }
        }
        records.addAll(leases);
        records.add(CoordinationCodec.encode(
                group.with(group.settings(), group.streams().plusAll(starts))));
        return new CoordinationOutcome.Accepted(records, new CoordinationOutcome.Answer.Forgotten(forgotten));
    }
}
