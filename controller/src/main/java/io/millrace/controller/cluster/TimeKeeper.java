package io.millrace.controller.cluster;

import io.millrace.common.clock.ClockReading;
import io.millrace.common.clock.ClockRule;
import io.millrace.common.clock.ClusterTime;
import io.millrace.common.clock.ClusterTime.Doubt;
import io.millrace.common.clock.ClusterTime.Followed;
import io.millrace.common.env.ClusterClock;
import io.millrace.common.error.SafeText;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.liveness.HeardClocks;
import io.millrace.controller.liveness.Liveness;
import io.millrace.controller.liveness.NodeLiveness;
import io.millrace.controller.placement.PlacementSettings;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains the cluster time while this controller is the leader. It passes the clocks that nodes report to
 * {@link ClockRule}, and logs once which clock is wrong. Thread-safe.
 */
public final class TimeKeeper {

    private static final Logger LOG = LoggerFactory.getLogger(TimeKeeper.class);

    private final ClusterClock clock;
    private final NodeLiveness liveness;
    private final Supplier<MetadataImage> image;
    private final Supplier<LongStream> starts;
    private final PlacementSettings placement;

    /** The start of the leadership in which the nodes' time was adopted. Guarded by this, like the next field. */
    private Optional<Long> tookOver = Optional.empty();

    private NavigableMap<NodeId, Long> wrong = new TreeMap<>();

    /** @param starts supplies the stored times at which readers start */
    public TimeKeeper(
            ClusterClock clock,
            NodeLiveness liveness,
            Supplier<MetadataImage> image,
            Supplier<LongStream> starts,
            PlacementSettings placement) {
        this.clock = clock;
        this.liveness = liveness;
        this.image = image;
        this.starts = starts;
        this.placement = placement;
    }

    /**
     * Compares the clocks and returns the cluster time. After a restart of all servers, it is unknown until a majority
     * has reported.
     */
    public synchronized ClusterTime look() {
        Liveness heard = liveness.view();
        long nanos = clock.monotonicNanos();
        HeardClocks clocks = HeardClocks.of(heard, nanos);
        int needed = needed();
        if (!tookOver.equals(Optional.of(heard.sinceNanos()))) {
            // This controller may run on a server without a node, which is never sent the time.
            ClockRule.takeOver(clocks.known(), needed).ifPresent(time -> {
                ClusterTime own = clock.clusterTime();
                if (!own.isKnown() || !ClockRule.isSmall(time.millis() - own.millis())) {
                    clock.set(time);
                }
                tookOver = Optional.of(heard.sinceNanos());
            });
        }
        if (!clock.clusterTime().isKnown()) {
            boolean patient = nanos - heard.sinceNanos() < heard.timeoutNanos();
            begin(clocks, needed, patient).ifPresent(this::begin);
            return clock.clusterTime();
        }
        ClusterTime before = clock.clusterTime();
        ClusterTime now = clock.look(clocks.machines(), needed);
        tell(before, now, clocks);
        return now;
    }

    /**
     * Returns the time to persist, if that is due: periodically, and after the cluster time has followed the clocks.
     */
    public Optional<ClusterTime> due() {
        ClusterTime now = clock.clusterTime();
        ClusterTime kept = image.get().cluster().time();
        Followed followed = now.followed();
        boolean due = now.millis() - kept.millis() >= ClockRule.KEPT_EVERY.toMillis()
                || now.millis() < kept.millis()
                || !followed.equals(kept.followed());
        return now.isKnown() && due && image.get().cluster().isLoaded()
                ? Optional.of(new ClusterTime(now.millis(), Doubt.NONE, followed))
                : Optional.empty();
    }

    /** Returns a majority of the nodes, and at least a majority of the minimum cluster size. */
    private int needed() {
        return Math.max(image.get().nodes().size(), placement.replicas()) / 2 + 1;
    }

    private Optional<ClusterTime> begin(HeardClocks clocks, int needed, boolean patient) {
        // A reader would skip the records that are stamped between the stored time and its start.
        ClusterTime kept = ClockRule.advanced(image.get().cluster().time(), starts.get());
        List<Long> shown =
                clocks.readings().values().stream().map(TimeKeeper::best).toList();
        Optional<ClusterTime> agreed = ClockRule.first(shown, needed, kept);
        return agreed.isPresent() || patient
                ? agreed
                : Optional.of(ClockRule.earliest(shown.isEmpty() ? List.of(clock.machineMillis()) : shown, kept));
    }

    private static long best(ClockReading reading) {
        return reading.cluster().isKnown() ? reading.cluster().millis() : reading.machineMillis();
    }

    private void begin(ClusterTime time) {
        clock.set(time);
        if (time.probationMillis() > 0) {
            LOG.warn(
                    "The servers' clocks are {} the time that was last recorded: either the cluster was down or the clocks are wrong."
                            + " Data that expired only because of this difference is kept for another day",
                    SafeText.of(HeardClocks.describe(time.probationMillis())));
        }
    }

    private void tell(ClusterTime before, ClusterTime now, HeardClocks clocks) {
        NavigableMap<NodeId, Long> found = clocks.wrong(now.millis());
        found.forEach((node, ahead) -> {
            if (!wrong.containsKey(node)) {
                LOG.warn(
                        "The clock of node {} is {} the cluster's time; correct the clock",
                        node,
                        SafeText.of(HeardClocks.describe(ahead)));
            }
        });
        wrong.forEach((node, ahead) -> {
            if (!found.containsKey(node) && clocks.readings().containsKey(node)) {
                LOG.info("The clock of node {} matches the cluster's time again", node);
            }
        });
        wrong = found;
        if (!now.followed().equals(before.followed())) {
            LOG.warn(
                    "The cluster's time has followed a majority of the servers' clocks, which were {} it for {} minutes."
                            + " Data that expires only because of this change is kept for another day",
                    SafeText.of(HeardClocks.describe(now.millis() - before.millis())),
                    ClockRule.TIMEOUT.toMinutes());
        } else if (now.isDoubted() && !before.isDoubted()) {
            LOG.warn(
                    "No majority of the servers' clocks matches the cluster's time; the clocks that differ are {}. Expiration is paused until a majority matches, or for {} minutes",
                    found.keySet(),
                    ClockRule.TIMEOUT.toMinutes());
        } else if (before.isDoubted() && !now.isDoubted()) {
            LOG.info("Record expiration has resumed");
        }
    }
}
