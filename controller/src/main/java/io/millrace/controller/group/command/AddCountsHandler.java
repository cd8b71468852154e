package io.millrace.controller.group.command;

import io.millrace.common.function.Functions;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.coordination.CoordinationOutcome;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.group.state.ConsumerGroup;
import io.millrace.controller.group.state.CoordinationCodec;
import io.millrace.proto.storage.v1.AddCountsCommand;
import io.millrace.proto.storage.v1.DefinitionStage;
import java.util.List;

/** Adds to the counts of a function that reads a queue. Its group has no streams and exists only for the counts. */
public final class AddCountsHandler {

    private AddCountsHandler() {}

    public static CoordinationOutcome decide(
            CoordinationState state, MetadataImage image, long nowMillis, AddCountsCommand command) {
        boolean isLive = Functions.ownerOfGroup(image, command.getGroup())
                .filter(function -> function.getStage() != DefinitionStage.DEFINITION_STAGE_DELETING)
                .isPresent();
        if (!isLive) {
            return GroupRefusals.groupNotFound(command.getGroup());
        }
        ConsumerGroup group =
                state.group(command.getGroup()).orElseGet(() -> ConsumerGroup.empty(command.getGroup(), nowMillis));
        return CoordinationOutcome.done(List.of(CoordinationCodec.encode(group.plus(command.getCounts()))));
    }
}
