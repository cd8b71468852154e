package io.millrace.controller.coordination.job;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.RetentionHolders;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.group.command.IdleGroup;
import io.millrace.controller.group.lag.GroupLag;
import io.millrace.controller.group.session.GroupView;
import io.millrace.proto.storage.v1.ShareProgress;
import io.prometheus.client.Collector;
import io.prometheus.client.GaugeMetricFamily;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;

/**
 * Gauges of all consumer groups, as last measured by the leading controller. Groups without workers are among them: their records expire too.
 */
public final class GroupMetrics extends Collector {

    /** Of a gauge with too many series, only the largest values are exported. Those of abandoned groups must not hide the others. */
    public static final int MAX_ABANDONED_SHOWN = 500;

    private static final List<String> LABELS = List.of("group");
    private static final long NEVER = -1;

    private static final List<Gauge> GAUGES = gauges();

    /** After a group has lost records for this long, nobody is going to start it because of a page. */
    private static final Duration GIVEN_UP_AFTER = Duration.ofDays(7);

    /** The threshold of the alert MillraceGroupLosesRecords. */
    private static final double LOSING_RATIO = 0.75;

    private final Map<String, Shown> latest = new ConcurrentSkipListMap<>();

    /** @param value is NaN if a group has no such gauge */
    private record Gauge(String name, String help, ToDoubleFunction<Measured> value) {}

    /** Only numbers are kept, because the view of a group takes about 800 bytes for each partition. */
    private static final class Shown {
        private final double[] values;
        private final boolean abandoned;
        private final boolean losing;

        Shown(Measured measured) {
            values = GAUGES.stream()
                    .mapToDouble(gauge -> gauge.value().applyAsDouble(measured))
                    .toArray();
            abandoned = measured.abandoned();
            losing = !measured.holding() && measured.retentionUsed() > LOSING_RATIO;
        }
    }

    /**
     * A group when it was looked at.
     *
     * @param retentionUsed age of the oldest unread record as a part of its stream's retention, over all shards the largest
     * @param stalledMillis the duration of the longest stall that no server reports, or 0
     * @param holding whether the group's unread records cannot expire
     */
    record Measured(
            GroupView view,
            GroupLag lag,
            double retentionUsed,
            long stalledMillis,
            boolean abandoned,
            boolean holding) {

        static Measured of(
                GroupView view, GroupLag lag, MetadataImage image, long stalledMillis, Optional<IdleGroup> idle) {
            double used = lag.shards().stream()
                    .mapToDouble(shard -> image.stream(shard.stream())
                            .map(stream -> (double) unreadMillis(view, lag, shard)
                                    / stream.retention().toMillis())
                            .orElse(0.0))
                    .max()
                    .orElse(0);
            return new Measured(
                    view,
                    lag,
                    used,
                    stalledMillis,
                    idle.filter(group -> isAbandoned(group, view, image, lag.measuredMillis()))
                            .isPresent(),
                    RetentionHolders.holdsAll(image, view.group().name()));
        }

        private static boolean isAbandoned(IdleGroup group, GroupView view, MetadataImage image, long nowMillis) {
            Duration retention = view.group().streams().keySet().stream()
                    .flatMap(name -> image.stream(name).stream())
                    .map(StreamInfo::retention)
                    .max(Comparator.naturalOrder())
                    .orElse(Duration.ZERO);
            return IdleGroup.wasTemporary(group.createdMillis(), group.lastUsedMillis(), nowMillis)
                    || group.isIdleFor(retention.plus(GIVEN_UP_AFTER), nowMillis);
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
        latest.put(group, new Shown(measured));
    }

    /** Returns the abandoned groups whose unread records expire, for which no alert pages. */
    List<String> abandonedAndLosing() {
        return latest.entrySet().stream()
                .filter(group -> group.getValue().abandoned && group.getValue().losing)
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Removes the gauges of all other groups. */
    void keepOnly(Set<String> groups) {
        latest.keySet().retainAll(groups);
    }

    @Override
    public List<MetricFamilySamples> collect() {
        List<GaugeMetricFamily> families = GAUGES.stream()
                .map(gauge -> new GaugeMetricFamily("millrace_consumer_group_" + gauge.name(), gauge.help(), LABELS))
                .toList();
        int abandoned = 0;
        for (Map.Entry<String, Shown> group : latest.entrySet()) {
            Shown shown = group.getValue();
            if (shown.abandoned && ++abandoned > MAX_ABANDONED_SHOWN) {
                continue;
            }
            for (int i = 0; i < families.size(); i++) {
                if (!Double.isNaN(shown.values[i])) {
                    families.get(i).addMetric(List.of(group.getKey()), shown.values[i]);
                }
            }
        }
        return List.copyOf(families);
    }

    private static List<Gauge> gauges() {
        List<Gauge> all = new ArrayList<>();
        all.add(new Gauge("workers", "Workers with a session.", it -> it.view().connectedWorkers()));
        all.add(new Gauge(
                "leases_held", "Leases that are held.", it -> it.view().heldLeases()));
        all.add(new Gauge(
                "leases_unheld",
                "Readable shards that no worker holds.",
                it -> it.view().unheldLeases()));
        all.add(new Gauge(
                "leases_failing",
                "Shards that a worker reports it cannot read or process.",
                it -> it.view().failingLeases()));
        all.add(new Gauge(
                "lag_records",
                "Records after the checkpoints, summed over all shards.",
                it -> it.lag().records()));
        all.add(new Gauge(
                "lag_bytes",
                "Estimated bytes after the checkpoints, summed over all shards.",
                it -> it.lag().bytes()));
        all.add(seconds(
                "lag_max",
                "Age of the oldest record after a checkpoint.",
                it -> it.lag().maxMillis()));
        all.add(seconds(
                "checkpoint_age_max",
                "Time since the oldest checkpoint of a shard that is behind.",
                it -> it.lag().maxCheckpointAgeMillis()));
        all.add(seconds(
                "drain",
                "Time until the group catches up at its current rate; -1 if it is not catching up.",
                it -> it.lag().drainMillis().orElse(NEVER)));
        all.add(new Gauge(
                "retention_used_ratio",
                "Age of the oldest record after a checkpoint as a fraction of the retention period; at 1, unread records expire.",
                Measured::retentionUsed));
        all.add(new Gauge(
                "stalled_seconds",
                "How long a shard of a delivery or function has made no progress although no server reports a cause; otherwise 0.",
                it -> it.stalledMillis() / 1000.0));
        all.add(new Gauge(
                "uncommitted_topics",
                "Topics of a Kafka group that have records, but in which the group has committed no offset.",
                it -> it.lag().uncommittedTopics()));
        all.add(new Gauge(
                "abandoned",
                "1 if the group has no workers, and was used for less than an hour or has been idle for a week beyond the retention period.",
                it -> it.abandoned() ? 1 : 0));
        all.add(new Gauge(
                "holding",
                "1 for a delivery or function whose unread records cannot expire, because it holds them all.",
                it -> it.holding() ? 1 : Double.NaN));
        all.addAll(ofShareGroups());
        return List.copyOf(all);
    }

    private static List<Gauge> ofShareGroups() {
        return List.of(
                new Gauge(
                        "locked_records",
                        "Records that the consumers of a share group hold.",
                        sum(ShareProgress::getLockedRecords)),
                new Gauge(
                        "rejected_records",
                        "Records that a share group has rejected since its start was set.",
                        sum(share -> share.getDiscards().getRejectedRecords())),
                new Gauge(
                        "exhausted_records",
                        "Records that have reached the delivery limit of a share group since its start was set.",
                        sum(share -> share.getDiscards().getExhaustedRecords())),
                new Gauge(
                        "expired_offsets",
                        "Offsets that were deleted before a share group had finished them, since its start was set.",
                        sum(share -> share.getDiscards().getExpiredOffsets())),
                new Gauge(
                        "pending_dead_letters",
                        "Discarded records of a share group that are not in its dead-letter topic yet.",
                        sum(ShareProgress::getPendingDeadLetters)));
    }

    /** A group is left out while a partition is not measured, because a sum that fell and rose again would look like new discards. */
    private static ToDoubleFunction<Measured> sum(ToLongFunction<ShareProgress> count) {
        return group ->
                !group.view().isShare() || !group.lag().shards().stream().allMatch(GroupLag.ShardLag::known)
                        ? Double.NaN
                        : group.lag().partitions().stream()
                                .flatMap(partition -> partition.share().stream())
                                .mapToLong(count)
                                .sum();
    }

    private static Gauge seconds(String name, String help, ToLongFunction<Measured> millis) {
        return new Gauge(name + "_seconds", help, it -> {
            long value = millis.applyAsLong(it);
            return value == NEVER ? NEVER : value / 1000.0;
        });
    }
}
