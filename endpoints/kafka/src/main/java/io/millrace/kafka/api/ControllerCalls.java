package io.millrace.kafka.api;

import io.grpc.MethodDescriptor;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.InvalidRequestException;

/** Calls the leading controller, which coordinates groups and transactions. */
public final class ControllerCalls {

    /** Together these outlast an election, so that clients usually do not notice one. */
    private static final Duration RETRY_DELAY = Duration.ofMillis(200);

    private static final int MAX_RETRIES = 20;

    /** The maximum number of groups or transactional IDs in one request. Tools name all groups of a cluster at once. */
    private static final int MAX_NAMES = 100_000;

    private static final int CONCURRENT_NAMES = 32;

    private ControllerCalls() {}

    /** Calls a method, and repeats the call while the controllers have no leader and the connection is open. */
    public static <Q, A> CompletableFuture<A> retrying(
            RequestContext context, MethodDescriptor<Q, A> method, Q request) {
        return attempt(context, () -> context.call(method, request), MAX_RETRIES);
    }

    /** Is like {@link #retrying} for a small response, which arrives on the connection's thread. That saves a thread switch. */
    public static <Q, A> CompletableFuture<A> retryingOnConnection(
            RequestContext context, MethodDescriptor<Q, A> method, Q request) {
        return attempt(
                context, () -> context.callOnConnection(method, request, RequestContext.DEFAULT_TIMEOUT), MAX_RETRIES);
    }

    private static <A> CompletableFuture<A> attempt(
            RequestContext context, Supplier<CompletableFuture<A>> call, int retries) {
        if (context.isCanceled()) {
            // The client has moved on, so an offset commit would overwrite a later one from its new connection.
            return CompletableFuture.failedFuture(
                    new MillraceException(ErrorCode.TIMEOUT, "The connection was closed."));
        }
        return call.get().exceptionallyCompose(failure -> {
            if (retries == 0
                    || !(GrpcErrors.unwrap(failure) instanceof MillraceException known)
                    || !known.code().deniesLeadership()) {
                return CompletableFuture.failedFuture(failure);
            }
            CompletableFuture<Boolean> delay = new CompletableFuture<>();
            var unused = context.backend().environment().timers().after(RETRY_DELAY, () -> delay.complete(true));
            return delay.thenCompose(over -> attempt(context, call, retries - 1));
        });
    }

    /** Serves the groups or IDs of one request, a few at a time, and returns the results in order. */
    public static <G, A> CompletableFuture<List<A>> forEach(List<G> names, Function<G, CompletableFuture<A>> serve) {
        if (names.size() > MAX_NAMES) {
            throw new InvalidRequestException(
                    "The request names " + names.size() + " groups or IDs, and the limit is " + MAX_NAMES + ".");
        }
        List<A> results = new ArrayList<>();
        CompletableFuture<Void> done = CompletableFuture.completedFuture(null);
        for (int from = 0; from < names.size(); from += CONCURRENT_NAMES) {
            List<G> part = names.subList(from, Math.min(names.size(), from + CONCURRENT_NAMES));
            done = done.thenCompose(previous -> {
                List<CompletableFuture<A>> calls = part.stream().map(serve).toList();
                return CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new))
                        .thenRun(() -> calls.forEach(call -> results.add(call.join())));
            });
        }
        return done.thenApply(all -> results);
    }
}
