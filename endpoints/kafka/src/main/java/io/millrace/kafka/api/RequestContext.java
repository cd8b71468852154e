package io.millrace.kafka.api;

import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.millrace.common.auth.Callers;
import io.millrace.common.auth.ClientIds;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.fetch.FetchBuffer;
import io.millrace.common.fetch.FetchBuffers;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.proto.api.v1.Caller;
import java.time.Duration;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** One Kafka request: who sent it, and the public API on that caller's behalf. Thread-safe. */
public final class RequestContext {

    /** Shorter than the 30 seconds after which Kafka clients give up a request. */
    public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(25);

    private static final int MAX_LOGGED_DENIALS = 10;

    private final Backend backend;
    private final Client client;
    private final Caller caller;
    private final short version;
    private final String clientId;
    private final Set<ClientCall<?, ?>> calls = ConcurrentHashMap.newKeySet();
    private final AtomicInteger denials = new AtomicInteger();
    private final Queue<FetchBuffer> buffers = new ConcurrentLinkedQueue<>();
    private volatile boolean canceled;

    public RequestContext(Backend backend, Client client, short version, String clientId) {
        this(backend, client, client.caller(), version, clientId);
    }

    private RequestContext(Backend backend, Client client, Caller caller, short version, String clientId) {
        this.backend = backend;
        this.client = client;
        this.caller = caller;
        this.version = version;
        this.clientId = clientId;
    }

    /** Returns a context whose calls need no permission. The handler must pass on only what the real caller may see. */
    public RequestContext asServer() {
        return new RequestContext(backend, client, Callers.AS_SERVER, version, clientId);
    }

    /** Returns a context for the same caller whose calls are not canceled when the connection closes. */
    public RequestContext detached() {
        return new RequestContext(backend, client, caller, version, clientId);
    }

    /** Returns the version of the request, which is also that of the response. */
    public short version() {
        return version;
    }

    /** Returns the client's {@code client.id}, which may be empty. */
    public String clientId() {
        return clientId;
    }

    /** Returns the caller, whose source IP is the client's address. */
    public Caller caller() {
        return caller;
    }

    public Client client() {
        return client;
    }

    public Backend backend() {
        return backend;
    }

    /** Returns a channel whose calls are made for the caller. */
    public Channel channel() {
        return Callers.callFor(caller, ClientIds.callFor(clientId, backend.channel()));
    }

    /** Returns whether the caller may make this call. */
    public <Q extends Message> boolean allows(MethodDescriptor<Q, ?> method, Q request) {
        return backend.authorizer().allows(caller, method.getFullMethodName(), request);
    }

    /** As {@link #allows}, for something that the client asked for by name: a denial is recorded in the access log. */
    public <Q extends Message> boolean authorize(MethodDescriptor<Q, ?> method, Q request) {
        boolean allowed = allows(method, request);
        if (!allowed && denials.incrementAndGet() <= MAX_LOGGED_DENIALS) {
            backend.authorizer().denied(caller, method.getFullMethodName());
        }
        return allowed;
    }

    /** Returns a future that completes after the given time, on the timer's thread. */
    public CompletableFuture<Void> delay(Duration time) {
        CompletableFuture<Void> elapsed = new CompletableFuture<>();
        backend.environment().timers().after(time, () -> elapsed.complete(null));
        return elapsed;
    }

    /** Calls a unary method with {@link #DEFAULT_TIMEOUT}. */
    public <Q, A> CompletableFuture<A> call(MethodDescriptor<Q, A> method, Q request) {
        return call(method, request, DEFAULT_TIMEOUT);
    }

    /**
     * Calls a unary method for the caller. The future fails with a {@link MillraceException}. The call is canceled if
     * the connection closes first.
     */
    public <Q, A> CompletableFuture<A> call(MethodDescriptor<Q, A> method, Q request, Duration timeout) {
        return call(channel(), method, request, timeout, CallOptions.DEFAULT, null);
    }

    /** Like {@link #call}, but the future completes on the connection's thread, which saves a thread switch. */
    public <Q, A> CompletableFuture<A> callOnConnection(MethodDescriptor<Q, A> method, Q request, Duration timeout) {
        return callUntil(null, method, request, timeout);
    }

    /** Like {@link #callOnConnection}, but the call is also canceled when a future completes, if one is given. */
    public <Q, A> CompletableFuture<A> callUntil(
            @Nullable CompletableFuture<Void> end, MethodDescriptor<Q, A> method, Q request, Duration timeout) {
        return call(channel(), method, request, timeout, CallOptions.DEFAULT.withExecutor(client.executor()), end);
    }

    /** Like {@link #callOnConnection}, and lends a buffer to the node. The buffer is closed by {@link #releaseBuffers} at the latest. */
    public <Q, A> CompletableFuture<A> callLending(
            FetchBuffer buffer, MethodDescriptor<Q, A> method, Q request, Duration timeout) {
        buffers.add(buffer);
        return call(
                FetchBuffers.lending(buffer, channel()),
                method,
                request,
                timeout,
                CallOptions.DEFAULT.withExecutor(client.executor()),
                null);
    }

    /** Closes a lent buffer that the response will not use. */
    public void release(FetchBuffer buffer) {
        buffers.remove(buffer);
        buffer.close();
    }

    /** Closes the lent buffers, because the socket has taken the response or never will. */
    public void releaseBuffers() {
        buffers.forEach(this::release);
    }

    private <Q, A> CompletableFuture<A> call(
            Channel channel,
            MethodDescriptor<Q, A> method,
            Q request,
            Duration timeout,
            CallOptions threads,
            @Nullable CompletableFuture<Void> end) {
        ClientCall<Q, A> call =
                channel.newCall(method, threads.withDeadlineAfter(timeout.toMillis(), TimeUnit.MILLISECONDS));
        Response<A> response = new Response<>(() -> calls.remove(call));
        ClientCalls.asyncUnaryCall(call, request, response);
        calls.add(call);
        if (response.future.isDone()) {
            calls.remove(call);
        } else if (canceled) {
            cancel();
        }
        if (end != null) {
            var unused = end.thenRun(() -> {
                if (calls.remove(call)) {
                    // The node responds to a cancellation with an empty message.
                    response.future.completeExceptionally(
                            new MillraceException(ErrorCode.TIMEOUT, "The call was ended."));
                    call.cancel("the call is no longer needed", null);
                }
            });
        }
        return response.future;
    }

    /** Cancels the calls in progress, because nobody waits for the response any more. */
    public void cancel() {
        canceled = true;
        for (ClientCall<?, ?> call : calls) {
            if (calls.remove(call)) {
                call.cancel("the Kafka connection was closed", null);
            }
        }
    }

    /** Returns whether the connection was closed before the response. */
    public boolean isCanceled() {
        return canceled;
    }

    /** Throws TIMEOUT if the connection was closed, so that no more work is done for it. */
    public void requireOpen() {
        if (canceled) {
            throw new MillraceException(ErrorCode.TIMEOUT, "The connection was closed.");
        }
    }

    private static final class Response<A> implements StreamObserver<A> {

        private final CompletableFuture<A> future = new CompletableFuture<>();
        private final Runnable ended;
        private @Nullable A value;

        Response(Runnable ended) {
            this.ended = ended;
        }

        @Override
        public void onNext(A response) {
            value = response;
        }

        @Override
        public void onError(Throwable failure) {
            future.completeExceptionally(GrpcErrors.fromStatus(failure));
            ended.run();
        }

        @Override
        public void onCompleted() {
            if (value == null) {
                onError(new MillraceException(ErrorCode.INTERNAL, "the call ended without a response"));
            } else {
                future.complete(value);
                ended.run();
            }
        }
    }
}
