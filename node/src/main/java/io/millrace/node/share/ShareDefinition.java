package io.millrace.node.share;

import io.millrace.common.metadata.GroupConfigs;
import io.millrace.node.partition.LedPartition;
import io.millrace.proto.internal.v1.GetShareGroupResponse;
import io.millrace.proto.storage.v1.KafkaOffsetState;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * A share group as the controllers knew it at some time.
 *
 * @param requestedNanos the time at which they were asked
 */
record ShareDefinition(String name, GroupConfigs configs, Map<Key, KafkaOffsetState> starts, long requestedNanos) {
    /** A partition of one incarnation of a stream. */
    record Key(long streamUid, int partition) {
        static Key of(LedPartition partition) {
            return new Key(partition.stream().uid(), partition.info().number());
        }
    }

    static ShareDefinition of(String name, GetShareGroupResponse response, long requestedNanos) {
        return new ShareDefinition(
                name,
                new GroupConfigs(response.getConfigsMap(), response.getAuthorsMap()),
                response.getStartsList().stream()
                        .collect(Collectors.toMap(
                                start -> new Key(start.getStreamUid(), start.getPartition()), start -> start)),
                requestedNanos);
    }

    GroupConfigs configs(LedPartition partition) {
        return configs.inTopic(partition.stream().name());
    }

    Optional<KafkaOffsetState> start(Key partition) {
        return Optional.ofNullable(starts.get(partition));
    }

    /** Returns whether progress from an epoch is obsolete, because the start of its partition was deleted or set again. */
    boolean isObsolete(Key partition, long epoch) {
        return start(partition).filter(start -> start.getShareEpoch() <= epoch).isEmpty();
    }
}
