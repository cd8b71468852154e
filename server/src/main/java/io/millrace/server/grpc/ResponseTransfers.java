package io.millrace.server.grpc;

import com.google.protobuf.MessageLite;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.proto.api.v1.GetRecordsRequest;
import io.millrace.proto.api.v1.StartType;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.proto.api.v1.SubscribeRequest;
import io.millrace.web.TransferMemory;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Charges large responses to a {@link TransferMemory}, from when they are sent until the transport has passed them on. Each reader has at
 * most one waiting, but a thousand readers that catch up over a slow network would still need gigabytes.
 *
 * <p>As memory gets short, polls ask for fewer bytes and subscriptions wait, so their clients only slow down. If their records still do
 * not fit, the call fails with OVERLOADED. That is safe because reading changes nothing. Small responses are free.
 */
final class ResponseTransfers implements ServerInterceptor {

    /** A call is ready for more with this much waiting, so there would be no event at which to release it. */
    private static final int FREE_BYTES = 32 << 10;

    private static final String POLL = StreamServiceGrpc.getGetRecordsMethod().getFullMethodName();
    private static final String SUBSCRIBE =
            StreamServiceGrpc.getSubscribeMethod().getFullMethodName();
    private static final Object TURN = new Object();

    private final TransferMemory memory;
    private final @Nullable Executor callbacks;

    private ResponseTransfers(TransferMemory memory, @Nullable Executor callbacks) {
        this.memory = memory;
        this.callbacks = callbacks;
    }

    /** Charges the responses of all calls of clients, on a server with {@link Http2Streams}. */
    static ResponseTransfers overNetwork(TransferMemory memory) {
        return new ResponseTransfers(memory, null);
    }

    /**
     * Charges records until the port that asked for them has them.
     *
     * @param callbacks runs the caller's callbacks. A response waits in its queue, so the release must wait in the same one.
     */
    static ResponseTransfers inProcess(TransferMemory memory, Executor callbacks) {
        return new ResponseTransfers(memory, callbacks);
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        String method = call.getMethodDescriptor().getFullMethodName();
        boolean isRead = method.equals(POLL) || method.equals(SUBSCRIBE);
        if (!isRead && (callbacks != null || !GrpcLimits.isForClients(method))) {
            return next.startCall(call, headers);
        }
        ChargedCall<Q, A> charged = new ChargedCall<>(call, isRead, callbacks == null ? Http2Streams.current() : null);
        return new SimpleForwardingServerCallListener<>(next.startCall(charged, headers)) {
            @Override
            public void onMessage(Q request) {
                if (request instanceof SubscribeRequest subscribe) {
                    charged.pace = subscribe.getStart().getType() == StartType.LATEST ? Pace.FREE : Pace.BEHIND;
                }
                super.onMessage(shrunk(request));
            }

            @Override
            public void onReady() {
                charged.passedOn();
                super.onReady();
            }

            @Override
            public void onEvent(Object event) {
                if (TURN.equals(event)) {
                    onReady();
                } else {
                    super.onEvent(event);
                }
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
        if (request instanceof GetRecordsRequest poll) {
            long share = Math.max(FREE_BYTES / 2, memory.free() / 4);
            if (share < GrpcLimits.MESSAGE_BYTES
                    && (poll.getMaxBytes() == 0 || Integer.toUnsignedLong(poll.getMaxBytes()) > share)) {
                return (Q) poll.toBuilder().setMaxBytes((int) share).build();
            }
        }
        return request;
    }

    /** How the next message of a call waits for memory. */
    private enum Pace {
        /** Not at all. That includes the first event at LATEST, without which a subscriber that gives up would skip records. */
        FREE,
        KEEPING_UP,
        BEHIND
    }

    private final class ChargedCall<Q, A> extends ClosableCall<Q, A> {

        private final boolean isRead;
        private final Http2Streams.@Nullable Stream stream;
        private final Runnable wake = () -> triggerEvent(TURN);
        private volatile Pace pace = Pace.FREE;
        private volatile long chargedBytes;
        private TransferMemory.@Nullable Hold hold;
        private boolean hasEnded;
        private boolean isRejected;

        ChargedCall(ServerCall<Q, A> call, boolean isRead, Http2Streams.@Nullable Stream stream) {
            super(call);
            this.isRead = isRead;
            this.stream = stream;
        }

        @Override
        public boolean isReady() {
            Pace now = pace;
            return super.isReady() && (now == Pace.FREE || memory.admitsEvent(now == Pace.BEHIND, wake));
        }

        @Override
        public synchronized void sendMessage(A message) {
            int bytes = message instanceof MessageLite known ? known.getSerializedSize() : 0;
            if (isRead && !getMethodDescriptor().getType().serverSendsOneMessage()) {
                pace = bytes > FREE_BYTES ? Pace.BEHIND : Pace.KEEPING_UP;
            }
            if (bytes > FREE_BYTES && !hasEnded && !charge(bytes)) {
                isRejected = true;
                fail(new MillraceException(
                        ErrorCode.OVERLOADED,
                        "Too many records are waiting for slow readers on this server; try again."));
                return;
            }
            boolean isTakenAtOnce = stream == null && super.isReady();
            super.sendMessage(message);
            if (isTakenAtOnce) {
                release();
            }
        }

        private synchronized boolean charge(int bytes) {
            TransferMemory.Hold held = hold();
            // Asking for twice the size leaves room for smaller responses.
            if (!isRead) {
                held.add(bytes);
            } else if (held.tryAdd(2L * bytes)) {
                held.remove(bytes);
            } else {
                return false;
            }
            chargedBytes += bytes;
            if (stream != null) {
                stream.reportProgress(held::moved, () -> chargedBytes > 0);
            }
            return true;
        }

        private TransferMemory.Hold hold() {
            if (hold == null) {
                hold = stream == null ? memory.unwatched() : memory.hold(stream::reset);
            }
            return hold;
        }

        /** The event may be older than the last response, so the call is asked again. */
        synchronized void passedOn() {
            if (super.isReady()) {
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
                TransferMemory.Hold held = hold();
                if (callbacks == null) {
                    held.remove(bytes);
                } else {
                    callbacks.execute(() -> held.remove(bytes));
                }
            }
        }
    }
}
