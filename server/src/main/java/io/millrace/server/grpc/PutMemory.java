package io.millrace.server.grpc;

import io.grpc.Context;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerBuilder;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.web.BytesInFlight;
import org.jspecify.annotations.Nullable;

/**
 * Bounds the memory of large puts, from their first bytes until their calls end. After an outage, every producer sends a full request at
 * once, and gRPC would buffer them all before the write budget sees any of them.
 *
 * <p>A tracer charges the bytes as they arrive. If they do not fit, the call fails with OVERLOADED before its handler gets the request,
 * so nothing is stored. That frees its bytes for the other calls, and some therefore always complete. Puts {@linkplain InlinePuts begin
 * on their connection's thread}, which also runs the tracer.
 */
final class PutMemory extends ServerStreamTracer.Factory implements ServerInterceptor {

    private static final Context.Key<Arrival> ARRIVAL = Context.key("put-memory");
    private static final ServerStreamTracer UNTRACED = new ServerStreamTracer() {};

    private final BytesInFlight held;

    private PutMemory(long maxBytes) {
        held = new BytesInFlight(Math.max(maxBytes, 2L * GrpcLimits.MESSAGE_BYTES));
    }

    /** Call this after {@link InlinePuts#install}, so that a rejected request reaches no other thread. */
    static void install(ServerBuilder<?> server, long maxBytes) {
        PutMemory memory = new PutMemory(maxBytes);
        server.addStreamTracerFactory(memory).intercept(memory);
    }

    @Override
    public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
        return InlinePuts.isPut(method) ? new Arrival() : UNTRACED;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        Arrival arrival = ARRIVAL.get();
        if (arrival == null) {
            return next.startCall(call, headers);
        }
        ClosableCall<Q, A> closable = new ClosableCall<>(call);
        arrival.call = closable;
        return new SimpleForwardingServerCallListener<>(next.startCall(closable, headers)) {
            @Override
            public void onMessage(Q request) {
                if (!arrival.isRejected) {
                    arrival.call = null;
                    super.onMessage(request);
                }
            }

            @Override
            public void onHalfClose() {
                if (!arrival.isRejected) {
                    super.onHalfClose();
                }
            }
        };
    }

    private final class Arrival extends ServerStreamTracer {

        private final BytesInFlight.Reservation reservation = held.reservation();
        private long arrived;

        /** Null once the handler has the request, because a rejection must mean that nothing was stored. */
        private volatile @Nullable ClosableCall<?, ?> call;

        private volatile boolean isRejected;

        @Override
        public Context filterContext(Context context) {
            return context.withValue(ARRIVAL, this);
        }

        @Override
        public void inboundWireSize(long bytes) {
            arrived += bytes;
            long charged = Math.min(bytes, arrived - InlinePuts.MAX_INLINE_BYTES);
            ClosableCall<?, ?> open = call;
            if (charged > 0 && open != null && !isRejected && !reservation.tryAdd(charged)) {
                isRejected = true;
                reservation.release();
                open.fail(new MillraceException(
                        ErrorCode.OVERLOADED, "This server has no memory for more large puts; try again."));
            }
        }

        @Override
        public void streamClosed(Status status) {
            call = null;
            reservation.release();
        }
    }
}
