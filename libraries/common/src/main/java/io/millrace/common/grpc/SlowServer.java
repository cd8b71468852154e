package io.millrace.common.grpc;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.util.function.BooleanSupplier;

/** Marks the responses of a server that is much slower than the others, so that clients with a choice call another one. */
public final class SlowServer implements ServerInterceptor {
    /** The response header, whose value means nothing. */
    public static final Metadata.Key<String> HEADER =
            Metadata.Key.of("millrace-slow", Metadata.ASCII_STRING_MARSHALLER);

    private final BooleanSupplier isSlow;

    /** @param isSlow is asked for each call, and must not block */
    public SlowServer(BooleanSupplier isSlow) {
        this.isSlow = isSlow;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (!isSlow.getAsBoolean()) {
            return next.startCall(call, headers);
        }
        return next.startCall(
                new SimpleForwardingServerCall<>(call) {
                    @Override
                    public void sendHeaders(Metadata response) {
                        response.put(HEADER, "1");
                        super.sendHeaders(response);
                    }
                },
                headers);
    }
}
