package io.millrace.controller.kafkagroup.state;

import io.millrace.proto.api.v1.KafkaStartPosition;
import io.millrace.proto.storage.v1.KafkaOffsetState;
import java.util.Collection;
import java.util.Optional;

/**
 * When and where a consumer group began to read a topic in which it has committed. This decides where it starts in the partitions
 * that have no offset.
 *
 * @param millis since the epoch
 */
public record TopicStart(long millis, KafkaStartPosition position) {

    /** Returns empty if the group has no offset in the topic. */
    public static Optional<TopicStart> of(KafkaGroup group, long streamUid) {
        Collection<KafkaOffsetState> offsets = group.offsetsIn(streamUid);
        return offsets.stream()
                .filter(offset -> offset.getStartMillis() > 0)
                .findFirst()
                .or(() -> offsets.stream().findFirst())
                .map(offset -> of(group, offset));
    }

    /** Returns the start that an offset has. One of an earlier version counts from the creation of its group. */
    public static TopicStart of(KafkaGroup group, KafkaOffsetState offset) {
        return offset.getStartMillis() > 0
                ? new TopicStart(offset.getStartMillis(), offset.getStartPosition())
                : new TopicStart(group.state().getCreatedMillis(), KafkaStartPosition.KAFKA_START_OTHER);
    }

    public KafkaOffsetState.Builder addTo(KafkaOffsetState.Builder offset) {
        return offset.setStartMillis(millis).setStartPosition(position);
    }

    /**
     * Returns where the group starts in a partition without an offset. Only a group that is known to have begun at the end leaves out
     * older records, because an offset overrides {@code auto.offset.reset}, and without one the client may skip the later ones too.
     *
     * @param oldest the offset of the oldest record
     * @param later the offset of the first record that has arrived since the start, or the end
     */
    public long offset(long oldest, long later) {
        return position == KafkaStartPosition.KAFKA_START_LATEST ? later : oldest;
    }
}
