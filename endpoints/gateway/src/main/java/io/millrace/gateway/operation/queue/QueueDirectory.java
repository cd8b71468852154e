package io.millrace.gateway.operation.queue;

import io.grpc.Context;
import io.millrace.common.concurrent.Remembered;
import io.millrace.common.env.Environment;
import io.millrace.common.env.TimeSource;
import io.millrace.common.env.Timers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.operation.RequestContext;
import io.millrace.gateway.operation.backend.Backend;
import io.millrace.proto.api.v1.DescribeQueueRequest;
import io.millrace.proto.api.v1.Queue;
import io.millrace.proto.api.v1.QueueAdminServiceGrpc;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/**
 * Finds the queues that requests name, whatever the caller may do, and remembers each for a second so that calls on messages
 * do not wait for the controllers. Thread-safe.
 */
public final class QueueDirectory {

    private static final Remembered.Ages AGES = new Remembered.Ages(Duration.ofMillis(500), Duration.ofSeconds(1));
    /** Calls wait this long for the controllers before they continue with what is known. */
    private static final Duration RENEWAL_TIMEOUT = Duration.ofSeconds(1);

    private static final int MAX_ENTRIES = 10_000;

    /** For this long after its creation, a queue may be unknown to a server. */
    private static final long NEW_QUEUE_MILLIS = 10_000;

    private static final Duration RETRY_DELAY = Duration.ofMillis(50);
    private static final int MAX_RETRIES = 20;

    private final Backend backend;
    private final TimeSource time;
    private final Timers timers;
    private final Map<DescribeQueueRequest, Remembered<Queue>> entries = new ConcurrentHashMap<>();

    public QueueDirectory(Backend backend, Environment environment) {
        this.backend = backend;
        this.time = environment.time();
        this.timers = environment.timers();
    }

    /** Returns whether a call failed because something does not exist. */
    public static boolean isNotFound(Throwable failure) {
        return is(failure, ErrorCode.RESOURCE_NOT_FOUND);
    }

    /** Returns whether a call of the backend failed with the Kinesis error for a code. */
    public static boolean is(Throwable failure, ErrorCode code) {
        return GrpcErrors.unwrap(failure) instanceof AwsException named
                && named.code().equals(code.kinesisException());
    }

    /** Runs an action on a queue. Fails with ResourceNotFoundException if there is no such queue. */
    public <T> CompletableFuture<T> with(
            DescribeQueueRequest key, RequestContext context, Function<Queue, CompletableFuture<T>> action) {
        // A retry runs on a timer's thread, and must still be canceled when the client disconnects.
        Context call = Context.current();
        Function<Queue, CompletableFuture<T>> cancelable = queue -> {
            Context previous = call.attach();
            try {
                return action.apply(queue);
            } finally {
                call.detach(previous);
            }
        };
        return attempt(key, context, cancelable, MAX_RETRIES);
    }

    /** A server that does not know a queue denies access to it too, so both errors lead to a second look. */
    private <T> CompletableFuture<T> attempt(
            DescribeQueueRequest key,
            RequestContext context,
            Function<Queue, CompletableFuture<T>> action,
            int retries) {
        return find(key, context)
                .thenCompose(queue -> action.apply(queue).exceptionallyCompose(failure -> {
                    if (!isNotFound(failure) && !is(failure, ErrorCode.ACCESS_DENIED)) {
                        return CompletableFuture.failedFuture(failure);
                    }
                    return fetch(key, context).thenCompose(current -> {
                        if (retries == 0 || time.wallMillis() - current.getCreatedMillis() > NEW_QUEUE_MILLIS) {
                            return CompletableFuture.failedFuture(failure);
                        }
                        CompletableFuture<Void> delay = new CompletableFuture<>();
                        var unused = timers.after(RETRY_DELAY, () -> delay.complete(null));
                        return delay.thenCompose(
                                over -> attempt(key, context, action, isNotFound(failure) ? retries - 1 : 0));
                    });
                }));
    }

    private CompletableFuture<Queue> find(DescribeQueueRequest key, RequestContext context) {
        Remembered<Queue> known = entries.get(key);
        if (known == null) {
            return fetch(key, context);
        }
        return known.get(() -> renew(key, context), QueueDirectory::isNotFound);
    }

    /** Other calls wait for this one too, so it is not canceled with the call that starts it. */
    private CompletableFuture<Queue> renew(DescribeQueueRequest key, RequestContext context) {
        Context previous = Context.ROOT.attach();
        try {
            CompletableFuture<Queue> renewal = fetch(key, context).copy();
            Timers.Timer timeout =
                    timers.after(RENEWAL_TIMEOUT, () -> renewal.completeExceptionally(new TimeoutException()));
            return renewal.whenComplete((queue, failure) -> timeout.cancel());
        } finally {
            Context.ROOT.detach(previous);
        }
    }

    /** Returns a queue as the leading controller knows it now. */
    public CompletableFuture<Queue> fetch(DescribeQueueRequest key, RequestContext context) {
        return backend.call(context.ofTheGateway(), QueueAdminServiceGrpc.getDescribeQueueMethod(), key)
                .whenComplete((queue, failure) -> {
                    if (failure == null) {
                        if (entries.size() >= MAX_ENTRIES) {
                            entries.clear();
                        }
                        entries.put(key, new Remembered<>(queue, time.monotonicNanos(), AGES, time));
                    } else if (isNotFound(failure)) {
                        entries.remove(key);
                    }
                });
    }

    /** Forgets a queue that was changed or deleted through this gateway. */
    public void forget(String name) {
        entries.values().removeIf(entry -> entry.value().getName().equals(name));
    }
}
