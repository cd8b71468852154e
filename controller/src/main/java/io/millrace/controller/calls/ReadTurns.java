package io.millrace.controller.calls;

import io.grpc.Context;
import io.millrace.common.auth.Callers;
import io.millrace.common.concurrent.FairQueue;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.limits.Lane;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Admits clients' reads to one of the controller's threads, one at a time. The thread's own work waits for a {@linkplain TimeSlices slice} of
 * time and one read at most. Callers take turns, and so do the methods that a caller uses. Thread-safe.
 */
public final class ReadTurns {

    /** One caller may use half of these for one method. */
    static final int MAX_WAITING = 40_000;

    private final Supplier<CompletableFuture<Void>> barrier;
    private final FairQueue queue;

    /**
     * @param barrier completes when this controller has everything that was acknowledged before the call
     * @param onPressure is run for each read that is rejected or has waited long
     */
    public ReadTurns(Supplier<CompletableFuture<Void>> barrier, Executor thread, TimeSource time, Runnable onPressure) {
        this.barrier = barrier;
        queue = new FairQueue(
                new FairQueue.Size(
                        1,
                        MAX_WAITING,
                        "Too many of this client's requests are waiting for the leading controller. Send fewer at a time."),
                new TimeSlices(thread, time),
                time,
                onPressure);
    }

    /**
     * Starts the read of the current call in its turn, unless the call has been canceled by then. The turn ends when {@code read}
     * returns, so its future may wait for anything.
     */
    <A> CompletableFuture<A> inTurn(String method, Supplier<CompletableFuture<A>> read) {
        Context call = Context.current();
        Lane lane = new Lane(Callers.client(Callers.current()), method);
        return barrier.get()
                .thenCompose(current -> queue.begin(lane, 1, () -> {
                    if (call.isCancelled()) {
                        throw new MillraceException(ErrorCode.TIMEOUT, "The call was canceled.");
                    }
                    return read.get();
                }));
    }
}
