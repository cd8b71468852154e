package io.millrace.backup;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.millrace.common.grpc.Channels;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.proto.internal.v1.ControllerServiceGrpc;
import io.millrace.proto.internal.v1.NodeServiceGrpc;
import io.millrace.proto.internal.v1.ProposeRequest;
import io.millrace.proto.internal.v1.ProposeResponse;
import io.millrace.proto.storage.v1.BackupAnnouncement;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.raft.checkpoint.CheckpointCopy;
import io.millrace.raft.checkpoint.CheckpointCopy.Copied;
import io.millrace.raft.checkpoint.CheckpointCopy.Earlier;
import io.millrace.server.config.ControllerAddress;
import io.millrace.server.config.ServerConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** A cluster that is reached through the internal services of its servers. */
public final class GrpcBackupSource implements BackupSource {

    private static final long CALL_TIMEOUT_SECONDS = 15;

    private final List<String> controllers;
    private final LeaderFinder leaders;
    private final GroupRepair repair;

    public GrpcBackupSource(ServerConfig config, Channels channels, Narrator narrator) {
        controllers = config.cluster().controllers().stream()
                .map(ControllerAddress::grpcEndpoint)
                .toList();
        leaders = new LeaderFinder(channels, narrator);
        repair = new GroupRepair(channels, narrator);
    }

    @Override
    public boolean announce(BackupAnnouncement announcement) throws IOException {
        return leaders.call(GroupId.METADATA, controllers, "noted the backup", channel -> {
            try {
                return ControllerServiceGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(CALL_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .announceBackup(announcement)
                        .getListed();
            } catch (StatusRuntimeException e) {
                if (e.getStatus().getCode() == Status.Code.UNIMPLEMENTED) {
                    return false;
                }
                throw GrpcErrors.fromStatus(e);
            }
        });
    }

    @Override
    public ProposeResponse propose(MetadataImage image, GroupId group, GroupCommand command) throws IOException {
        return leaders.call(group, candidates(image, group), "noted the backup", channel -> {
            try {
                return NodeServiceGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(CALL_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .propose(ProposeRequest.newBuilder()
                                .setGroup(group.value())
                                .setCommand(command.toByteString())
                                .build());
            } catch (StatusRuntimeException e) {
                throw GrpcErrors.fromStatus(e);
            }
        });
    }

    @Override
    public Copied copyMetadata(Path directory) throws IOException {
        return leaders.copy(GroupId.METADATA, controllers, directory, Earlier.NONE, bytes -> {});
    }

    @Override
    public Copied copyGroup(
            MetadataImage image, GroupId group, Path directory, Earlier earlier, CheckpointCopy.Progress progress)
            throws IOException {
        return leaders.copy(group, candidates(image, group), directory, earlier, progress);
    }

    @Override
    public void repair(MetadataImage image, GroupId group) {
        repair.run(group, replicas(image, group).map(NodeInfo::endpoint).toList());
    }

    /** The replicas may have been relocated since the image was copied. */
    private static List<String> candidates(MetadataImage image, GroupId group) {
        return Stream.concat(replicas(image, group), image.nodes().values().stream())
                .map(NodeInfo::endpoint)
                .distinct()
                .toList();
    }

    private static Stream<NodeInfo> replicas(MetadataImage image, GroupId group) {
        return image.group(group).orElseThrow().replicas().stream().flatMap(node -> image.node(node).stream());
    }
}
