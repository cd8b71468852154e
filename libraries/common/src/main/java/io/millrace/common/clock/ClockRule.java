package io.millrace.common.clock;

import io.millrace.common.clock.ClusterTime.Doubt;
import io.millrace.common.clock.ClusterTime.Followed;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Decides when the cluster's time follows the machines' clocks. It corrects small differences from what a majority
 * shows bit by bit. It follows a larger difference only when that has lasted for {@link #TIMEOUT}. Pure.
 *
 * <p>In all methods, "clocks" are what the servers' clocks show at the moment of the decision, in milliseconds since
 * the epoch, and "needed" is how many clocks make a majority.
 */
public final class ClockRule {

    /** Clocks that differ by no more show the same time: what time services correct without a step, and late heartbeats. */
    public static final Duration TOLERANCE = Duration.ofSeconds(10);

    /** How long a majority must show another time before it is followed. */
    public static final Duration TIMEOUT = Duration.ofMinutes(10);

    /** How long what only a followed clock would expire is kept. */
    public static final Duration PROBATION = Duration.ofHours(24);

    /** The time is written down this often. */
    public static final Duration KEPT_EVERY = Duration.ofMinutes(5);

    /** When all servers start and it was written down longer ago, the cluster was away. */
    private static final Duration AWAY = Duration.ofMinutes(15);

    private ClockRule() {}

    /**
     * The time after a look at the clocks.
     *
     * @param now the cluster's time
     * @param most how far a small difference may be taken in at once, in milliseconds
     */
    public static ClusterTime next(ClusterTime now, Collection<Long> clocks, int needed, long most) {
        if (clocks.size() < needed) {
            return now;
        }
        Optional<Long> shown = majority(clocks, needed, now.millis());
        long ahead = shown.map(millis -> millis - now.millis()).orElse(0L);
        if (shown.isPresent() && isSmall(ahead)) {
            long taken = Math.max(-most, Math.min(most, ahead));
            return new ClusterTime(now.millis() + taken, Doubt.NONE, now.followed());
        }
        Doubt doubt = goesOn(now.doubt(), ahead) ? now.doubt() : new Doubt(now.millis(), ahead);
        ClusterTime doubted = new ClusterTime(now.millis(), doubt, now.followed());
        return shown.isPresent() && !doubted.isDoubted() ? follow(doubted, ahead) : doubted;
    }

    /**
     * What a new leading controller goes on with: the time that a majority of the servers goes by.
     *
     * @param told what servers go by now
     */
    public static Optional<ClusterTime> takeOver(Collection<ClusterTime> told, int needed) {
        return majority(told.stream().map(ClusterTime::millis).toList(), needed, 0)
                .flatMap(shown ->
                        told.stream().filter(time -> time.millis() == shown).findFirst());
    }

    /**
     * The time when all servers have just started: what a majority shows, but none before the time that was written down last. If that was
     * long ago, the cluster was away or the clocks are wrong: as after a jump, what this alone would expire is kept for a day.
     *
     * @param kept what was written down last, or {@link ClusterTime#UNKNOWN}
     * @return empty when no majority agrees
     */
    public static Optional<ClusterTime> first(Collection<Long> clocks, int needed, ClusterTime kept) {
        return majority(clocks, needed, kept.millis()).map(shown -> begin(shown, kept));
    }

    /**
     * As {@link #first}, when no majority will agree: the earliest clock that is not behind what was written down, because a time that is too early
     * deletes nothing.
     *
     * @param clocks at least one
     */
    public static ClusterTime earliest(Collection<Long> clocks, ClusterTime kept) {
        long shown = clocks.stream()
                .filter(clock -> clock >= kept.millis() - TOLERANCE.toMillis())
                .min(Comparator.naturalOrder())
                .orElse(kept.millis());
        return begin(shown, kept);
    }

    /** Whether two clocks that differ so much show the same time. */
    public static boolean isSmall(long differenceMillis) {
        return Math.abs(differenceMillis) <= TOLERANCE.toMillis();
    }

    private static ClusterTime begin(long shown, ClusterTime kept) {
        long away = shown - kept.millis();
        if (away < 0) {
            return new ClusterTime(kept.millis(), Doubt.NONE, kept.followed());
        }
        return kept.equals(ClusterTime.UNKNOWN) || away <= AWAY.toMillis()
                ? new ClusterTime(shown, Doubt.NONE, kept.followed())
                : follow(kept, away);
    }

    private static ClusterTime follow(ClusterTime now, long ahead) {
        long then = now.millis() + ahead;
        // A step back undoes one ahead. One ahead undoes nothing: what was stamped before it, behind, is young.
        long by = (ahead > 0 ? Math.max(0, now.probationMillis()) : now.probationMillis()) + ahead;
        Followed followed = isSmall(by) ? Followed.NONE : new Followed(by, then + PROBATION.toMillis());
        return new ClusterTime(then, Doubt.NONE, followed);
    }

    private static boolean goesOn(Doubt doubt, long ahead) {
        return !doubt.equals(Doubt.NONE) && isSmall(doubt.byMillis() - ahead);
    }

    /** What a majority of the clocks shows, within the tolerance; the nearest to a time if there are several. */
    private static Optional<Long> majority(Collection<Long> clocks, int needed, long near) {
        List<Long> sorted = clocks.stream().sorted().toList();
        return IntStream.rangeClosed(0, sorted.size() - needed)
                .filter(first -> isSmall(sorted.get(first + needed - 1) - sorted.get(first)))
                // Heartbeats arrive late and never early: the last of them is the least wrong.
                .mapToObj(first -> sorted.get(first + needed - 1))
                .min(Comparator.comparingLong(shown -> Math.abs(shown - near)));
    }
}
