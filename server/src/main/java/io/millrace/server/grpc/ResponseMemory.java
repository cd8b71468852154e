package io.millrace.server.grpc;

import com.google.protobuf.MessageLite;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.proto.api.v1.GetRecordsRequest;
import io.millrace.web.BytesInFlight;
import java.util.concurrent.Executor;

/**
 * Bounds the records that wait for the readers of one method. Each reader has at most one response waiting, but a thousand readers that
 * catch up over a slow network would still need gigabytes.
 *
 * <p>A response is charged from when it is sent until the transport has passed it on. As memory gets short, polls ask for fewer bytes,
 * so their clients only slow down. A response that still does not fit is dropped, and its call fails with OVERLOADED. That is safe
 * because reading changes nothing. Small responses are free, so readers that keep up do not suffer from those that do not.
 */
final class ResponseMemory implements ServerInterceptor {

    /** A call is ready for more with this much waiting, so there would be no event at which to release it. */
    private static final int FREE_BYTES = 32 << 10;

    private final String method;
    private final long maxBytes;
    private final BytesInFlight waiting;
    private final Executor releases;

    /**
     * Creates a budget.
     *
     * @param releases frees the bytes of a response that was passed on. Within a process, that response then waits in an executor's
     *     queue, so its release must wait in the same one.
     */
    ResponseMemory(MethodDescriptor<?, ?> method, long maxBytes, Executor releases) {
        this.releases = releases;
        this.method = method.getFullMethodName();
        this.maxBytes = Math.max(maxBytes, 2L * GrpcLimits.MESSAGE_BYTES);
        waiting = new BytesInFlight(this.maxBytes);
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (!call.getMethodDescriptor().getFullMethodName().equals(method)) {
            return next.startCall(call, headers);
        }
        ChargedCall<Q, A> charged = new ChargedCall<>(call);
        return new SimpleForwardingServerCallListener<>(next.startCall(charged, headers)) {
            @Override
            public void onMessage(Q request) {
                super.onMessage(shrunk(request));
            }

            @Override
            public void onReady() {
                charged.passedOn();
                super.onReady();
            }

            @Override
            public void onCancel() {
                charged.end();
                super.onCancel();
            }

            @Override
            public void onComplete() {
                // The handler of a subscription stops only when it is canceled.
                if (charged.end()) {
                    super.onCancel();
                } else {
                    super.onComplete();
                }
            }
        };
    }

    @SuppressWarnings("unchecked") // The copy has the class of the request.
    private <Q> Q shrunk(Q request) {
        long share = Math.max(FREE_BYTES / 2, (maxBytes - waiting.held()) / 4);
        if (share < GrpcLimits.MESSAGE_BYTES
                && request instanceof GetRecordsRequest poll
                && (poll.getMaxBytes() == 0 || Integer.toUnsignedLong(poll.getMaxBytes()) > share)) {
            return (Q) poll.toBuilder().setMaxBytes((int) share).build();
        }
        return request;
    }

    private final class ChargedCall<Q, A> extends ClosableCall<Q, A> {

        private final BytesInFlight.Reservation reservation = waiting.reservation();
        private long chargedBytes;
        private boolean hasEnded;
        private boolean isRejected;

        ChargedCall(ServerCall<Q, A> call) {
            super(call);
        }

        @Override
        public synchronized void sendMessage(A message) {
            int bytes = ((MessageLite) message).getSerializedSize();
            // Asking for twice the size leaves room for smaller responses.
            if (bytes > FREE_BYTES && !hasEnded) {
                if (!reservation.tryAdd(2L * bytes)) {
                    isRejected = true;
                    fail(new MillraceException(
                            ErrorCode.OVERLOADED,
                            "Too many records are waiting for slow readers on this server; try again."));
                    return;
                }
                reservation.remove(bytes);
                chargedBytes += bytes;
            }
            super.sendMessage(message);
        }

        /** The event may be older than the last response, so the call is asked again. */
        synchronized void passedOn() {
            if (isReady()) {
                release();
            }
        }

        /** Returns whether this interceptor has ended the call. */
        synchronized boolean end() {
            hasEnded = true;
            release();
            return isRejected;
        }

        private void release() {
            long bytes = chargedBytes;
            chargedBytes = 0;
            if (bytes > 0) {
                releases.execute(() -> reservation.remove(bytes));
            }
        }
    }
}
