package io.millrace.controller.kafkagroup.state;

import io.millrace.proto.api.v1.KafkaStartPosition;
import io.millrace.proto.storage.v1.KafkaOffsetState;
import java.util.Collection;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * When and where a consumer group began to read a topic in which it has committed. This decides where it starts in the partitions
 * that have no offset.
 *
 * @param millis since the epoch
 */
public record TopicStart(long millis, KafkaStartPosition position) {

    /** Returns empty if the group has no offset in the topic. For offsets of an earlier version, the oldest commit is the start. */
    public static Optional<TopicStart> of(KafkaGroup group, long streamUid) {
        Collection<KafkaOffsetState> offsets = group.offsetsIn(streamUid);
        long oldest = Long.MAX_VALUE;
        for (KafkaOffsetState offset : offsets) {
            if (offset.getStartMillis() > 0) {
                return Optional.of(new TopicStart(offset.getStartMillis(), offset.getStartPosition()));
            }
            oldest = Math.min(oldest, offset.getCommittedMillis());
        }
        return oldest == Long.MAX_VALUE
                ? Optional.empty()
                : Optional.of(new TopicStart(oldest, KafkaStartPosition.KAFKA_START_OTHER));
    }

    public KafkaOffsetState.Builder addTo(KafkaOffsetState.Builder offset) {
        return offset.setStartMillis(millis).setStartPosition(position);
    }

    /**
     * Returns where the group starts in a partition without an offset, or empty if only the client can tell. An offset overrides
     * {@code auto.offset.reset}, so a wrong guess would make the group skip or repeat the records from before its start.
     *
     * @param oldest the offset of the oldest record
     * @param later the offset of the first record that has arrived since the start, or the end
     */
    public OptionalLong offset(long oldest, long later) {
        return switch (position) {
            case KAFKA_START_EARLIEST -> OptionalLong.of(oldest);
            case KAFKA_START_LATEST -> OptionalLong.of(later);
            case KAFKA_START_OTHER, UNRECOGNIZED -> oldest == later ? OptionalLong.of(oldest) : OptionalLong.empty();
        };
    }
}
