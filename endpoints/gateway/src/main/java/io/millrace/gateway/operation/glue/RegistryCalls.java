package io.millrace.gateway.operation.glue;

import io.grpc.MethodDescriptor;
import io.millrace.common.env.Environment;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.ExponentialBackoff;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.Retry;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.gateway.operation.RequestContext;
import io.millrace.gateway.operation.backend.Backend;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Makes the registry's calls for one request, and repeats them through an election or throttling. The AWS SDK gives up within a second,
 * and the KCL then passes on the record without its data. Thread-safe.
 */
final class RegistryCalls {

    /** No attempt begins later than this after the request. The SDK waits for 30 seconds. */
    private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(15);

    private static final Duration TIMEOUT = Duration.ofSeconds(25);

    /** A lookup does no work, so a controller that takes this long is stuck, and another may respond. */
    private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(5);

    private static final ExponentialBackoff BACKOFF = ExponentialBackoff.ofMillis(100, 1_000);

    private final Backend backend;
    private final Environment environment;
    private final RequestContext context;
    private final long startNanos;

    RegistryCalls(Backend backend, Environment environment, RequestContext context) {
        this.backend = backend;
        this.environment = environment;
        this.context = context;
        startNanos = environment.time().monotonicNanos();
    }

    RequestContext context() {
        return context;
    }

    /** Calls a method that only reads. The future fails with a {@link MillraceException}. */
    <Q, A> CompletableFuture<A> lookUp(MethodDescriptor<Q, A> method, Q request) {
        return attempt(method, request, LOOKUP_TIMEOUT, 1);
    }

    /** Calls a method that parses a schema. The future fails with a {@link MillraceException}. */
    <Q, A> CompletableFuture<A> call(MethodDescriptor<Q, A> method, Q request) {
        return attempt(method, request, TIMEOUT, 1);
    }

    private <Q, A> CompletableFuture<A> attempt(
            MethodDescriptor<Q, A> method, Q request, Duration timeout, int number) {
        return backend.callUntranslated(context, method, request, timeout).exceptionallyCompose(failure -> {
            if (!isTransient(failure) || environment.time().monotonicNanos() - startNanos > RETRY_TIMEOUT.toNanos()) {
                return CompletableFuture.failedFuture(failure);
            }
            CompletableFuture<Integer> next = new CompletableFuture<>();
            environment.timers().after(BACKOFF.delay(number), () -> next.complete(number + 1));
            return next.thenCompose(later -> attempt(method, request, timeout, later));
        });
    }

    private static boolean isTransient(Throwable failure) {
        return GrpcErrors.unwrap(failure) instanceof MillraceException rejection
                && rejection.code().retry() != Retry.NEVER
                && rejection.code() != ErrorCode.INTERNAL;
    }
}
