package io.millrace.server.grpc;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A call whose handler is in the same process. It has gRPC's flow control, deadlines and cancellation, but no transport: each message
 * is passed on as an object. The caller's own thread runs the handler where {@link InlinePuts} allows it. Thread-safe.
 */
final class LocalCall<Q, A> extends ClientCall<Q, A> {

    private static final Logger LOG = LoggerFactory.getLogger(LocalCall.class);

    /** What the calls of an endpoint share. */
    interface Host {
        /** Runs the handlers that may block, and the callbacks of callers that have no executor. */
        Executor pool();

        ScheduledExecutorService deadlines();

        /** Returns false if the endpoint is closed. */
        boolean began(LocalCall<?, ?> call);

        void ended(LocalCall<?, ?> call);
    }

    private final ServerMethodDefinition<Q, A> method;
    private final Host host;
    private final boolean isInline;
    private final Context callerContext = Context.current();
    private final Context.CancellableContext handlerContext;
    private final Context.CancellationListener aborting =
            context -> abort(Objects.requireNonNullElse(Contexts.statusFromCancelled(context), Status.CANCELLED));
    private final CallEvents handlerEvents;
    private final CallEvents callerEvents;

    /** Only the handler's events use it. */
    private ServerCall.Listener<Q> handler = new ServerCall.Listener<>() {};

    private volatile Listener<A> caller = new Listener<>() {};
    private volatile boolean isCanceled;

    // Guarded by this.
    private final Flow<Q> requests = new Flow<>();
    private final Flow<A> responses = new Flow<>();
    private boolean hasHandlerEnded;

    LocalCall(ServerMethodDefinition<Q, A> method, CallOptions options, Host host) {
        this.method = method;
        this.host = host;
        isInline = InlinePuts.beginsInlineLocally(method.getMethodDescriptor());
        Deadline deadline = earlier(options.getDeadline(), callerContext.getDeadline());
        handlerContext = deadline == null
                ? Context.ROOT.withCancellation()
                : Context.ROOT.withDeadline(deadline, host.deadlines());
        handlerEvents = new CallEvents(handlerContext, host.pool(), failure -> failed(Status.UNKNOWN, failure));
        callerEvents = new CallEvents(
                callerContext,
                Objects.requireNonNullElse(options.getExecutor(), host.pool()),
                failure -> failed(Status.CANCELLED, failure));
    }

    private static @Nullable Deadline earlier(@Nullable Deadline one, @Nullable Deadline other) {
        return one == null ? other : other == null ? one : one.minimum(other);
    }

    /** The messages of one direction that their receiver has not asked for yet, and the event that follows the last one. */
    private static final class Flow<M> {
        private final Deque<M> waiting = new ArrayDeque<>(2);
        private long wanted;
        private @Nullable Runnable end;
        private boolean hasEnded;

        boolean isOpen() {
            return end == null;
        }

        boolean isReady() {
            return isOpen() && wanted > 0;
        }

        void send(M message) {
            if (isOpen()) {
                waiting.add(message);
            }
        }

        void close(Runnable event) {
            if (isOpen()) {
                end = event;
            }
        }

        /** Drops the waiting messages, and replaces the end unless it was delivered. */
        void abort(Runnable event) {
            waiting.clear();
            end = event;
        }

        void deliver(Consumer<M> messages, Consumer<Runnable> last) {
            for (; wanted > 0 && !waiting.isEmpty(); wanted--) {
                messages.accept(waiting.remove());
            }
            if (end != null && waiting.isEmpty() && !hasEnded) {
                hasEnded = true;
                last.accept(end);
            }
        }
    }

    @Override
    public void start(Listener<A> listener, Metadata headers) {
        caller = listener;
        handlerEvents.add(
                () -> {
                    if (!isCanceled) {
                        handler = method.getServerCallHandler().startCall(new HandlerSide(), headers);
                    }
                },
                isInline);
        callerContext.addListener(aborting, Runnable::run);
        if (!host.began(this)) {
            abort(InProcessEndpoint.CLOSED);
        }
        handlerContext.addListener(this::handlerContextEnded, Runnable::run);
        // A single request follows at once, and its handler then needs only one turn of a thread.
        if (!hasOneRequest()) {
            handlerEvents.runHere();
        }
    }

    private boolean hasOneRequest() {
        return method.getMethodDescriptor().getType().clientSendsOneMessage();
    }

    private void handlerContextEnded(Context context) {
        if (context.cancellationCause() != null) {
            aborting.cancelled(context);
        }
    }

    @Override
    public void request(int messages) {
        boolean mayRun;
        synchronized (this) {
            boolean wasReady = responses.isReady();
            responses.wanted += messages;
            deliverResponses();
            if (!wasReady && responses.isReady()) {
                handlerEvents.add(() -> handler.onReady(), isInline);
            }
            mayRun = !hasOneRequest() || !requests.isOpen();
        }
        callerEvents.runOnExecutor();
        if (mayRun) {
            handlerEvents.runHere();
        }
    }

    @Override
    public void sendMessage(Q message) {
        synchronized (this) {
            requests.send(message);
            deliverRequests();
        }
        if (!hasOneRequest()) {
            handlerEvents.runHere();
        }
    }

    @Override
    public void halfClose() {
        synchronized (this) {
            requests.close(() -> handler.onHalfClose());
            deliverRequests();
        }
        handlerEvents.runHere();
    }

    @Override
    public synchronized boolean isReady() {
        return requests.isReady();
    }

    @Override
    public void cancel(@Nullable String message, @Nullable Throwable cause) {
        abort(Status.CANCELLED.withDescription(message).withCause(cause));
    }

    private void deliverRequests() {
        requests.deliver(
                message -> handlerEvents.add(
                        () -> unlessCanceled(() -> handler.onMessage(message)),
                        isInline && InlinePuts.isSmall(message)),
                end -> handlerEvents.add(() -> unlessCanceled(end), isInline));
    }

    private void unlessCanceled(Runnable event) {
        if (!isCanceled) {
            event.run();
        }
    }

    private void deliverResponses() {
        responses.deliver(
                message -> callerEvents.add(() -> caller.onMessage(message), false),
                end -> callerEvents.add(
                        () -> {
                            release();
                            end.run();
                        },
                        false));
    }

    private void release() {
        callerContext.removeListener(aborting);
        host.ended(this);
    }

    private void failed(Status status, Throwable failure) {
        if (failure instanceof RejectedExecutionException) {
            release();
        } else {
            LOG.error("A call of {} has failed", method.getMethodDescriptor().getFullMethodName(), failure);
        }
        abort(status.withDescription("the call has failed within this server").withCause(failure));
    }

    /** Ends both sides, unless they have ended. The caller gets the status instead of the responses that it has not asked for. */
    void abort(Status status) {
        boolean cancelsHandler;
        synchronized (this) {
            cancelsHandler = endHandler(() -> handler.onCancel());
            isCanceled |= cancelsHandler;
            responses.abort(() -> caller.onClose(status, new Metadata()));
            deliverResponses();
        }
        if (cancelsHandler) {
            // The context's listeners belong to the handler, and the thread that cancels may hold the caller's locks.
            host.pool().execute((GrpcExecutor.AlwaysQueued) () -> handlerContext.cancel(status.asRuntimeException()));
        }
        handlerEvents.runOnExecutor();
        callerEvents.runOnExecutor();
    }

    /** Queues the handler's last event, unless there is one. */
    private boolean endHandler(Runnable event) {
        if (hasHandlerEnded) {
            return false;
        }
        hasHandlerEnded = true;
        requests.abort(() -> {});
        handlerEvents.add(event, isInline);
        return true;
    }

    private final class HandlerSide extends ServerCall<Q, A> {

        @Override
        public void request(int messages) {
            synchronized (LocalCall.this) {
                boolean wasReady = requests.isReady();
                requests.wanted += messages;
                deliverRequests();
                if (!wasReady && requests.isReady() && !hasOneRequest()) {
                    callerEvents.add(() -> caller.onReady(), false);
                }
            }
            handlerEvents.runOnExecutor();
            callerEvents.runOnExecutor();
        }

        /** The headers reach the caller together with the next event. */
        @Override
        public void sendHeaders(Metadata headers) {
            synchronized (LocalCall.this) {
                if (responses.isOpen()) {
                    callerEvents.add(() -> caller.onHeaders(headers), false);
                }
            }
        }

        @Override
        public void sendMessage(A message) {
            synchronized (LocalCall.this) {
                responses.send(message);
                deliverResponses();
            }
            // A single response is complete only with the status, which follows at once.
            if (!getMethodDescriptor().getType().serverSendsOneMessage()) {
                callerEvents.runOnExecutor();
            }
        }

        @Override
        public boolean isReady() {
            synchronized (LocalCall.this) {
                return responses.isReady();
            }
        }

        @Override
        public void close(Status status, Metadata trailers) {
            // As over a network, the cause stays with the server.
            Status sent = status.withCause(null);
            synchronized (LocalCall.this) {
                if (endHandler(this::completed)) {
                    responses.close(() -> caller.onClose(sent, trailers));
                    deliverResponses();
                }
            }
            callerEvents.runOnExecutor();
            if (hasOneRequest()) {
                handlerEvents.runHere();
            } else {
                // An interceptor may end a long call under its own lock, which the handler takes after the handler's.
                handlerEvents.runOnExecutor();
            }
        }

        private void completed() {
            try (handlerContext) {
                handler.onComplete();
            }
        }

        @Override
        public void triggerEvent(Object event) {
            synchronized (LocalCall.this) {
                if (!hasHandlerEnded) {
                    handlerEvents.add(() -> handler.onEvent(event), false);
                }
            }
            handlerEvents.runOnExecutor();
        }

        @Override
        public boolean isCancelled() {
            return isCanceled;
        }

        @Override
        public MethodDescriptor<Q, A> getMethodDescriptor() {
            return method.getMethodDescriptor();
        }
    }
}
