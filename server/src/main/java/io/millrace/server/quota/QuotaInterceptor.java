package io.millrace.server.quota;

import com.google.protobuf.Message;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.millrace.common.auth.Callers;
import io.millrace.common.auth.ClientIds;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.api.v1.PartitionServiceGrpc;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Charges the calls that carry records to their callers' quotas, on the server at which they arrive. While a caller is in
 * debt, a single call is rejected, and a streaming call is held back. The Kafka port is told how long its client must
 * pause instead, because a request that waited here would keep memory that other users need. Thread-safe.
 */
public final class QuotaInterceptor implements ServerInterceptor {

    /** A call that is held back notices a changed quota after this time. */
    private static final Duration RECHECK = Duration.ofSeconds(1);

    private final Meters meters;
    private final boolean pausesClients;

    /** @param pausesClients whether the callers of PartitionService are known to obey {@code throttle_millis}, and to name client IDs */
    public QuotaInterceptor(Meters meters, boolean pausesClients) {
        this.meters = meters;
        this.pausesClients = pausesClients;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        MethodDescriptor<Q, A> method = call.getMethodDescriptor();
        Direction direction = Direction.of(method.getFullMethodName());
        Caller caller = Callers.current();
        if (direction == null || Callers.isServer(caller) || headers.containsKey(Callers.FORWARDED)) {
            return next.startCall(call, headers);
        }
        // Anybody else could escape its quota by claiming to be a Kafka client with a higher one.
        Optional<String> clientId = pausesClients ? ClientIds.of(headers) : Optional.empty();
        // A streaming call is always watched, because it may outlast the creation of a quota.
        boolean single = method.getType() == MethodDescriptor.MethodType.UNARY;
        if (single && meters.of(caller, clientId, direction) == null) {
            return next.startCall(call, headers);
        }
        boolean paused = pausesClients && PartitionServiceGrpc.SERVICE_NAME.equals(method.getServiceName());
        Throttling throttling = paused ? Throttling.PAUSE : single ? Throttling.REJECT : Throttling.HOLD_BACK;
        return new MeteredCall<>(call, caller, clientId, direction, throttling).start(headers, next);
    }

    private enum Throttling {
        REJECT,
        HOLD_BACK,
        PAUSE
    }

    private final class MeteredCall<Q, A> extends SimpleForwardingServerCall<Q, A> {

        private final Caller caller;
        private final Optional<String> clientId;
        private final Direction direction;
        private final Throttling throttling;
        private final AtomicBoolean wakesUp = new AtomicBoolean();
        private volatile ServerCall.@Nullable Listener<Q> handler;
        private volatile boolean ended;

        MeteredCall(
                ServerCall<Q, A> call,
                Caller caller,
                Optional<String> clientId,
                Direction direction,
                Throttling throttling) {
            super(call);
            this.caller = caller;
            this.clientId = clientId;
            this.direction = direction;
            this.throttling = throttling;
        }

        ServerCall.Listener<Q> start(Metadata headers, ServerCallHandler<Q, A> next) {
            ServerCall.Listener<Q> started = next.startCall(this, headers);
            handler = started;
            return new SimpleForwardingServerCallListener<>(started) {
                private boolean rejected;

                @Override
                public void onMessage(Q message) {
                    rejected = true;
                    Q admitted = received(message);
                    rejected = false;
                    super.onMessage(admitted);
                }

                /** The handler would wait for the message that it did not get. */
                @Override
                public void onHalfClose() {
                    if (!rejected) {
                        super.onHalfClose();
                    }
                }

                @Override
                public void onComplete() {
                    ended = true;
                    super.onComplete();
                }

                @Override
                public void onCancel() {
                    ended = true;
                    super.onCancel();
                }
            };
        }

        private Q received(Q request) {
            Meter meter = meters.of(caller, clientId, direction);
            if (meter == null) {
                return request;
            }
            if (throttling == Throttling.REJECT) {
                meter.admit();
            }
            if (direction == Direction.WRITE) {
                meter.charge(((Message) request).getSerializedSize());
            }
            return QuotaMessages.limited(request, meter.rate());
        }

        @Override
        public void sendMessage(A response) {
            Meter meter = meters.of(caller, clientId, direction);
            if (meter == null) {
                super.sendMessage(response);
                return;
            }
            if (direction == Direction.READ) {
                meter.charge(QuotaMessages.size((Message) response));
            }
            Duration debt = throttling == Throttling.REJECT ? Duration.ZERO : meter.debt();
            if (!debt.isZero()) {
                meter.countThrottled();
            }
            super.sendMessage(
                    debt.isZero() ? response : QuotaMessages.throttled(response, shorter(debt, Meters.MAX_WAIT)));
        }

        /** Holds back a writer. */
        @Override
        public void request(int count) {
            Duration wait = heldBackFor(Direction.WRITE);
            if (wait.isZero()) {
                super.request(count);
            } else if (!ended) {
                meters.timers().after(wait, () -> request(count));
            }
        }

        /** Holds back a subscription, whose handlers may be woken on any thread. */
        @Override
        public boolean isReady() {
            Duration wait = heldBackFor(Direction.READ);
            if (!wait.isZero() && !ended && wakesUp.compareAndSet(false, true)) {
                meters.timers().after(wait, this::wakeUp);
            }
            return wait.isZero() && super.isReady();
        }

        private void wakeUp() {
            wakesUp.set(false);
            ServerCall.Listener<Q> started = handler;
            if (started != null && !ended && isReady()) {
                started.onReady();
            }
        }

        private Duration heldBackFor(Direction wanted) {
            Meter meter = throttling == Throttling.HOLD_BACK && direction == wanted
                    ? meters.of(caller, clientId, direction)
                    : null;
            return meter == null ? Duration.ZERO : shorter(meter.debt(), RECHECK);
        }
    }

    private static Duration shorter(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }
}
