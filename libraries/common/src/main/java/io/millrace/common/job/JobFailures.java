package io.millrace.common.job;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ExponentialBackoff;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.SafeText;
import io.millrace.common.grpc.GrpcErrors;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The pieces of one job's work whose last attempts have failed. It says when each is tried again, and logs and lists those that are
 * stalled. Thread-safe.
 *
 * @param <K> identifies a piece of work
 */
public final class JobFailures<K> {

    private static final Logger LOG = LoggerFactory.getLogger(JobFailures.class);
    private static final int MAX_REASON_CHARACTERS = 1000;

    private final Policy policy;
    private final TimeSource time;
    private final Map<K, Failure> failures = new LinkedHashMap<>();

    /** Single failures are normal, for example when a leader changes. Work is stalled once it has failed this often and this long. */
    public record Policy(ExponentialBackoff backoff, int stallFailures, Duration stallTimeout) {}

    /**
     * Work that keeps failing.
     *
     * @param subject says what it does, as the subject of a sentence
     */
    public record Stall(String subject, String reason) {
        public String sentence() {
            return subject + " keeps failing. " + reason;
        }
    }

    private record Failure(Stall stall, int count, long firstNanos, long retryNanos, boolean stalled) {}

    public JobFailures(Policy policy, TimeSource time) {
        this.policy = policy;
        this.time = time;
    }

    /** Notes a failed attempt, and returns the pause before the next. */
    public synchronized Duration failed(K work, String subject, Throwable failure) {
        Throwable cause = GrpcErrors.unwrap(failure);
        String reason = String.valueOf(cause.getMessage());
        Stall stall = new Stall(
                subject,
                reason.length() > MAX_REASON_CHARACTERS ? reason.substring(0, MAX_REASON_CHARACTERS) + "..." : reason);
        long now = time.monotonicNanos();
        Failure before = failures.getOrDefault(work, new Failure(stall, 0, now, now, false));
        int count = before.count() + 1;
        boolean stalled = count >= policy.stallFailures()
                && now - before.firstNanos() >= policy.stallTimeout().toNanos();
        Duration pause = policy.backoff().delay(count);
        failures.put(work, new Failure(stall, count, before.firstNanos(), now + pause.toNanos(), stalled));
        if (!(cause instanceof MillraceException)) {
            LOG.error("{} has failed and will be retried", SafeText.of(subject), cause);
        } else if (stalled && !before.stalled()) {
            LOG.warn("{}", SafeText.of(stall.sentence()));
        } else {
            LOG.debug("{} has failed and will be retried", subject, cause);
        }
        return pause;
    }

    public synchronized void succeeded(K work) {
        Failure before = failures.remove(work);
        if (before != null && before.stalled()) {
            LOG.info("{} succeeds again", before.stall().subject());
        }
    }

    /** Does some work unless it must wait, and notes the outcome. A failure does not reach the caller, who goes on with other work. */
    public void attempt(K work, Supplier<String> subject, Runnable attempt) {
        if (!mustWait(work)) {
            try {
                attempt.run();
                succeeded(work);
            } catch (RuntimeException e) {
                failed(work, subject.get(), e);
            }
        }
    }

    /** Returns whether the pause after the last failure is still running. */
    public synchronized boolean mustWait(K work) {
        Failure failure = failures.get(work);
        return failure != null && time.monotonicNanos() - failure.retryNanos() < 0;
    }

    /** Returns whether the last attempt has failed. */
    public synchronized boolean isFailing(K work) {
        return failures.containsKey(work);
    }

    /** Forgets all other work, which is no longer wanted. */
    public synchronized void retain(Collection<K> wanted) {
        failures.keySet().retainAll(wanted);
    }

    public synchronized Map<K, Stall> stalls() {
        Map<K, Stall> stalls = new LinkedHashMap<>();
        failures.forEach((work, failure) -> {
            if (failure.stalled()) {
                stalls.put(work, failure.stall());
            }
        });
        return stalls;
    }

    /** Returns a sentence for each stall. */
    public List<String> sentences() {
        return stalls().values().stream().map(Stall::sentence).toList();
    }
}
