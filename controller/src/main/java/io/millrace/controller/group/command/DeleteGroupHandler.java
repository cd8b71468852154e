package io.millrace.controller.group.command;

import io.millrace.controller.coordination.CoordinationOutcome;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.group.state.ConsumerGroup;
import io.millrace.proto.storage.v1.CoordinationRecord;
import java.util.List;
import java.util.Optional;

/** Forgets a group. Its epochs are not given out again: the counter is the cluster's. */
public final class DeleteGroupHandler {

    private DeleteGroupHandler() {}

    public static CoordinationOutcome decide(CoordinationState state, String name) {
        Optional<ConsumerGroup> group = state.group(name);
        if (group.isEmpty()) {
            return GroupRefusals.groupNotFound(name, state);
        }
        return GroupRefusals.held(group.get(), "delete")
                .<CoordinationOutcome>map(refused -> refused)
                .orElseGet(() -> CoordinationOutcome.done(List.of(
                        CoordinationRecord.newBuilder().setGroupGone(name).build())));
    }
}
