package io.millrace.controller.sharegroup.command;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.controller.kafkagroup.state.KafkaGroup;
import io.millrace.controller.kafkagroup.state.KafkaGroupLimits;
import io.millrace.controller.kafkagroup.state.KafkaGroups;
import io.millrace.controller.kafkagroup.state.StreamPartition;
import io.millrace.proto.storage.v1.CoordinationRecord;
import io.millrace.proto.storage.v1.KafkaOffsetState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Decides where share groups start. The metadata has one start for each partition of each topic that a group has used, and the
 * partition keeps the progress from there. A start with a new epoch makes that progress obsolete, so a reset is one entry here,
 * however many partitions it covers and whether or not they are available. Pure.
 */
public final class ShareStarts {
    /** The offset of a start that the partition's leader chooses by {@code share.auto.offset.reset}. */
    private static final long BY_CONFIG = -1;

    private ShareStarts() {}

    /**
     * Returns the records that set some starts, and that add the missing ones of some streams.
     *
     * @param streamUids includes the streams of {@code chosen}
     * @throws GroupException if there is no room for them
     */
    public static List<CoordinationRecord> set(
            CoordinationState state,
            MetadataImage image,
            Stamp stamp,
            String name,
            Stream<Long> streamUids,
            Map<StreamPartition, Long> chosen) {
        KafkaGroup group = state.kafkaGroups().groupOrEmpty(name);
        List<CoordinationRecord> records = new ArrayList<>();
        long growth = 0;
        for (StreamInfo stream : streamUids
                .distinct()
                .sorted()
                .flatMap(uid -> new StreamPartition(uid, 0).topic(image).stream())
                .toList()) {
            // All records of a partition that was added later are newer than the subscription.
            long standard = group.offsetsIn(stream.uid()).isEmpty() ? BY_CONFIG : 0;
            for (int number = 0; number < Partitions.count(stream); number++) {
                StreamPartition partition = new StreamPartition(stream.uid(), number);
                boolean missing = !group.offsets().containsKey(partition);
                if (missing || chosen.containsKey(partition)) {
                    KafkaOffsetState start = KafkaOffsetState.newBuilder()
                            .setStreamUid(stream.uid())
                            .setPartition(number)
                            .setOffset(Math.max(BY_CONFIG, chosen.getOrDefault(partition, standard)))
                            .setCommittedMillis(stamp.nowMillis())
                            .setShareEpoch(state.nextEpoch())
                            .setNextShardNumber(nextShardNumber(image, stream, number))
                            .build();
                    growth += missing ? KafkaGroups.bytes(start) : 0;
                    records.add(CoordinationRecord.newBuilder()
                            .setKafkaGroup(KafkaGroups.recordOf(name).setOffset(start))
                            .build());
                }
            }
        }
        if (growth > 0 && state.kafkaGroups().offsetBytes() + growth > KafkaGroupLimits.MAX_CLUSTER_BYTES) {
            throw GroupError.POLICY_VIOLATION.because("The offsets of all Kafka groups have reached the limit of "
                    + KafkaGroupLimits.MAX_CLUSTER_BYTES + " bytes. Delete unused groups.");
        }
        if (!records.isEmpty()) {
            records.add(CoordinationRecord.newBuilder()
                    .setNextEpoch(state.nextEpoch() + 1)
                    .build());
        }
        return records;
    }

    /** A reshard takes the numbers of its children when it begins, but adds them to their partitions only when it ends. */
    private static int nextShardNumber(MetadataImage image, StreamInfo stream, int partition) {
        return image.cluster().allows(FeatureLevels.SHARE_STARTS_IN_RESHARDS)
                ? Partitions.get(stream, partition)
                        .flatMap(PartitionInfo::lastLink)
                        .map(last -> last.shard().number() + 1)
                        .orElse(0)
                : stream.nextShardNumber();
    }
}
