package io.millrace.controller.registry;

import com.google.protobuf.Message;
import io.grpc.Context;
import io.millrace.common.auth.Callers;
import io.millrace.common.concurrent.FairQueue;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.limits.Lane;
import io.millrace.proto.api.v1.Caller;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * Runs one kind of the registry's requests, one at a time and with its own parser. Callers and their subjects take turns. A request
 * begins when the previous one is complete, so each change sees all earlier ones. Thread-safe.
 */
final class RegistryQueue {

    private static final int MAX_WAITING_BYTES = 16 << 20;

    /** What each request counts for beyond its size, which limits their number. */
    private static final int OVERHEAD_BYTES = 4 << 10;

    /** What the queue needs to know of a call. */
    record Ticket(Caller caller, Context context, String subject, int bytes) {

        /** Describes the call that the current thread handles. */
        static Ticket current(String subject, Message request) {
            return new Ticket(Callers.current(), Context.current(), subject, request.getSerializedSize());
        }
    }

    /** Only the running request uses these. */
    record Tools(SchemaCompiler compiler, Registrations registrations) {}

    private final FairQueue queue;
    private final Tools tools;

    /** @param kind names the requests in the plural */
    RegistryQueue(String kind, Executor threads, TimeSource time, Runnable onPressure) {
        String whenFull = "Too many " + kind + " are waiting for the schema registry. Try again later.";
        queue = new FairQueue(new FairQueue.Size(1, MAX_WAITING_BYTES, whenFull), threads, time, onPressure);
        SchemaCompiler compiler = new SchemaCompiler();
        tools = new Tools(compiler, new Registrations(compiler, time));
    }

    /** Adds a request that changes nothing. The result fails with OVERLOADED if too many are waiting. */
    <A> CompletableFuture<A> supply(Ticket ticket, Function<Tools, A> task) {
        return submit(ticket, task.andThen(CompletableFuture::completedFuture));
    }

    /** Adds a request. The result fails with OVERLOADED if too many are waiting. */
    <A> CompletableFuture<A> submit(Ticket ticket, Function<Tools, CompletableFuture<A>> task) {
        Lane lane = new Lane(Callers.client(ticket.caller()), ticket.subject());
        return queue.submit(lane, (long) ticket.bytes() + OVERHEAD_BYTES, () -> {
            if (ticket.context().isCancelled()) {
                throw new MillraceException(
                        ErrorCode.TIMEOUT, "The call ended while it waited for the schema registry.");
            }
            try {
                return task.apply(tools);
            } finally {
                tools.compiler().trim();
            }
        });
    }
}
