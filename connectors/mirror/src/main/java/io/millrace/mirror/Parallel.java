package io.millrace.mirror;

import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;

/** Runs blocking calls side by side. */
public final class Parallel {
    private Parallel() {}

    /** Like {@link #map}, for tasks without a result. */
    public static <T> void each(Collection<T> items, Executor executor, Consumer<T> task) {
        map(items, executor, item -> {
            task.accept(item);
            return item;
        });
    }

    /** Returns the results in order. It waits for all tasks even if one fails, so no work piles up in the executor. */
    public static <T, R> List<R> map(Collection<T> items, Executor executor, Function<T, R> task) {
        List<CompletableFuture<R>> results = items.stream()
                .map(item -> CompletableFuture.supplyAsync(() -> task.apply(item), executor))
                .toList();
        try {
            CompletableFuture.allOf(results.toArray(CompletableFuture[]::new)).join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
        return results.stream().map(CompletableFuture::join).toList();
    }
}
