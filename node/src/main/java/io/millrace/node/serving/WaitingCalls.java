package io.millrace.node.serving;

import io.millrace.common.concurrent.FairBudget;
import io.millrace.common.concurrent.Pressures;
import io.millrace.common.limits.Lane;
import io.millrace.common.limits.Pressure;

/** Limits the calls of one kind that wait on a node. Those of one stream, queue or group leave at least half of the room. Thread-safe. */
public final class WaitingCalls {

    private final FairBudget calls;
    private final Pressures pressures;

    /** @param maxOfOne how many calls one target gets while no others wait; all targets together get twice as many */
    public WaitingCalls(int maxOfOne, Pressures pressures) {
        calls = new FairBudget(2L * maxOfOne);
        this.pressures = pressures;
    }

    /** Returns whether a call may wait, in which case it must {@link #leave} later. */
    public boolean enter(String target) {
        boolean fits = calls.tryTake(new Lane(target, target), 1);
        if (!fits) {
            noteRejection();
        }
        return fits;
    }

    public void leave(String target) {
        calls.release(new Lane(target, target), 1);
    }

    /** Tells the status that a call was turned away because too many others were waiting. */
    public void noteRejection() {
        pressures.note(Pressure.WAITING_CALLS);
    }
}
