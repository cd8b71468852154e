package io.millrace.client.internal.net;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ConnectivityState;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ExponentialBackoff;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.grpc.SlowServer;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The connection to one server, and whether it failed a moment ago. A name that cannot be resolved is said once, with what to
 * change, and asked for again ever more seldom. Thread-safe.
 */
final class Peer implements ClientInterceptor {

    private static final Logger LOG = LoggerFactory.getLogger(Peer.class);
    private static final ExponentialBackoff AVOID = ExponentialBackoff.ofMillis(500, 30_000);
    private static final long RECONNECT_NANOS = Duration.ofMillis(100).toNanos();
    private static final long SLOW_NANOS = Duration.ofSeconds(30).toNanos();

    /** Where a server's name comes from. */
    enum Source {
        /** The application named it. */
        GIVEN,
        /** Servers advertise it. */
        ADVERTISED
    }

    private final String endpoint;
    private final Source source;
    private final ManagedChannel channel;
    private final Channel calls;
    private final TimeSource time;
    private volatile boolean avoid;
    private volatile long avoidUntilNanos;
    private volatile long reconnectedNanos;
    private volatile boolean everReconnected;
    private volatile long heardNanos;
    private volatile long slowUntilNanos;
    /** How often the name could not be resolved since a server last answered. */
    private final AtomicInteger unresolved = new AtomicInteger();

    Peer(String endpoint, Source source, ManagedChannel channel, TimeSource time) {
        this.endpoint = endpoint;
        this.source = source;
        this.channel = channel;
        this.calls = ClientInterceptors.intercept(channel, this);
        this.time = time;
        this.heardNanos = time.monotonicNanos();
        this.slowUntilNanos = heardNanos;
    }

    /** Where calls are made. gRPC waits ever longer before it connects again; a restarted server should be noticed at once. */
    Channel calls() {
        long now = time.monotonicNanos();
        long pause = isUnresolved() ? avoidNanos() : RECONNECT_NANOS;
        if (avoid && (!everReconnected || now - reconnectedNanos > pause)) {
            everReconnected = true;
            reconnectedNanos = now;
            if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
                channel.resetConnectBackoff();
            }
        }
        return calls;
    }

    ManagedChannel channel() {
        return channel;
    }

    /** A call failed in transport. */
    void failed() {
        avoidUntilNanos = time.monotonicNanos() + avoidNanos();
        avoid = true;
    }

    /** The server has answered. */
    void answered() {
        if (avoid) {
            avoid = false;
        }
    }

    /** Whether an answer of any kind has begun to come since then. */
    boolean wasHeardSince(long nanos) {
        return heardNanos - nanos >= 0;
    }

    /** Returns whether the server has recently said that it is much slower than the others. */
    boolean isSlow() {
        return time.monotonicNanos() - slowUntilNanos < 0;
    }

    boolean isGood() {
        return !avoid || (time.monotonicNanos() - avoidUntilNanos >= 0 && !isConnecting());
    }

    /**
     * After a failure the connection comes first, then calls: those to a machine that is gone would wait until their time is over.
     */
    private boolean isConnecting() {
        ConnectivityState state = channel.getState(true);
        return (state == ConnectivityState.IDLE ? channel.getState(false) : state) == ConnectivityState.CONNECTING;
    }

    /** The last call did not get further than the name. */
    boolean isUnresolved() {
        return unresolved.get() > 0;
    }

    private long avoidNanos() {
        return AVOID.delay(unresolved.get() + 1L).toNanos();
    }

    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
        return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
            @Override
            public void start(Listener<A> listener, Metadata headers) {
                super.start(
                        new SimpleForwardingClientCallListener<>(listener) {
                            @Override
                            public void onHeaders(Metadata received) {
                                unresolved.set(0);
                                heardNanos = time.monotonicNanos();
                                if (received.containsKey(SlowServer.HEADER)) {
                                    slowUntilNanos = heardNanos + SLOW_NANOS;
                                }
                                super.onHeaders(received);
                            }

                            @Override
                            public void onClose(Status status, Metadata trailers) {
                                boolean said = status.isOk() || trailers.containsKey(GrpcErrors.DETAIL);
                                super.onClose(said ? status : explained(status), trailers);
                            }
                        },
                        headers);
            }
        };
    }

    private static boolean isNameUnknown(@Nullable Throwable failure) {
        for (@Nullable Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof UnknownHostException) {
                return true;
            }
        }
        return false;
    }

    /** No server has said why the call failed: the caller has to hear which one did not answer. */
    private Status explained(Status status) {
        if (isNameUnknown(status.getCause())) {
            return unresolved(status);
        }
        return switch (status.getCode()) {
            case UNAVAILABLE -> status.withDescription("cannot reach " + endpoint + ": " + GrpcErrors.reason(status));
            case DEADLINE_EXCEEDED ->
                status.withDescription("no response from " + endpoint + ": " + GrpcErrors.reason(status));
            default -> status;
        };
    }

    private Status unresolved(Status status) {
        String host = endpoint.substring(0, Math.max(0, endpoint.lastIndexOf(':')));
        String why = "cannot resolve the name '" + host + "' of server " + endpoint
                + (source == Source.ADVERTISED
                        ? ": set listen.advertised-host of that server to a name or address that"
                                + " its clients can resolve, or make this name resolvable here"
                        : ", which this client was given as an endpoint");
        if (unresolved.getAndIncrement() == 0) {
            LOG.warn("{}; retrying periodically", why);
        }
        failed();
        return status.withDescription(why);
    }
}
