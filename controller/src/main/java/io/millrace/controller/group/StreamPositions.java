package io.millrace.controller.group;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.group.state.ConsumerGroup;
import io.millrace.controller.group.state.Lease;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.controller.kafkagroup.command.KafkaGroupHandler;
import io.millrace.controller.kafkagroup.state.KafkaGroup;
import io.millrace.proto.api.v1.CommitOffsetsRequest;
import io.millrace.proto.api.v1.ImportCheckpointsRequest;
import java.util.List;
import java.util.stream.Stream;

/**
 * The positions of one stream's consumers, as the requests that give them to a copy of the stream. The caller names the copy. Share
 * groups, deliveries and functions are left out, because their progress is more than a position. Pure.
 */
public record StreamPositions(List<CommitOffsetsRequest> offsets, List<ImportCheckpointsRequest> checkpoints) {

    public static StreamPositions of(CoordinationState state, MetadataImage image, StreamInfo stream) {
        return new StreamPositions(
                state.kafkaGroups().byName().values().stream()
                        .filter(group -> !group.isShare())
                        .map(group -> offsets(group, stream))
                        .filter(request -> request.getOffsetsCount() > 0)
                        .toList(),
                state.groups().values().stream()
                        .filter(group -> !KafkaGroupHandler.belongsToServers(group.name(), image))
                        .map(group -> checkpoints(group, stream))
                        .filter(request -> request.getCheckpointsCount() > 0)
                        .toList());
    }

    public List<String> groups() {
        return Stream.concat(
                        offsets.stream().map(CommitOffsetsRequest::getGroupName),
                        checkpoints.stream().map(ImportCheckpointsRequest::getGroupName))
                .sorted()
                .toList();
    }

    private static CommitOffsetsRequest offsets(KafkaGroup group, StreamInfo stream) {
        CommitOffsetsRequest.Builder request = CommitOffsetsRequest.newBuilder()
                .setGroupName(group.name())
                .setGeneration(-1)
                .setShare(false);
        group.offsetsIn(stream.uid())
                .forEach(offset -> request.addOffsetsBuilder()
                        .setStartMillis(offset.getStartMillis())
                        .setStartPosition(offset.getStartPosition())
                        .setPartition(offset.getPartition())
                        .setOffset(offset.getOffset())
                        .setMetadata(offset.getMetadata())
                        .setLeaderEpoch(-1));
        return request.build();
    }

    private static ImportCheckpointsRequest checkpoints(ConsumerGroup group, StreamInfo stream) {
        ImportCheckpointsRequest.Builder request =
                ImportCheckpointsRequest.newBuilder().setGroupName(group.name());
        request.getStreamBuilder()
                .setStart(GroupMessages.start(group.streams().getOrDefault(stream.name(), LeasePosition.TRIM_HORIZON)));
        for (Lease lease : group.leases().values()) {
            if (lease.streamUid() == stream.uid()
                    && (lease.isFinished() || lease.position() instanceof LeasePosition.Processed)) {
                request.addCheckpointsBuilder()
                        .setShardNumber(lease.shard().number())
                        .setPosition(GroupMessages.position(lease.position()))
                        .setBeforeStart(!lease.wasRead());
            }
        }
        return request.build();
    }
}
