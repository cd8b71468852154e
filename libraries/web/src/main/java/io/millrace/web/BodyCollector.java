package io.millrace.web;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpObject;
import com.linecorp.armeria.common.HttpRequest;
import io.millrace.web.TransferMemory.Hold;
import io.netty.util.concurrent.EventExecutor;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscriber;
import org.reactivestreams.Subscription;

/** Receives one body piece by piece; each is paid for before the next is asked for. */
public final class BodyCollector implements Subscriber<HttpObject> {

    private static final int GROWTH = 3;

    private final Hold hold;
    private final int mostBytes;
    private final long declaredBytes;
    private byte[] bytes = new byte[0];
    private int size;
    private final CompletableFuture<byte[]> body = new CompletableFuture<>();
    private @Nullable Subscription subscription;

    private BodyCollector(Hold hold, int mostBytes, long declaredBytes) {
        this.hold = hold;
        this.mostBytes = mostBytes;
        this.declaredBytes = declaredBytes;
    }

    /**
     * The whole body; fails with {@link TooLargeException} for one above the given size, {@link OverloadedException}, or as the
     * connection does.
     */
    public static CompletableFuture<byte[]> collect(
            HttpRequest request, EventExecutor executor, Hold hold, int mostBytes) {
        BodyCollector collector =
                new BodyCollector(hold, mostBytes, request.headers().contentLength());
        request.subscribe(collector, executor);
        return collector.body.whenComplete((body, failure) -> hold.complete());
    }

    @Override
    public void onSubscribe(Subscription started) {
        subscription = started;
        started.request(1);
    }

    @Override
    public void onNext(HttpObject part) {
        Subscription current = subscription;
        if (current == null) {
            return;
        }
        if (part instanceof HttpData data) {
            if (Math.max(declaredBytes, (long) size + data.length()) > mostBytes) {
                current.cancel();
                body.completeExceptionally(new TooLargeException());
                return;
            }
            if (!hold.tryAdd(data.length())) {
                current.cancel();
                body.completeExceptionally(new OverloadedException());
                return;
            }
            hold.moved(data.length());
            append(data.array());
        }
        current.request(1);
    }

    /**
     * The array grows with what has arrived, so that a declared length alone takes no memory. It grows quickly and stops at that length,
     * so that a body is copied little more than once.
     */
    private void append(byte[] part) {
        int needed = size + part.length;
        if (needed > bytes.length) {
            long limit = declaredBytes >= needed ? declaredBytes : mostBytes;
            bytes = Arrays.copyOf(bytes, (int) Math.min(limit, (long) GROWTH * needed));
        }
        System.arraycopy(part, 0, bytes, size, part.length);
        size = needed;
    }

    @Override
    public void onError(Throwable failure) {
        body.completeExceptionally(failure);
    }

    @Override
    public void onComplete() {
        body.complete(size == bytes.length ? bytes : Arrays.copyOf(bytes, size));
    }

    /** The body has more bytes than one may have. */
    public static final class TooLargeException extends RuntimeException {

        private static final long serialVersionUID = 1L;

        TooLargeException() {
            super("too many bytes in one request", null, false, false);
        }
    }

    /** All the memory for bodies is taken. */
    public static final class OverloadedException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        OverloadedException() {
            super("too many bytes in flight", null, false, false);
        }
    }
}
