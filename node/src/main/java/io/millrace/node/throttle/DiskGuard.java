package io.millrace.node.throttle;

import io.millrace.common.env.RandomSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Refuses writes before a disk is full (INV-12): every replica of a group stores every record, so the fullest disk that
 * the cluster cannot do without counts. Reads, retention and replication go on. Thread-safe.
 */
public final class DiskGuard {

    private static final Duration RETRY_SLOW = Duration.ofMillis(200);
    private static final Duration RETRY_FULL = Duration.ofSeconds(1);
    private static final int PRECISION = 1 << 20;
    private static final double SPARE_MARGIN = 0.02;

    private final Supplier<DiskWatermarks> watermarks;
    private final Function<GroupId, List<ReplicaDisk>> disks;
    private final RandomSource chance;

    /**
     * A guard.
     *
     * @param disks those of a group's live replicas
     */
    public DiskGuard(
            Supplier<DiskWatermarks> watermarks, Function<GroupId, List<ReplicaDisk>> disks, RandomSource chance) {
        this.watermarks = watermarks;
        this.disks = disks;
        this.chance = chance;
    }

    /** Returns whether a group can take data that may wait, without coming close to slowing down writers. */
    public boolean hasSpareSpace(GroupId group) {
        return disks.apply(group).stream()
                .allMatch(disk -> disk.fill() < watermarks.get().slowAt() - SPARE_MARGIN);
    }

    /**
     * Returns the pause after a write, for a writer that pipelines its writes, so that rejecting one could reorder them. It is
     * as long as the rejections of {@link #refusal} hold up any other writer on average.
     *
     * @throws MillraceException STORAGE_FULL if the group accepts no writes at all
     */
    public Duration pause(GroupId group) {
        List<ReplicaDisk> replicas = disks.apply(group);
        double share = refusedShare(replicas);
        if (share >= 1) {
            throw full(group, replicas);
        }
        return Duration.ofNanos((long) (RETRY_SLOW.toNanos() * share / (1 - share)));
    }

    /** The refusal of one write to a group; empty when it may go on. */
    public Optional<MillraceException> refusal(GroupId group) {
        List<ReplicaDisk> replicas = disks.apply(group);
        double share = refusedShare(replicas);
        if (share == 0) {
            return Optional.empty();
        }
        if (share >= 1) {
            return Optional.of(full(group, replicas));
        }
        return chance.nextInt(PRECISION) < share * PRECISION
                ? Optional.of(refusal(group, replicas, "writes are throttled").withRetryAfter(RETRY_SLOW))
                : Optional.empty();
    }

    private double refusedShare(List<ReplicaDisk> replicas) {
        double used = 0;
        for (ReplicaDisk disk : replicas) {
            used = Math.max(used, disk.fill() - disk.excess());
        }
        return watermarks.get().refusedShare(used);
    }

    private MillraceException full(GroupId group, List<ReplicaDisk> replicas) {
        return refusal(group, replicas, "writes are rejected until space is available")
                .withRetryAfter(RETRY_FULL);
    }

    private MillraceException refusal(GroupId group, List<ReplicaDisk> replicas, String what) {
        String full = replicas.stream()
                .filter(disk -> disk.fill() > watermarks.get().slowAt())
                .map(disk -> String.format(
                        Locale.ROOT, "the disk of node %s is %.1f %% full", disk.node(), disk.fill() * 100))
                .collect(Collectors.joining(", and "));
        return new MillraceException(
                ErrorCode.STORAGE_FULL,
                group + " lacks space, because " + full + ": " + what
                        + ". Add disk space, or give up old records by shortening the retention of streams");
    }
}
