package io.millrace.common.concurrent;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets any number of callers share the answers to one question. At most one call is on its way, and those who arrive meanwhile share the
 * next one, so nobody gets an answer from before their arrival. Thread-safe.
 *
 * @param <A> the answer
 */
public final class SharedCall<A> {

    private record Waiting<A>(Supplier<CompletableFuture<A>> call, CompletableFuture<A> answer) {}

    // Both guarded by this.
    private boolean onItsWay;
    private @Nullable Waiting<A> next;

    /**
     * Returns the answer of a call that starts now or later.
     *
     * @param call asks the question, unless another caller's does; its future must complete within a bounded time
     * @return a future that is shared, and must not be completed or canceled
     */
    public CompletableFuture<A> ask(Supplier<CompletableFuture<A>> call) {
        Waiting<A> first = new Waiting<>(call, new CompletableFuture<>());
        synchronized (this) {
            if (onItsWay) {
                if (next == null) {
                    next = first;
                }
                return next.answer();
            }
            onItsWay = true;
        }
        start(first);
        return first.answer();
    }

    private void start(Waiting<A> waiting) {
        var unused = CompletableFuture.completedFuture(waiting.call())
                .thenCompose(Supplier::get)
                .whenComplete((answer, failure) -> {
                    Waiting<A> following = takeNext();
                    if (following != null) {
                        start(following);
                    }
                    if (failure == null) {
                        waiting.answer().complete(answer);
                    } else {
                        waiting.answer().completeExceptionally(failure);
                    }
                });
    }

    private synchronized @Nullable Waiting<A> takeNext() {
        Waiting<A> following = next;
        next = null;
        onItsWay = following != null;
        return following;
    }
}
