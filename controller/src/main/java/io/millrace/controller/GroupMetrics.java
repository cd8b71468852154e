package io.millrace.controller;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.coordination.lag.GroupLag;
import io.millrace.controller.coordination.session.GroupView;
import io.millrace.proto.storage.v1.ShareProgress;
import io.prometheus.client.Collector;
import io.prometheus.client.GaugeMetricFamily;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;

/**
 * Gauges of all consumer groups, as last measured by the leading controller. Groups without workers are among them: their records expire too.
 */
final class GroupMetrics extends Collector {

    private static final List<String> LABELS = List.of("group");
    private static final long NEVER = -1;

    private final Map<String, Measured> latest = new ConcurrentHashMap<>();

    /**
     * A group when it was looked at.
     *
     * @param retentionUsed age of the oldest unread record as a part of its stream's retention, over all shards the largest
     * @param stalledMillis the duration of the longest stall that no server reports, or 0
     */
    record Measured(GroupView view, GroupLag lag, double retentionUsed, long stalledMillis) {

        static Measured of(GroupView view, GroupLag lag, MetadataImage image, long stalledMillis) {
            double used = lag.shards().stream()
                    .mapToDouble(shard -> image.stream(shard.stream())
                            .map(stream -> (double) unreadMillis(view, lag, shard)
                                    / stream.retention().toMillis())
                            .orElse(0.0))
                    .max()
                    .orElse(0);
            return new Measured(view, lag, used, stalledMillis);
        }

        /**
         * A new Kafka group may have chosen to skip the existing records. Their expiry must not page anyone, so without an
         * offset, a record counts as unread only since the group was created.
         */
        private static long unreadMillis(GroupView view, GroupLag lag, GroupLag.ShardLag shard) {
            boolean uncommitted = !view.kafkaProtocol().isEmpty()
                    && shard.checkpointAgeMillis().isEmpty();
            return uncommitted
                    ? Math.min(
                            shard.millis(),
                            Math.max(0, lag.measuredMillis() - view.group().createdMillis()))
                    : shard.millis();
        }
    }

    /** Replaces what is shown of a group. */
    void show(String group, Measured measured) {
        latest.put(group, measured);
    }

    /** Removes the gauges of all other groups. */
    void keepOnly(Set<String> groups) {
        latest.keySet().retainAll(groups);
    }

    @Override
    public List<MetricFamilySamples> collect() {
        Map<String, Measured> now = Map.copyOf(latest);
        List<MetricFamilySamples> samples = new ArrayList<>();
        samples.add(
                gauge(now, "workers", "Workers with a session.", it -> it.view().connectedWorkers()));
        samples.add(gauge(
                now, "leases_held", "Leases that are held.", it -> it.view().heldLeases()));
        samples.add(gauge(
                now,
                "leases_unheld",
                "Readable shards that no worker holds.",
                it -> it.view().unheldLeases()));
        samples.add(gauge(
                now,
                "leases_failing",
                "Shards that a worker reports it cannot read or process.",
                it -> it.view().failingLeases()));
        samples.add(gauge(
                now,
                "lag_records",
                "Records after the checkpoints, summed over all shards.",
                it -> it.lag().records()));
        samples.add(gauge(
                now,
                "lag_bytes",
                "Estimated bytes after the checkpoints, summed over all shards.",
                it -> it.lag().bytes()));
        samples.addAll(times(
                now,
                "lag_max",
                "Age of the oldest record after a checkpoint.",
                it -> it.lag().maxMillis()));
        samples.addAll(times(
                now,
                "checkpoint_age_max",
                "Time since the oldest checkpoint of a shard that is behind.",
                it -> it.lag().maxCheckpointAgeMillis()));
        samples.addAll(times(
                now,
                "drain",
                "Time until the group catches up at its current rate; -1 if it is not catching up.",
                it -> it.lag().drainMillis().orElse(NEVER)));
        samples.add(gauge(
                now,
                "retention_used_ratio",
                "Age of the oldest record after a checkpoint as a fraction of the retention period; at 1, unread records expire.",
                Measured::retentionUsed));
        samples.add(gauge(
                now,
                "stalled_seconds",
                "How long a shard of a delivery or function has made no progress although no server reports a cause; otherwise 0.",
                it -> it.stalledMillis() / 1000.0));
        samples.add(gauge(
                now,
                "uncommitted_topics",
                "Topics of a Kafka group that have records, but in which the group has committed no offset.",
                it -> it.lag().uncommittedTopics()));
        samples.addAll(ofShareGroups(now));
        return samples;
    }

    /** A group is left out while a partition is not measured, because a sum that fell and rose again would look like new discards. */
    private static List<MetricFamilySamples> ofShareGroups(Map<String, Measured> all) {
        Map<String, Measured> now = new HashMap<>(all);
        now.values().removeIf(it -> !it.view().isShare() || !it.lag().problems().isEmpty());
        return List.of(
                gauge(
                        now,
                        "locked_records",
                        "Records that the consumers of a share group hold.",
                        sum(ShareProgress::getLockedRecords)),
                gauge(
                        now,
                        "rejected_records",
                        "Records that a share group has rejected since its start was set.",
                        sum(share -> share.getDiscards().getRejectedRecords())),
                gauge(
                        now,
                        "exhausted_records",
                        "Records that have reached the delivery limit of a share group since its start was set.",
                        sum(share -> share.getDiscards().getExhaustedRecords())),
                gauge(
                        now,
                        "expired_offsets",
                        "Offsets that were deleted before a share group had finished them, since its start was set.",
                        sum(share -> share.getDiscards().getExpiredOffsets())),
                gauge(
                        now,
                        "pending_dead_letters",
                        "Discarded records of a share group that are not in its dead-letter topic yet.",
                        sum(ShareProgress::getPendingDeadLetters)));
    }

    private static ToDoubleFunction<Measured> sum(ToLongFunction<ShareProgress> count) {
        return group -> group.lag().partitions().stream()
                .flatMap(partition -> partition.share().stream())
                .mapToLong(count)
                .sum();
    }

    /** In seconds, as Prometheus has it, and in milliseconds, as released versions had it. */
    private static List<MetricFamilySamples> times(
            Map<String, Measured> now, String name, String help, ToLongFunction<Measured> millis) {
        return List.of(
                gauge(now, name + "_millis", help, millis::applyAsLong), gauge(now, name + "_seconds", help, it -> {
                    long value = millis.applyAsLong(it);
                    return value == NEVER ? NEVER : value / 1000.0;
                }));
    }

    private static MetricFamilySamples gauge(
            Map<String, Measured> now, String name, String help, ToDoubleFunction<Measured> value) {
        GaugeMetricFamily family = new GaugeMetricFamily("millrace_consumer_group_" + name, help, LABELS);
        now.forEach((group, measured) -> family.addMetric(List.of(group), value.applyAsDouble(measured)));
        return family;
    }
}
