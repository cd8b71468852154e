package io.millrace.kafka.api;

import io.millrace.common.auth.Callers;
import io.millrace.common.concurrent.FairQueue;
import io.millrace.common.concurrent.Pressures;
import io.millrace.common.env.TimeSource;
import io.millrace.common.limits.Lane;
import io.millrace.common.limits.Pressure;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Builds a port's large responses one at a time, and lets clients take turns. The next one begins when the connection's thread has encoded
 * the last, so any other request waits for one of them at most. Thread-safe.
 */
public final class Listings {

    /** A connection has one request at a time, so only the requests of closed connections can reach this limit. */
    private static final FairQueue.Size SIZE =
            new FairQueue.Size(1, 1_000_000, "Too many large Kafka responses are waiting. Try again later.");

    private final FairQueue queue;

    /** @param thread builds the responses */
    public Listings(Executor thread, TimeSource time, Pressures pressures) {
        queue = new FairQueue(SIZE, thread, time, () -> pressures.note(Pressure.KAFKA_LISTINGS));
    }

    /** Does the work, and all that directly depends on the result, in the caller's turn. It is dropped if the connection has closed. */
    public <A> CompletableFuture<A> inTurn(RequestContext context, Supplier<A> work) {
        CompletableFuture<A> result = new CompletableFuture<>();
        var unused = queue.submit(new Lane(Callers.client(context.caller()), context.clientId()), 1, () -> {
                    context.requireOpen();
                    result.complete(work.get());
                    return CompletableFuture.runAsync(() -> {}, context.client().executor());
                })
                .exceptionally(failure -> {
                    result.completeExceptionally(failure);
                    return null;
                });
        return result;
    }
}
