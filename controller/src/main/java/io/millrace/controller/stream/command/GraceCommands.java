package io.millrace.controller.stream.command;

import io.millrace.common.clock.ClusterTime;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.RetentionGrace;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.queue.Queues;
import io.millrace.controller.command.CommandRefusals;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Stamp;
import io.millrace.proto.storage.v1.FormerLimits;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.MetadataRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Begins and ends the grace periods that {@link RetentionGrace} describes. Mirrors delay their own changes instead. Pure. */
public final class GraceCommands {
    /** The ends of grace periods are rounded up to this fraction of the period, which bounds the former limits of a stream. */
    private static final int STEPS = 10;

    private GraceCommands() {}

    /** Returns a command that grants a grace period if it turns out to make more records expire. */
    public static MetadataEntry withGrace(MetadataEntry command, Duration period, ClusterInfo cluster) {
        return changedStream(command).isEmpty() || period.isZero() || !cluster.allows(FeatureLevels.RETENTION_GRACE)
                ? command
                : command.toBuilder().setRetentionGraceMillis(period.toMillis()).build();
    }

    /** Returns the command that lets a stream's configured limits apply at once. */
    public static MetadataEntry end(String stream) {
        return MetadataEntry.newBuilder().setEndRetentionGrace(stream).build();
    }

    public static Outcome handleEnd(MetadataImage image, String name) {
        return image.stream(name)
                .map(stream ->
                        stream.formerLimits().isEmpty() ? Outcome.UNCHANGED : Outcome.done(record(stream, List.of())))
                .orElseGet(() -> CommandRefusals.streamNotFound(name));
    }

    /** Adds the limits that an outcome makes stricter to the former limits of its stream, and drops those that it restores. */
    public static Outcome keepFormerLimits(MetadataImage image, Stamp stamp, MetadataEntry entry, Outcome outcome) {
        long period = entry.getRetentionGraceMillis();
        StreamInfo before = changedStream(entry).flatMap(image::stream).orElse(null);
        if (period == 0
                || before == null
                || !(outcome instanceof Outcome.Accepted accepted)
                || accepted.records().isEmpty()) {
            return outcome;
        }
        MetadataImage next = MetadataDelta.next(image, image.version(), accepted.records());
        StreamInfo after = next.stream(before.uid()).orElseThrow();
        FormerLimits wanted = limits(next, after);
        long step = Math.max(1, period / STEPS);
        FormerLimits replaced = limits(image, before).toBuilder()
                .setUntilMillis((stamp.nowMillis() + period + step - 1) / step * step)
                .build();
        Map<Long, FormerLimits> byEnd = new TreeMap<>(Map.of(replaced.getUntilMillis(), replaced));
        RetentionGrace.running(before, time(image, stamp.nowMillis()))
                .forEach(former -> byEnd.merge(former.getUntilMillis(), former, GraceCommands::mostGenerous));
        List<FormerLimits> kept = byEnd.values().stream()
                .filter(former -> RetentionGrace.keepsMore(former, wanted))
                .toList();
        if (kept.equals(after.formerLimits())) {
            return outcome;
        }
        List<MetadataRecord> records = new ArrayList<>(accepted.records());
        records.add(record(after, kept));
        return new Outcome.Accepted(records, accepted.response());
    }

    /** Returns a time together with the jumps that the metadata has recorded. */
    public static ClusterTime time(MetadataImage image, long nowMillis) {
        return new ClusterTime(
                nowMillis, ClusterTime.Doubt.NONE, image.cluster().time().followed());
    }

    private static Optional<String> changedStream(MetadataEntry entry) {
        if (entry.hasUpdateRetention()) {
            return Optional.of(entry.getUpdateRetention().getStreamName());
        }
        if (entry.getTopic().hasConfigure()) {
            return Optional.of(entry.getTopic().getConfigure().getName());
        }
        return entry.getQueue().hasUpdate()
                ? Optional.of(Queues.ownStream(entry.getQueue().getName()))
                : Optional.empty();
    }

    private static FormerLimits limits(MetadataImage image, StreamInfo stream) {
        FormerLimits.Builder limits = RetentionGrace.configured(stream).toBuilder();
        Queues.owner(image, stream.name())
                .map(queue -> Duration.ofSeconds(Queues.spec(queue).getRetentionSeconds()))
                .ifPresent(retention -> limits.setRetentionMillis(retention.toMillis()));
        return limits.build();
    }

    private static FormerLimits mostGenerous(FormerLimits one, FormerLimits other) {
        return one.toBuilder()
                .setRetentionMillis(Math.max(one.getRetentionMillis(), other.getRetentionMillis()))
                .setRetentionBytes(Math.max(one.getRetentionBytes(), other.getRetentionBytes()))
                .setCompactionLagMillis(Math.max(one.getCompactionLagMillis(), other.getCompactionLagMillis()))
                .setTombstoneMillis(Math.max(one.getTombstoneMillis(), other.getTombstoneMillis()))
                .build();
    }

    private static MetadataRecord record(StreamInfo stream, List<FormerLimits> limits) {
        return MetadataRecords.stream(
                MetadataRecords.state(stream).clearFormerLimits().addAllFormerLimits(limits));
    }
}
