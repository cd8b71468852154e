package io.millrace.controller.undelete;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.DoubleSupplier;

/**
 * Decides how long deleted streams are kept. It changes nothing.
 *
 * @param configured the setting {@code retention.deleted-streams}
 * @param slowAt returns the fill of a disk, from 0 to 1, at which writers are slowed down
 */
public record PurgePolicy(Optional<Duration> configured, DoubleSupplier slowAt) {
    /** Keeps nothing. */
    public static final PurgePolicy AT_ONCE = new PurgePolicy(Optional.of(Duration.ZERO), () -> 1);

    private static final Duration DEFAULT = Duration.ofHours(24);

    /** A tier keeps the disks five points below the mark, which must not count as full. */
    private static final double DISK_MARGIN = 0.03;

    /**
     * A stream to purge now.
     *
     * @param shortage what makes it go before its time, as a clause
     */
    record Purge(StreamInfo stream, Optional<String> shortage) {}

    /** Returns how long a stream is kept. The users of an upgraded cluster may rely on an immediate deletion. */
    public Duration period(ClusterInfo cluster) {
        return cluster.allows(FeatureLevels.UNDELETE)
                ? configured.orElse(cluster.madeAtLevel() >= FeatureLevels.UNDELETE ? DEFAULT : Duration.ZERO)
                : Duration.ZERO;
    }

    /** Returns when a deleted stream is due. The period begins again after a restore, which may have been made for that stream. */
    public long purgeMillis(ClusterInfo cluster, StreamInfo stream) {
        // A controller that lacks the setting must not purge at once what another one has kept.
        return Math.max(DeletedStreams.deletedMillis(stream), cluster.restore().startedMillis())
                + configured.orElse(DEFAULT).toMillis();
    }

    /**
     * Returns the oldest stream that is due, or whose room is needed.
     *
     * @param fills the fill of each live node's disk
     * @param settled whether the disks show the effect of the last purge; otherwise, only one that slows writers counts as full
     */
    Optional<Purge> next(
            MetadataImage image, long nowMillis, long maxShards, Map<NodeId, Double> fills, boolean settled) {
        List<StreamInfo> kept = DeletedStreams.kept(image);
        if (kept.isEmpty()) {
            return Optional.empty();
        }
        if (purgeMillis(image.cluster(), kept.get(0)) <= nowMillis) {
            return Optional.of(new Purge(kept.get(0), Optional.empty()));
        }
        if (image.openShardCount()
                        + kept.stream()
                                .mapToLong(stream -> stream.openShards().size())
                                .sum()
                > maxShards) {
            return Optional.of(new Purge(
                    kept.get(0),
                    Optional.of("the cluster needed its shards to stay within the limit of " + maxShards)));
        }
        double full = slowAt.getAsDouble() - (settled ? DISK_MARGIN : 0);
        return fills.keySet().stream()
                .filter(node -> fills.getOrDefault(node, 0.0) >= full)
                .flatMap(node -> kept.stream()
                        .filter(stream -> isOn(image, stream, node))
                        .map(stream -> new Purge(
                                stream,
                                Optional.of("the disk of node " + node + " was close to data.slow-at-percent"))))
                .findFirst();
    }

    private static boolean isOn(MetadataImage image, StreamInfo stream, NodeId node) {
        return stream.allShards().stream()
                .flatMap(shard -> image.group(shard.group()).stream())
                .anyMatch(group -> group.replicas().contains(node));
    }
}
