package io.millrace.common.metadata;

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
    private RetentionGrace() {}

    /** Returns the age at which the stream's records expire. */
    public static Duration period(StreamInfo stream, long nowMillis) {
        return period(stream.retention(), stream, nowMillis);
    }

    /** Returns the age at which the records of a stream expire whose owner has its own retention period. */
    public static Duration period(Duration configured, StreamInfo stream, long nowMillis) {
        return stream.formerLimits().isEmpty()
                ? configured
                : Duration.ofMillis(running(stream, nowMillis)
                        .mapToLong(FormerLimits::getRetentionMillis)
                        .reduce(configured.toMillis(), Math::max));
    }

    /** Returns the size limit of each partition, or -1 if it has none. */
    public static long bytes(StreamInfo stream, long nowMillis) {
        long bytes = running(stream, nowMillis)
                .mapToLong(FormerLimits::getRetentionBytes)
                .reduce(bytes(stream.topic()), Math::max);
        return bytes == Long.MAX_VALUE ? -1 : bytes;
    }

    /** Returns whether the cleaner must wait, because it would remove records that the former limits keep. */
    public static boolean postponesCleaning(StreamInfo stream, long nowMillis) {
        return running(stream, nowMillis).anyMatch(former -> cleansLess(former, configured(stream)));
    }

    /** Returns when the configured limits begin to apply, or empty if they do. */
    public static Optional<Instant> end(StreamInfo stream, long nowMillis) {
        return running(stream, nowMillis)
                .map(former -> Instant.ofEpochMilli(former.getUntilMillis()))
                .max(Instant::compareTo);
    }

    /** Returns the topic configs with which a stream would keep every record that its former limits still keep. */
    public static Map<String, String> undoing(StreamInfo stream, long nowMillis) {
        Map<String, String> configs = new TreeMap<>();
        FormerLimits configured = configured(stream);
        long lag = most(stream, nowMillis, FormerLimits::getCompactionLagMillis);
        long tombstones = most(stream, nowMillis, FormerLimits::getTombstoneMillis);
        boolean wasWhole =
                lag == Long.MAX_VALUE && tombstones == Long.MAX_VALUE && postponesCleaning(stream, nowMillis);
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
        long millis = most(stream, nowMillis, FormerLimits::getRetentionMillis);
        if (beginsToExpire || millis > configured.getRetentionMillis()) {
            configs.put(TopicConfigs.RETENTION_MS, Long.toString(millis >= TopicInfo.FOREVER.toMillis() ? -1 : millis));
        }
        long bytes = most(stream, nowMillis, FormerLimits::getRetentionBytes);
        if (beginsToExpire || bytes > configured.getRetentionBytes()) {
            configs.put(TopicConfigs.RETENTION_BYTES, Long.toString(bytes == Long.MAX_VALUE ? -1 : bytes));
        }
        return configs;
    }

    private static long most(StreamInfo stream, long nowMillis, ToLongFunction<FormerLimits> limit) {
        return running(stream, nowMillis).mapToLong(limit).max().orElse(0);
    }

    /** Returns the former limits that still apply. */
    public static Stream<FormerLimits> running(StreamInfo stream, long nowMillis) {
        return stream.formerLimits().stream().filter(former -> nowMillis < former.getUntilMillis());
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
