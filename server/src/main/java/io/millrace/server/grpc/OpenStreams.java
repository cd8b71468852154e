package io.millrace.server.grpc;

import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Limits streaming calls that only their clients would end, and ends them when the server stops. Thread-safe. */
final class OpenStreams implements ServerInterceptor, AutoCloseable {

    private final int limit;

    // Guarded by this.
    private final Set<ClosableCall<?, ?>> open = new HashSet<>();
    private boolean isClosed;

    OpenStreams(int limit) {
        this.limit = limit;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (call.getMethodDescriptor().getType().serverSendsOneMessage()) {
            return next.startCall(call, headers);
        }
        ClosableCall<Q, A> stream = new ClosableCall<>(call);
        ServerCall.Listener<Q> handler = next.startCall(stream, headers);
        add(stream);
        return new SimpleForwardingServerCallListener<>(handler) {
            @Override
            public void onComplete() {
                remove(stream);
                super.onComplete();
            }

            @Override
            public void onCancel() {
                remove(stream);
                super.onCancel();
            }
        };
    }

    private synchronized void add(ClosableCall<?, ?> stream) {
        if (isClosed) {
            throw stopping();
        }
        if (open.size() >= limit) {
            throw new MillraceException(
                    ErrorCode.LIMIT_EXCEEDED,
                    "this server has reached its limit of " + limit + " open calls of "
                            + stream.getMethodDescriptor().getBareMethodName()
                            + "; close those that are no longer needed");
        }
        open.add(stream);
    }

    private synchronized void remove(ClosableCall<?, ?> stream) {
        open.remove(stream);
    }

    /** Ends the open calls with UNAVAILABLE, and rejects new ones. */
    @Override
    public void close() {
        List<ClosableCall<?, ?>> all;
        synchronized (this) {
            isClosed = true;
            all = List.copyOf(open);
        }
        for (ClosableCall<?, ?> stream : all) {
            stream.fail(stopping());
        }
    }

    private static MillraceException stopping() {
        return new MillraceException(ErrorCode.UNAVAILABLE, "this server is stopping; call another one");
    }
}
