package io.millrace.controller.group.command;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.coordination.CoordinationOutcome;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.group.state.ConsumerGroup;
import io.millrace.controller.group.state.CoordinationCodec;
import io.millrace.controller.group.state.Lease;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.proto.storage.v1.CoordinationRecord;
import io.millrace.proto.storage.v1.LeaseRelease;
import io.millrace.proto.storage.v1.ReleaseLeasesCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** What a worker that leaves still has: the last checkpoint and the release are one step. */
public final class ReleaseLeasesHandler {

    private ReleaseLeasesHandler() {}

    public static CoordinationOutcome decide(
            CoordinationState state, MetadataImage image, long nowMillis, ReleaseLeasesCommand command) {
        Optional<ConsumerGroup> group = state.group(command.getGroup());
        if (group.isEmpty()) {
            return GroupRefusals.groupNotFound(command.getGroup());
        }
        List<CoordinationRecord> records = new ArrayList<>();
        for (LeaseRelease release : command.getLeasesList()) {
            Optional<LeasePosition> last = release.hasPosition()
                    ? Optional.of(CoordinationCodec.decode(release.getPosition()))
                    : Optional.empty();
            group.get()
                    .lease(release.getShardUid())
                    .filter(lease ->
                            lease.isHeldAt(release.getEpoch()) && lease.owner().equals(command.getWorker()))
                    .map(lease -> at(lease, image, last, nowMillis).released())
                    .ifPresent(lease -> records.add(CoordinationCodec.encode(command.getGroup(), lease)));
        }
        return CoordinationOutcome.done(records);
    }

    /** A checkpoint that could not be stored alone is left out; the lease is free all the same. */
    static Lease at(Lease lease, MetadataImage image, Optional<LeasePosition> last, long nowMillis) {
        Optional<LeasePosition> position = last.filter(it -> lease.position().isBefore(it))
                .filter(it -> CheckpointHandler.misplaced(image, lease, it).isEmpty());
        return position.map(it -> lease.at(it, nowMillis)).orElse(lease);
    }
}
