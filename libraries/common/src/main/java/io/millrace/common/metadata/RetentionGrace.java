package io.millrace.common.metadata;

import io.millrace.proto.storage.v1.FormerLimits;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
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
