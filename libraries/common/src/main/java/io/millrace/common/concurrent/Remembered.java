package io.millrace.common.concurrent;

import io.millrace.common.env.TimeSource;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An answer of the controllers that is renewed on demand. Steady use renews it in the background. After a pause it is too old to be
 * used, so callers wait for its renewal, unless the controllers have just failed to respond. Thread-safe.
 *
 * <p>An instance keeps its value. Its owner replaces it when a renewal succeeds.
 */
public final class Remembered<T> {
    /** For this long after a failed renewal, the outage is assumed to go on. */
    private static final Duration OUTAGE_MEMORY = Duration.ofSeconds(5);

    private final T value;
    private final long requestedNanos;
    private final Ages ages;
    private final TimeSource time;

    // Guarded by this.
    private @Nullable CompletableFuture<T> renewal;
    private long askedNanos;
    private OptionalLong failedNanos = OptionalLong.empty();

    /**
     * The ages that matter.
     *
     * @param renew from this age on, the use of a value starts its renewal
     * @param max from this age on, callers wait for the renewal
     */
    public record Ages(Duration renew, Duration max) {}

    /** @param requestedNanos the time at which the controllers were asked */
    public Remembered(T value, long requestedNanos, Ages ages, TimeSource time) {
        this.value = value;
        this.requestedNanos = requestedNanos;
        this.ages = ages;
        this.time = time;
        askedNanos = requestedNanos;
    }

    /** Returns the value, however old it is. */
    public T value() {
        return value;
    }

    /** Returns when the controllers were last asked, whether or not they responded. */
    public synchronized long askedNanos() {
        return askedNanos;
    }

    /**
     * Returns the value or a newer one. Callers share a renewal.
     *
     * @param renew asks the controllers, and must not block
     * @param isAnswer selects the failures that callers get instead of the old value, such as "not found"
     */
    public synchronized CompletableFuture<T> get(Supplier<CompletableFuture<T>> renew, Predicate<Throwable> isAnswer) {
        long now = time.monotonicNanos();
        if ((renewal == null || renewal.isDone())
                && now - askedNanos >= ages.renew().toNanos()) {
            askedNanos = now;
            renewal = renew.get()
                    .exceptionallyCompose(failure -> isAnswer.test(failure)
                            ? CompletableFuture.failedFuture(failure)
                            : CompletableFuture.completedFuture(failed()));
        }
        boolean usable = now - requestedNanos < ages.max().toNanos()
                || failedNanos.stream().anyMatch(failed -> now - failed < OUTAGE_MEMORY.toNanos());
        return usable || renewal == null ? CompletableFuture.completedFuture(value) : renewal.copy();
    }

    private synchronized T failed() {
        failedNanos = OptionalLong.of(time.monotonicNanos());
        return value;
    }
}
