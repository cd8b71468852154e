package io.millrace.raft.monitor;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.Optional;

/**
 * Decides whether this server is much slower than the others. A leader adds its own delays to every write, whereas a
 * follower's cost nothing, so such a server should not lead.
 *
 * <p>Each second gives one sample: the longer of a sync and a round trip to the nearest peer. The latter is long only if
 * this server's own link or processor is slow. A server is an outlier if its <em>median</em> sample is several times the
 * <em>worst</em> sample of most peers. So one pause moves nothing, and neither does a time in which all are slow. Pure;
 * not thread-safe.
 *
 * <p>Each server decides for itself, because the sick one may be the leading controller. A fixed limit would not do:
 * under overload, all leaders would step down in turn, and each election needs syncs too.
 */
public final class Slowness {
    private static final int WINDOW = 5;
    private static final int FACTOR = 4;

    /** A server that becomes an outlier again within this many samples counts as slow for longer. */
    private static final int RELAPSE_SAMPLES = 600;

    private static final int PROBATION_SAMPLES = 60;

    /** The delays of one second. */
    public record Sample(Duration sync, Duration roundTrip) {
        public Duration delay() {
            return sync.compareTo(roundTrip) >= 0 ? sync : roundTrip;
        }

        String describe() {
            return delay().equals(sync)
                    ? "its disk takes " + sync.toMillis() + " ms to sync"
                    : "its network or processor delays each call by " + roundTrip.toMillis() + " ms";
        }
    }

    private final Duration threshold;
    private final Deque<Sample> samples =
            new ArrayDeque<>(Collections.nCopies(WINDOW, new Sample(Duration.ZERO, Duration.ZERO)));
    private Optional<String> problem = Optional.empty();
    private boolean outlier;
    private long fastSamples = RELAPSE_SAMPLES;
    private int probation;

    /** @param threshold shorter delays are never a problem */
    Slowness(Duration threshold) {
        this.threshold = threshold;
    }

    /** @param peers the worst recent delays of the peers that respond */
    void observe(Sample sample, Collection<Duration> peers) {
        samples.remove();
        samples.add(sample);
        long faster = peers.stream().filter(this::isMuchFaster).count();
        boolean slow = median().delay().compareTo(threshold) >= 0;
        // With one fast peer, every commit needs this server anyway.
        outlier = slow && faster >= 2 && 2 * faster > peers.size();
        if (outlier && problem.isEmpty()) {
            probation = fastSamples < RELAPSE_SAMPLES ? PROBATION_SAMPLES : WINDOW;
        }
        if (outlier || (slow && problem.isPresent())) {
            problem = Optional.of(median().describe());
            fastSamples = 0;
        } else if (++fastSamples >= probation) {
            problem = Optional.empty();
        }
    }

    boolean isOutlier() {
        return outlier;
    }

    boolean isMuchFaster(Duration peer) {
        return peer.multipliedBy(FACTOR).compareTo(median().delay()) <= 0;
    }

    /** Returns a clause from when the server is an outlier until it has been fast for a while. */
    Optional<String> problem() {
        return problem;
    }

    Sample median() {
        return samples.stream()
                .sorted(Comparator.comparing(Sample::delay))
                .toList()
                .get(WINDOW / 2);
    }

    Duration worst() {
        return samples.stream()
                .map(Sample::delay)
                .max(Comparator.naturalOrder())
                .orElseThrow();
    }
}
