package io.millrace.functions.call;

import io.millrace.workers.Stall;
import io.millrace.workers.Worker;
import java.util.List;
import java.util.Optional;

/** The work that one server does for one function. Implementations are thread-safe. */
public interface FunctionWorker extends Worker {

    /** Returns everything that is stalled. It is called about once a second, by one thread. */
    List<Stall> stalls();

    /** Notes that its predecessor has dropped the records that it had collected. Frequent erasures must not keep those waiting. */
    default void succeedOutdated() {}

    /** Waits for the calls that {@link #close} has interrupted. */
    default void awaitCalls() {}

    /** Functions report each shard through {@link #stalls}. */
    @Override
    default Optional<Stall> stall() {
        return Optional.empty();
    }
}
