package io.millrace.testkit;

import io.grpc.StatusRuntimeException;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.Retry;
import io.millrace.common.grpc.GrpcErrors;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Waits for conditions in tests; fails with what it waited for. Asks again after a few milliseconds, and less often the longer it has
 * waited: a question to a server takes processor time from what is waited for.
 *
 * <p>A condition that throws a retryable error, as during an election, does not hold yet. Any other error ends the wait.
 */
public final class Await {

    /** Generous: a busy machine must not fail a test. */
    public static final Duration LIMIT = Duration.ofSeconds(60);

    private static final Duration SHORTEST_PAUSE = Duration.ofMillis(5);
    private static final Duration LONGEST_PAUSE = Duration.ofMillis(25);
    private static final int PAUSE_SHARE = 20;

    private Await() {}

    /** Returns as soon as the condition holds. */
    public static void until(String what, BooleanSupplier condition) {
        until(what, LIMIT, condition, () -> "");
    }

    /** Returns as soon as the condition holds; on failure the state is added to the message. */
    public static void until(String what, BooleanSupplier condition, Supplier<String> state) {
        until(what, LIMIT, condition, state);
    }

    /** Returns as soon as the condition holds. */
    public static void until(String what, Duration limit, BooleanSupplier condition, Supplier<String> state) {
        until(what, limit, Await::pauseAfter, condition, state);
    }

    /** Returns when the condition holds, which takes work to find out: asked again only after that pause. */
    public static void until(
            String what, Duration limit, Duration poll, BooleanSupplier condition, Supplier<String> state) {
        until(what, limit, waited -> poll, condition, state);
    }

    /** @param pauses how long to wait before the next question, after so long */
    private static void until(
            String what,
            Duration limit,
            UnaryOperator<Duration> pauses,
            BooleanSupplier condition,
            Supplier<String> state) {
        long start = System.nanoTime();
        while (true) {
            RuntimeException error = null;
            try {
                if (condition.getAsBoolean()) {
                    return;
                }
            } catch (RuntimeException e) {
                if (!isRetryable(e)) {
                    throw e;
                }
                error = e;
            }
            Duration waited = Duration.ofNanos(System.nanoTime() - start);
            if (waited.compareTo(limit) > 0) {
                throw new AssertionError(
                        "not within " + limit.toSeconds() + " s: " + what + " " + describe(state), error);
            }
            pause(pauses.apply(waited));
        }
    }

    /** Clients also retry internal errors and corruption, but a test must not overlook those. */
    private static boolean isRetryable(Throwable error) {
        if (error instanceof MillraceException || error instanceof StatusRuntimeException) {
            ErrorCode code = GrpcErrors.fromStatus(error).code();
            return code.retry() != Retry.NEVER && code != ErrorCode.INTERNAL && code != ErrorCode.CORRUPT;
        }
        // This module does not depend on Kafka's client.
        for (Class<?> type = error.getClass(); type != null; type = type.getSuperclass()) {
            if (type.getName().equals("org.apache.kafka.common.errors.RetriableException")) {
                return !error.getClass().getSimpleName().equals("CorruptRecordException");
            }
        }
        Throwable cause = error.getCause();
        return cause != null && isRetryable(cause);
    }

    private static String describe(Supplier<String> state) {
        try {
            return state.get();
        } catch (RuntimeException e) {
            return "(the state is unknown: " + e + ")";
        }
    }

    private static Duration pauseAfter(Duration waited) {
        long millis = waited.toMillis() / PAUSE_SHARE;
        return Duration.ofMillis(Math.min(LONGEST_PAUSE.toMillis(), Math.max(SHORTEST_PAUSE.toMillis(), millis)));
    }

    private static void pause(Duration time) {
        try {
            Thread.sleep(time.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted while waiting", e);
        }
    }
}
