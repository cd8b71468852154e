package io.millrace.controller.group.session;

import io.millrace.common.clock.ClusterTime;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.limits.Limits;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.Quotas;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.command.World;
import io.millrace.controller.coordination.CoordinationLog;
import io.millrace.controller.coordination.CoordinationOutcome;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.group.command.GroupStartTimes;
import io.millrace.controller.log.command.CoordinationHandlers;
import io.millrace.proto.storage.v1.CoordinationEntry;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/** A log that applies what was proposed when the test says so. */
public final class FakeLog implements CoordinationLog {

    final World world;
    public final List<CoordinationEntry> applied = new ArrayList<>();
    private final Deque<Runnable> waiting = new ArrayDeque<>();
    private CoordinationState state = CoordinationState.EMPTY;
    private boolean failing;
    int fullQueues;

    FakeLog(World world) {
        this.world = world;
    }

    @Override
    public CoordinationState state() {
        return state;
    }

    @Override
    public MetadataImage image() {
        return world.image();
    }

    @Override
    public void propose(CoordinationEntry command, Decision decision) {
        boolean fails = failing;
        waiting.add(() -> {
            if (fails) {
                decision.failed(new MillraceException(ErrorCode.OVERLOADED, "no room"));
                return;
            }
            applied.add(command);
            CoordinationOutcome outcome = CoordinationHandlers.decide(
                    state,
                    world.image(),
                    new Stamp(world.nowMillis(), Quotas.of(Limits.UNLIMITED), Optional.empty()),
                    command);
            if (outcome instanceof CoordinationOutcome.Accepted accepted) {
                state = state.apply(accepted.records());
            }
            decision.decided(outcome);
        });
    }

    @Override
    public void noteFullQueue() {
        fullQueues++;
    }

    void keepTime(ClusterTime time) {
        MetadataImage before = image();
        world.accept(MetadataCommands.keepTime(time));
        state = GroupStartTimes.correct(state, before, image());
    }

    /** Commands that are proposed and not decided. */
    int waiting() {
        return waiting.size();
    }

    /** What is proposed from now on is not taken. */
    public void failing(boolean value) {
        failing = value;
    }

    /** Applies everything, and what follows from it. */
    public void settle() {
        while (!waiting.isEmpty()) {
            waiting.remove().run();
        }
    }
}
