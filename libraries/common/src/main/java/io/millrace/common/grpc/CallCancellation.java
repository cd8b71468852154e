package io.millrace.common.grpc;

import io.grpc.stub.ClientCallStreamObserver;

/** Cancels streaming calls without leaking their buffers. */
public final class CallCancellation {
    private CallCancellation() {}

    /**
     * Cancels a call that has started. If its connection has already closed, gRPC ignores the cancellation, and keeps the unread
     * messages in direct memory until they are requested. They are therefore requested here, and the observer must ignore them.
     */
    public static void cancel(ClientCallStreamObserver<?> call, String reason) {
        call.cancel(reason, null);
        call.request(Integer.MAX_VALUE);
    }
}
