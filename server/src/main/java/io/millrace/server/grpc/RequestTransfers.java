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
import io.millrace.web.TransferMemory;
import org.jspecify.annotations.Nullable;

/**
 * Charges the large requests of clients to a {@link TransferMemory}, from their first bytes until their calls end. After an outage, every
 * producer sends a full request at once, and gRPC would buffer them all before the write budget sees any of them.
 *
 * <p>A tracer charges the bytes as they arrive. If they do not fit, the call fails with OVERLOADED before its handler gets the request,
 * so nothing is stored. That frees its bytes for the other calls, and some therefore always complete.
 */
final class RequestTransfers extends ServerStreamTracer.Factory implements ServerInterceptor {

    private static final Context.Key<Arrival> ARRIVAL = Context.key("request-transfer");
    private static final ServerStreamTracer UNTRACED = new ServerStreamTracer() {};

    private final TransferMemory memory;

    private RequestTransfers(TransferMemory memory) {
        this.memory = memory;
    }

    /** Call this after {@link InlinePuts#install}, so that a rejected request reaches no other thread. */
    static void install(ServerBuilder<?> server, TransferMemory memory) {
        RequestTransfers transfers = new RequestTransfers(memory);
        server.addStreamTracerFactory(transfers).intercept(transfers);
    }

    @Override
    public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
        return GrpcLimits.isForClients(method) ? new Arrival(Http2Streams.ofNewCall()) : UNTRACED;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        Arrival arrival = ARRIVAL.get();
        if (arrival == null || !call.getMethodDescriptor().getType().clientSendsOneMessage()) {
            return next.startCall(call, headers);
        }
        ClosableCall<Q, A> closable = new ClosableCall<>(call);
        arrival.call = closable;
        return new SimpleForwardingServerCallListener<>(next.startCall(closable, headers)) {
            @Override
            public void onMessage(Q request) {
                if (!arrival.isRejected) {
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

    /** Its events come on the connection's thread. */
    private final class Arrival extends ServerStreamTracer {

        private final Http2Streams.Stream stream;
        private TransferMemory.@Nullable Hold hold;
        private long arrived;

        /** Null once the request is complete, because a rejection must mean that nothing was stored. */
        private volatile @Nullable ClosableCall<?, ?> call;

        private volatile boolean isRejected;

        Arrival(Http2Streams.Stream stream) {
            this.stream = stream;
        }

        @Override
        public Context filterContext(Context context) {
            return context.withValue(ARRIVAL, this);
        }

        @Override
        public void inboundWireSize(long bytes) {
            arrived += bytes;
            long charged = Math.min(bytes, arrived - InlinePuts.MAX_INLINE_BYTES);
            ClosableCall<?, ?> open = call;
            if (charged <= 0 || open == null || isRejected) {
                return;
            }
            if (hold == null) {
                hold = memory.hold(stream::reset);
            }
            hold.moved(bytes);
            if (!hold.tryAdd(charged)) {
                isRejected = true;
                hold.release();
                open.fail(new MillraceException(
                        ErrorCode.OVERLOADED, "This server has no memory for more large requests; try again."));
            }
        }

        @Override
        public void inboundMessageRead(int number, long wireBytes, long uncompressedBytes) {
            call = null;
            if (hold != null) {
                hold.complete();
            }
        }

        @Override
        public void streamClosed(Status status) {
            call = null;
            if (hold != null) {
                hold.release();
            }
        }
    }
}
