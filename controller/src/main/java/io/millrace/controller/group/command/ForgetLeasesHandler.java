package io.millrace.controller.group.command;

import io.millrace.common.function.StoredCounts;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.coordination.CoordinationOutcome;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.group.state.ConsumerGroup;
import io.millrace.controller.group.state.CoordinationCodec;
import io.millrace.controller.group.state.Forgettable;
import io.millrace.proto.storage.v1.CoordinationRecord;
import io.millrace.proto.storage.v1.ForgetLeasesCommand;
import io.millrace.proto.storage.v1.RecordCounts;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Lets go of leases that nobody can need any more. */
public final class ForgetLeasesHandler {

    private ForgetLeasesHandler() {}

    public static CoordinationOutcome decide(
            CoordinationState state, MetadataImage image, ForgetLeasesCommand command) {
        Optional<ConsumerGroup> group = state.group(command.getGroup());
        if (group.isEmpty()) {
            return GroupRefusals.groupNotFound(command.getGroup());
        }
        List<Long> shards = Forgettable.of(group.get(), image).stream()
                .filter(command.getShardUidsList()::contains)
                .toList();
        List<CoordinationRecord> records = new ArrayList<>();
        RecordCounts counts = StoredCounts.ended(group.get().countsOf(shards));
        if (counts.getRead() > 0) {
            records.add(CoordinationCodec.encode(group.get().plus(counts)));
        }
        shards.forEach(uid -> records.add(CoordinationCodec.gone(command.getGroup(), uid)));
        return CoordinationOutcome.done(records);
    }
}
