package io.millrace.node.queue;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.millrace.common.auth.Callers;
import io.millrace.common.env.Environment;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.Channels;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.grpc.Reply;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.node.catalog.Refusals;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.peer.Origin;
import io.millrace.node.peer.Routes;
import io.millrace.node.queue.leader.LedQueue;
import io.millrace.node.queue.leader.QueueDefinition;
import io.millrace.node.serving.WaitingCalls;
import io.millrace.proto.api.v1.QueueServiceGrpc;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Brings a call to the leader of its queue: it runs here, or is forwarded once. While the queue has no leader, a client's call
 * is retried for a few seconds, so that clients rarely notice an election. Thread-safe.
 */
public final class QueueRouter {

    private static final Duration MAX_RETRY_TIME = Duration.ofSeconds(5);
    private static final Duration RETRY_PAUSE = Duration.ofMillis(50);
    private static final Duration FORWARD_TIMEOUT = Duration.ofSeconds(10);

    /** The calls whose callers take a rejection to mean that nothing was done. Clients repeat the others regardless. */
    private static final Set<MethodDescriptor<?, ?>> WRITES = Set.of(
            QueueServiceGrpc.getSendMessagesMethod(),
            QueueServiceGrpc.getPurgeQueueMethod(),
            QueueServiceGrpc.getRestoreDeadLettersMethod(),
            QueueServiceGrpc.getStartMoveTaskMethod(),
            QueueServiceGrpc.getCancelMoveTaskMethod());

    private final ClusterView view;
    private final Environment env;
    private final Channels channels;
    private final QueueCatalog catalog;
    private final LedQueues led;
    private final Executor pool;

    /** Bounds the receives that wait, and with them the tasks of all queues. */
    private final WaitingCalls calls;

    QueueRouter(
            ClusterView view,
            Environment env,
            Channels channels,
            QueueCatalog catalog,
            LedQueues led,
            Executor pool,
            WaitingCalls calls) {
        this.view = view;
        this.env = env;
        this.channels = channels;
        this.catalog = catalog;
        this.led = led;
        this.pool = pool;
        this.calls = calls;
    }

    /**
     * One call of a queue.
     *
     * @param request builds the request of an attempt from the time that earlier attempts have taken
     * @param atLeader carries the call out
     * @param repeatable whether an attempt with an unknown outcome may be repeated
     * @param extraTime how long the call may take besides the usual timeout
     */
    public record Call<Q, A>(
            String queue,
            MethodDescriptor<Q, A> method,
            Function<Duration, Q> request,
            BiFunction<LedQueue, Q, CompletableFuture<A>> atLeader,
            Predicate<QueueDefinition> repeatable,
            Duration extraTime) {}

    /** @param context the caller, its deadline and its cancellation */
    public <Q, A> CompletableFuture<A> route(Call<Q, A> call, Origin origin, Context context) {
        // Waiting receives must leave room for the sends that would end their wait.
        String kind = call.method().getBareMethodName() + " calls for queue " + call.queue();
        if (!calls.enter(kind)) {
            return CompletableFuture.failedFuture(new MillraceException(
                    ErrorCode.OVERLOADED, "This server is handling too many " + kind + ". Try again."));
        }
        Routing<Q, A> routing = new Routing<>(call, origin, context);
        routing.attempt();
        return routing.answer.whenComplete((answer, failure) -> {
            calls.leave(kind);
            if (failure instanceof MillraceException known
                    && known.code() == ErrorCode.OVERLOADED
                    && call.method().equals(QueueServiceGrpc.getReceiveMessagesMethod())) {
                calls.noteRejection();
            }
        });
    }

    /** The attempts of one call. One thread at a time. */
    private final class Routing<Q, A> {

        private final Call<Q, A> call;
        private final Origin origin;
        private final Context context;
        private final long started = env.time().monotonicNanos();
        private final CompletableFuture<A> answer = new CompletableFuture<>();
        private final Doubt doubt = new Doubt();
        private boolean repeatable;
        private boolean awaitsKey;
        private boolean retrying;
        private long retryUntil;

        Routing(Call<Q, A> call, Origin origin, Context context) {
            this.call = call;
            this.origin = origin;
            this.context = context;
        }

        void attempt() {
            CompletableFuture<A> result;
            Context previous = context.attach();
            try {
                result = dispatch();
            } catch (RuntimeException e) {
                result = CompletableFuture.failedFuture(e);
            } finally {
                context.detach(previous);
            }
            var unused = result.whenComplete((value, failure) -> {
                if (failure == null) {
                    answer.complete(value);
                    return;
                }
                Throwable cause = GrpcErrors.unwrap(failure);
                Throwable reported = WRITES.contains(call.method()) ? doubt.after(cause) : cause;
                if (mayRetry(cause)) {
                    env.timers().after(RETRY_PAUSE, () -> pool.execute(this::attempt));
                } else {
                    answer.completeExceptionally(reported);
                }
            });
        }

        private CompletableFuture<A> dispatch() {
            QueueDefinition queue = catalog.get(call.queue());
            repeatable = call.repeatable().test(queue);
            awaitsKey = awaitsKey(queue.stream().options());
            Q request = call.request()
                    .apply(retrying ? Duration.ofNanos(env.time().monotonicNanos() - started) : Duration.ZERO);
            Optional<LedQueue> here = led.find(queue);
            if (here.isPresent()) {
                return call.atLeader().apply(here.get(), request);
            }
            String leader = Routes.toOtherLeader(view, queue.group())
                    .filter(endpoint -> origin == Origin.CLIENT)
                    .orElseThrow(() -> Refusals.notLeader(view, queue.group()));
            Channel channel = ClientInterceptors.intercept(
                    channels.to(leader), MetadataUtils.newAttachHeadersInterceptor(Callers.forwardingHeaders()));
            // The response is only passed on, which is not worth a thread switch.
            CallOptions options = CallOptions.DEFAULT
                    .withExecutor(Runnable::run)
                    .withDeadlineAfter(FORWARD_TIMEOUT.plus(call.extraTime()).toMillis(), TimeUnit.MILLISECONDS);
            return Reply.<A>to(reply ->
                            ClientCalls.asyncUnaryCall(channel.newCall(call.method(), options), request, reply))
                    .exceptionallyCompose(failure -> CompletableFuture.failedFuture(ofForwarding(failure)));
        }

        private boolean mayRetry(Throwable failure) {
            if (origin != Origin.CLIENT || context.isCancelled() || !(failure instanceof MillraceException known)) {
                return false;
            }
            long now = env.time().monotonicNanos();
            if (!retrying) {
                // The caller must hear the rejection before its deadline, because a timeout leaves the outcome unknown.
                Deadline deadline = context.getDeadline();
                long share = deadline == null ? Long.MAX_VALUE : deadline.timeRemaining(TimeUnit.NANOSECONDS) / 2;
                retrying = true;
                retryUntil = now + Math.min(share, MAX_RETRY_TIME.toNanos());
            }
            boolean didNothing = known.code().deniesLeadership()
                    || known.code() == ErrorCode.UNAVAILABLE
                    || (awaitsKey && known.code() == ErrorCode.KEY_SERVICE_UNAVAILABLE);
            return now - retryUntil < 0 && (didNothing || (repeatable && known.code() == ErrorCode.OUTCOME_UNKNOWN));
        }
    }

    /** A queue gets its first data key shortly after encryption starts, and the leader may learn of it later than this server. */
    private boolean awaitsKey(StreamOptions options) {
        return options.isEncrypted()
                && options.currentKey()
                        .filter(key -> env.time().wallMillis() - key.getCreatedMillis() > MAX_RETRY_TIME.toMillis())
                        .isEmpty();
    }

    /** Only a failed connection, or a rejection by the leader itself, says for certain that nothing was done. */
    private static MillraceException ofForwarding(Throwable failure) {
        MillraceException known = GrpcErrors.fromStatus(failure);
        return GrpcErrors.isTyped(GrpcErrors.unwrap(failure)) || GrpcErrors.isConnectFailure(known)
                ? known
                : new MillraceException(
                        ErrorCode.OUTCOME_UNKNOWN, "The queue's leader did not respond: " + known.getMessage(), known);
    }
}
