package io.millrace.controller.calls;

import io.millrace.common.auth.Callers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.limits.FairBudget;
import io.millrace.common.limits.Lane;
import io.millrace.proto.storage.v1.MetadataEntry;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Limits the commands that callers have in the metadata log at once, so that the log keeps room for other callers, for the coordinators and
 * for the controller itself. Thread-safe.
 */
public final class CommandShares {

    /** The log takes 2,048 entries and 40 MiB at once. */
    static final int MAX_UNITS = 1_800;

    private static final int UNIT_BYTES = 16 << 10;

    private final FairBudget budget = new FairBudget(MAX_UNITS);
    private final Runnable onPressure;

    /** @param onPressure is run for each rejection */
    public CommandShares(Runnable onPressure) {
        this.onPressure = onPressure;
    }

    /** Proposes a command of the current caller, or fails with OVERLOADED if the caller has its share of such commands in the log. */
    public <A> CompletableFuture<A> admit(MetadataEntry command, Supplier<CompletableFuture<A>> propose) {
        Lane lane = new Lane(
                Callers.client(Callers.current()), command.getCommandCase().name());
        int units = Math.min(MAX_UNITS, 1 + command.getSerializedSize() / UNIT_BYTES);
        if (!budget.tryTake(lane, units)) {
            onPressure.run();
            return CompletableFuture.failedFuture(new MillraceException(
                    ErrorCode.OVERLOADED, "Too many changes are waiting for the metadata log. Send fewer at a time."));
        }
        return CompletableFuture.completedFuture(propose)
                .thenCompose(Supplier::get)
                .whenComplete((result, failure) -> budget.release(lane, units));
    }
}
