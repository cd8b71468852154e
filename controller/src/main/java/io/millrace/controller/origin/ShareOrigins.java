package io.millrace.controller.origin;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.kafkagroup.state.KafkaGroups;
import io.millrace.controller.kafkagroup.state.StreamPartition;
import io.millrace.proto.api.v1.CopyKind;
import io.millrace.proto.api.v1.RecordOriginRequest;
import io.millrace.proto.storage.v1.MetadataEntry;

/** Finds the dead-letter topics that got records before streams remembered their origins. Their configs are not in the image. Pure. */
public final class ShareOrigins {

    private ShareOrigins() {}

    /** Adds them to the command that raises the level that far, and returns any other as it is. */
    public static MetadataEntry addTo(MetadataEntry command, KafkaGroups groups, MetadataImage image) {
        if (command.getRaiseLevel() < FeatureLevels.COPY_ORIGINS) {
            return command;
        }
        MetadataEntry.Builder entry = command.toBuilder();
        groups.configs()
                .forEach((name, configs) -> configs.deadLetterTopic()
                        .filter(topic -> configs.copiesRecords())
                        .flatMap(image::stream)
                        .ifPresent(topic -> groups.shareGroup(name).stream()
                                .flatMap(group -> group.offsets().keySet().stream())
                                .map(StreamPartition::streamUid)
                                .distinct()
                                .forEach(source -> entry.addEarlierOrigins(RecordOriginRequest.newBuilder()
                                        .setStreamUid(topic.uid())
                                        .setKind(CopyKind.COPY_KIND_SHARE_DEAD_LETTERS)
                                        .setOriginUid(source)))));
        return entry.build();
    }
}
