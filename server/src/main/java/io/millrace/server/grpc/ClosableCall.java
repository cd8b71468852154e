package io.millrace.server.grpc;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import java.util.Objects;

/** A call that an interceptor may end, from any thread, while its handler writes to it. */
class ClosableCall<Q, A> extends SimpleForwardingServerCall<Q, A> {

    private boolean isClosed;

    ClosableCall(ServerCall<Q, A> call) {
        super(call);
    }

    /** Ends the call with an error, unless it has ended already. What the handler sends afterward is dropped. */
    final void fail(MillraceException reason) {
        StatusRuntimeException end = GrpcErrors.toStatus(reason);
        close(end.getStatus(), Objects.requireNonNullElseGet(end.getTrailers(), Metadata::new));
    }

    @Override
    public synchronized void sendHeaders(Metadata headers) {
        if (!isClosed) {
            super.sendHeaders(headers);
        }
    }

    @Override
    public synchronized void sendMessage(A message) {
        if (!isClosed) {
            super.sendMessage(message);
        }
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
        if (!isClosed) {
            isClosed = true;
            super.close(status, trailers);
        }
    }
}
