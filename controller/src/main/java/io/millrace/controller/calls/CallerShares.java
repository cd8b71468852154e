package io.millrace.controller.calls;

import io.millrace.common.auth.Callers;
import io.millrace.common.concurrent.FairBudget;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.limits.Lane;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Limits the work that each caller has in progress, without delaying or reordering any. Thread-safe. */
final class CallerShares {

    private final FairBudget budget;
    private final String whenFull;
    private final Runnable onPressure;

    CallerShares(int maxUnits, String whenFull, Runnable onPressure) {
        budget = new FairBudget(maxUnits);
        this.whenFull = whenFull;
        this.onPressure = onPressure;
    }

    /** Starts work of the current caller, or fails with OVERLOADED. The work counts until it ends, even if its call is canceled. */
    <A> CompletableFuture<A> admit(String kind, int units, Supplier<CompletableFuture<A>> work) {
        Lane lane = new Lane(Callers.client(Callers.current()), kind);
        if (!budget.tryTake(lane, units)) {
            onPressure.run();
            return CompletableFuture.failedFuture(new MillraceException(ErrorCode.OVERLOADED, whenFull));
        }
        return CompletableFuture.completedFuture(work)
                .thenCompose(Supplier::get)
                .whenComplete((result, failure) -> budget.release(lane, units));
    }
}
