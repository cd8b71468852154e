package io.millrace.client.internal.net;

import io.grpc.Channel;
import io.grpc.stub.StreamObserver;
import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.grpc.Reply;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.Predicate;

/**
 * Calls that block the caller. A call that certainly did nothing (no leader, not connected, overloaded) is tried again at another
 * server until its time is over, one that only reads also after every other fault of a server; any other failure is the caller's.
 * Thread-safe; not for gRPC threads.
 */
public final class BlockingCalls {

    /** The part of its time for which a read waits for the first server; the next one gets twice as long, and so on. */
    private static final int FIRST_OF = 4;

    private static final int MAX_DOUBLINGS = 2;
    private static final long SUSPECT_NANOS = Duration.ofSeconds(30).toNanos();

    private final ClientChannels channels;
    private final Environment environment;
    private final RandomSource random;
    /**
     * When each server last failed a call that had reached it. It may be cut off from the others, and would then hold up every caller in
     * turn. So first attempts avoid it for a while. Retries do not, because the fault may not have been its own.
     */
    private final Map<String, Long> suspectSinceNanos = new ConcurrentHashMap<>();

    /** Starts a call on a connection; {@code left} is its deadline. */
    public interface Call<T> {
        void start(Channel channel, Duration left, StreamObserver<T> reply);
    }

    public BlockingCalls(ClientChannels channels, Environment environment) {
        this.channels = channels;
        this.environment = environment;
        this.random = environment.random("client-calls");
    }

    /** Makes the call at any server, each attempt and all of them within the timeout. */
    public <T> T call(Duration timeout, Call<T> call) {
        return repeat(timeout, BlockingCalls::didNothing, failures -> timeout, call);
    }

    /**
     * As {@link #call}, of a call that changes nothing and that any server may answer: one that is gone or cannot answer is passed
     * over at once, one that is silent after a quarter of the timeout.
     *
     * @param wait how long the server is asked to wait for something to answer, besides the timeout
     */
    public <T> T read(Duration timeout, Duration wait, Call<T> call) {
        return repeat(
                timeout.plus(wait),
                BlockingCalls::isFaultOfOneServer,
                failures -> wait.plus(timeout.multipliedBy(1L << Math.min(failures, MAX_DOUBLINGS))
                        .dividedBy(FIRST_OF)),
                call);
    }

    /**
     * Makes attempts, each at another server.
     *
     * @param again after which failures
     * @param maxWait how long an attempt may take after so many failures
     */
    private <T> T repeat(
            Duration timeout, Predicate<MillraceException> again, IntFunction<Duration> maxWait, Call<T> call) {
        long end = environment.time().monotonicNanos() + timeout.toNanos();
        Optional<String> hint = Optional.empty();
        for (int failures = 1; ; failures++) {
            String endpoint = failures == 1 ? channels.anyExcept(this::isSuspect) : hint.orElseGet(channels::any);
            long left = end - environment.time().monotonicNanos();
            MillraceException failure;
            try {
                return attempt(
                        endpoint, Math.min(left, maxWait.apply(failures - 1).toNanos()), call);
            } catch (MillraceException e) {
                failure = e;
            }
            boolean interrupted = Thread.currentThread().isInterrupted();
            if (failure.code() == ErrorCode.TIMEOUT && !interrupted) {
                channels.failed(endpoint);
            }
            if (suggestsIsolation(failure) && !interrupted) {
                suspectSinceNanos.put(endpoint, environment.time().monotonicNanos());
            }
            if (!again.test(failure) || !channels.isAnyResolvable() || interrupted) {
                throw failure;
            }
            hint = failure.leaderEndpoint().filter(leader -> !leader.equals(endpoint));
            Duration wait =
                    hint.isPresent() ? Duration.ZERO : RetryPolicy.DEFAULT.next(failures, failure.retryAfter(), random);
            if (!hasTimeAfter(wait, end, failure.code() == ErrorCode.OVERLOADED ? timeout : Duration.ZERO)) {
                throw failure;
            }
            pause(wait);
        }
    }

    /**
     * As {@link #call}, of a call that stores something and must not be made twice: when the connection broke after it was
     * sent, it may have been done all the same, and no code but OUTCOME_UNKNOWN says so (INV-6).
     */
    public <T> T write(Duration timeout, Call<T> call) {
        try {
            return call(timeout, call);
        } catch (MillraceException e) {
            throw brokeOff(e) || e.code() == ErrorCode.INTERNAL
                    ? new MillraceException(
                            ErrorCode.OUTCOME_UNKNOWN, "the server gave no definite response: " + e.getMessage(), e)
                    : e;
        }
    }

    /**
     * Like {@link #write(Duration, Call)}, for a call that reports on each of its entries.
     *
     * @param isOverloaded whether a response rejects all of them with OVERLOADED; the last one is returned when the time is over
     */
    public <T> T write(Duration timeout, Call<T> call, Predicate<T> isOverloaded) {
        long end = environment.time().monotonicNanos() + timeout.toNanos();
        for (int failures = 1; ; failures++) {
            T answer = write(Duration.ofNanos(end - environment.time().monotonicNanos()), call);
            if (!isOverloaded.test(answer)) {
                return answer;
            }
            Duration wait = RetryPolicy.DEFAULT.next(failures, Duration.ZERO, random);
            if (!hasTimeAfter(wait, end, timeout)) {
                return answer;
            }
            pause(wait);
        }
    }

    /** An attempt with too little time would turn the certain rejection of an overloaded server into a timeout. */
    private boolean hasTimeAfter(Duration wait, long endNanos, Duration timeout) {
        return endNanos - environment.time().monotonicNanos() > wait.toNanos() + timeout.toNanos() / FIRST_OF;
    }

    /**
     * True when the transport failed after it had a connection, so that no server has said what became of the call. The
     * transport reports OVERLOADED if a peer ends the connection with ENHANCE_YOUR_CALM, whatever its calls have done.
     */
    public static boolean brokeOff(MillraceException failure) {
        return (failure.code() == ErrorCode.UNAVAILABLE
                        || failure.code() == ErrorCode.INTERNAL
                        || failure.code() == ErrorCode.OVERLOADED)
                && failure.getCause() instanceof Exception raw
                && !GrpcErrors.isTyped(GrpcErrors.unwrap(raw))
                && !GrpcErrors.isConnectFailure(failure);
    }

    private <T> T attempt(String endpoint, long timeoutNanos, Call<T> call) {
        long left = Math.max(1, timeoutNanos);
        Channel channel = channels.to(endpoint);
        Reply<T> reply = Reply.to(observer -> call.start(channel, Duration.ofNanos(left), observer));
        try {
            // A little longer than the call's own deadline, which normally ends it.
            T answer = reply.get(left + TimeUnit.SECONDS.toNanos(1), TimeUnit.NANOSECONDS);
            channels.answered(endpoint);
            suspectSinceNanos.remove(endpoint);
            return answer;
        } catch (ExecutionException e) {
            MillraceException failure = GrpcErrors.fromStatus(e);
            if (failure.code() == ErrorCode.UNAVAILABLE) {
                channels.failed(endpoint);
            }
            throw failure;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new MillraceException(ErrorCode.TIMEOUT, "interrupted while waiting for " + endpoint, e);
        } catch (java.util.concurrent.TimeoutException e) {
            throw new MillraceException(ErrorCode.TIMEOUT, "no response from " + endpoint, e);
        }
    }

    private boolean isSuspect(String endpoint) {
        Long since = suspectSinceNanos.get(endpoint);
        return since != null && environment.time().monotonicNanos() - since < SUSPECT_NANOS;
    }

    private static boolean suggestsIsolation(MillraceException failure) {
        return switch (failure.code()) {
            case NO_LEADER, OUTCOME_UNKNOWN, TIMEOUT -> true;
            case NOT_LEADER -> failure.leaderEndpoint().isEmpty();
            case UNAVAILABLE -> !GrpcErrors.isConnectFailure(failure) && !brokeOff(failure);
            default -> false;
        };
    }

    /** True when the call certainly had no effect and may succeed at another server or later. */
    static boolean didNothing(MillraceException failure) {
        return failure.code().deniesLeadership()
                || GrpcErrors.isConnectFailure(failure)
                || (failure.code() == ErrorCode.OVERLOADED && !brokeOff(failure));
    }

    /** True when another server, or the same one later, may well answer a call that may be made twice. */
    private static boolean isFaultOfOneServer(MillraceException failure) {
        return didNothing(failure)
                || brokeOff(failure)
                || failure.code() == ErrorCode.UNAVAILABLE
                || failure.code() == ErrorCode.TIMEOUT;
    }

    /** Waits on the environment's timer, so that a simulated clock governs it. */
    public void pause(Duration wait) {
        if (wait.isZero()) {
            return;
        }
        try {
            channels.pause(environment.timers(), wait);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new MillraceException(ErrorCode.TIMEOUT, "interrupted while waiting for a retry", e);
        }
    }
}
