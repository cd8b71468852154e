package io.millrace.common.metadata;

import io.millrace.common.clock.ClockRule;
import io.millrace.common.clock.ClusterTime;
import io.millrace.proto.storage.v1.FormerLimits;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * The limits that apply to a stream's records. After a change that makes more records expire, the former limits still apply for a
 * grace period, so that undoing a mistake loses nothing. Whatever removes or hides records must ask this class. Pure.
 */
public final class RetentionGrace {
    /** A grace period that ends within this time after the start of a jump may have begun before it. */
    private static final Duration MAY_HAVE_BEGUN = Duration.ofMinutes(15);

    private RetentionGrace() {}

    /** Returns the age at which the stream's records expire. */
    public static Duration period(StreamInfo stream, ClusterTime now) {
        return period(stream.retention(), stream, now);
    }

    /** Returns the age at which the records of a stream expire whose owner has its own retention period. */
    public static Duration period(Duration configured, StreamInfo stream, ClusterTime now) {
        return stream.formerLimits().isEmpty()
                ? configured
                : Duration.ofMillis(running(stream, now)
                        .mapToLong(FormerLimits::getRetentionMillis)
                        .reduce(configured.toMillis(), Math::max));
    }

    /** Returns the size limit of each partition, or -1 if it has none. */
    public static long bytes(StreamInfo stream, ClusterTime now) {
        long bytes = running(stream, now)
                .mapToLong(FormerLimits::getRetentionBytes)
                .reduce(bytes(stream.topic()), Math::max);
        return bytes == Long.MAX_VALUE ? -1 : bytes;
    }

    /** Returns whether the cleaner must wait, because it would remove records that the former limits keep. */
    public static boolean postponesCleaning(StreamInfo stream, ClusterTime now) {
        return running(stream, now).anyMatch(former -> cleansLess(former, configured(stream)));
    }

    /** Returns when the configured limits begin to apply, or empty if they do. */
    public static Optional<Instant> end(StreamInfo stream, ClusterTime now) {
        return running(stream, now)
                .map(former -> Instant.ofEpochMilli(endMillis(former, now)))
                .max(Instant::compareTo);
    }

    /** Returns the topic configs with which a stream would keep every record that its former limits still keep. */
    public static Map<String, String> undoing(StreamInfo stream, ClusterTime now) {
        Map<String, String> configs = new TreeMap<>();
        FormerLimits configured = configured(stream);
        long lag = most(stream, now, FormerLimits::getCompactionLagMillis);
        long tombstones = most(stream, now, FormerLimits::getTombstoneMillis);
        boolean wasWhole = lag == Long.MAX_VALUE && tombstones == Long.MAX_VALUE && postponesCleaning(stream, now);
        if (wasWhole) {
            configs.put(TopicConfigs.CLEANUP_POLICY, "delete");
        } else {
            if (lag > configured.getCompactionLagMillis()) {
                configs.put(TopicConfigs.MIN_COMPACTION_LAG_MS, Long.toString(lag));
            }
            if (tombstones > configured.getTombstoneMillis()) {
                configs.put(TopicConfigs.DELETE_RETENTION_MS, Long.toString(tombstones));
            }
        }
        // Without compaction, the limits of age and size apply again, and they may have changed as well.
        boolean beginsToExpire = wasWhole && !stream.topic().expiresRecords();
        long millis = most(stream, now, FormerLimits::getRetentionMillis);
        if (beginsToExpire || millis > configured.getRetentionMillis()) {
            configs.put(TopicConfigs.RETENTION_MS, Long.toString(millis >= TopicInfo.FOREVER.toMillis() ? -1 : millis));
        }
        long bytes = most(stream, now, FormerLimits::getRetentionBytes);
        if (beginsToExpire || bytes > configured.getRetentionBytes()) {
            configs.put(TopicConfigs.RETENTION_BYTES, Long.toString(bytes == Long.MAX_VALUE ? -1 : bytes));
        }
        return configs;
    }

    private static long most(StreamInfo stream, ClusterTime now, ToLongFunction<FormerLimits> limit) {
        return running(stream, now).mapToLong(limit).max().orElse(0);
    }

    /** Returns the former limits that still apply. */
    public static Stream<FormerLimits> running(StreamInfo stream, ClusterTime now) {
        return stream.formerLimits().stream().filter(former -> now.millis() < endMillis(former, now));
    }

    /** The time that a jump ahead or a downtime has skipped does not count toward the grace periods that had begun. */
    private static long endMillis(FormerLimits former, ClusterTime now) {
        long skipped = Math.max(0, now.probationMillis());
        long jumpedTo = now.followed().untilMillis() - ClockRule.PROBATION.toMillis();
        long until = former.getUntilMillis();
        return until <= Math.max(jumpedTo, jumpedTo - skipped + MAY_HAVE_BEGUN.toMillis()) ? until + skipped : until;
    }

    /** Returns the limits that a stream's settings name, without an end. */
    public static FormerLimits configured(StreamInfo stream) {
        TopicInfo topic = stream.topic();
        return FormerLimits.newBuilder()
                .setRetentionMillis(stream.retention().toMillis())
                .setRetentionBytes(bytes(topic))
                .setCompactionLagMillis(topic.isCleaned() ? topic.minCompactionLagMillis() : Long.MAX_VALUE)
                .setTombstoneMillis(topic.isCleaned() ? topic.deleteRetentionMillis() : Long.MAX_VALUE)
                .build();
    }

    /** Returns whether the first limits keep any record that the second ones remove. */
    public static boolean keepsMore(FormerLimits first, FormerLimits second) {
        return first.getRetentionMillis() > second.getRetentionMillis()
                || first.getRetentionBytes() > second.getRetentionBytes()
                || cleansLess(first, second);
    }

    private static boolean cleansLess(FormerLimits first, FormerLimits second) {
        return first.getCompactionLagMillis() > second.getCompactionLagMillis()
                || first.getTombstoneMillis() > second.getTombstoneMillis();
    }

    private static long bytes(TopicInfo topic) {
        return topic.retentionBytes() < 0 ? Long.MAX_VALUE : topic.retentionBytes();
    }
}
