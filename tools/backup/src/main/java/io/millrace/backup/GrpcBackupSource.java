package io.millrace.backup;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.millrace.cli.terminal.Pause;
import io.millrace.common.env.DaemonThreads;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.Channels;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.node.cluster.ImageDownload;
import io.millrace.proto.api.v1.ErasureFollower;
import io.millrace.proto.api.v1.ErasureLedgerServiceGrpc;
import io.millrace.proto.api.v1.ErasureLedgerServiceGrpc.ErasureLedgerServiceBlockingStub;
import io.millrace.proto.api.v1.ListErasuresRequest;
import io.millrace.proto.api.v1.ListErasuresResponse;
import io.millrace.proto.internal.v1.ControllerServiceGrpc;
import io.millrace.proto.internal.v1.MetadataVersionRequest;
import io.millrace.proto.internal.v1.NodeServiceGrpc;
import io.millrace.proto.internal.v1.ProposeRequest;
import io.millrace.proto.internal.v1.ProposeResponse;
import io.millrace.proto.storage.v1.BackupAnnouncement;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.raft.checkpoint.CheckpointCopy;
import io.millrace.raft.checkpoint.CheckpointCopy.Copied;
import io.millrace.raft.checkpoint.CheckpointCopy.Earlier;
import io.millrace.raft.checkpoint.RemoteCheckpoint;
import io.millrace.server.config.ControllerAddress;
import io.millrace.server.config.ServerConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;

/** A cluster that is reached through the internal services of its servers. */
public final class GrpcBackupSource implements BackupSource, LedgerCalls {

    private static final long CALL_TIMEOUT_SECONDS = 15;
    private static final Duration CATCH_UP = Duration.ofSeconds(15);
    private static final Duration PAUSE = Duration.ofMillis(300);

    private final List<String> controllers;
    private final LeaderFinder leaders;
    private final GroupRepair repair;
    private final Channels channels;
    private final Narrator narrator;

    /** The metadata that was fetched when a group had no leader. */
    private volatile MetadataImage refreshed = MetadataImage.EMPTY;

    public GrpcBackupSource(ServerConfig config, Channels channels, Narrator narrator) {
        this.channels = channels;
        this.narrator = narrator;
        controllers = config.cluster().controllers().stream()
                .map(ControllerAddress::grpcEndpoint)
                .toList();
        leaders = new LeaderFinder(channels, narrator);
        repair = new GroupRepair(channels, narrator);
    }

    @Override
    public MetadataImage recentImage() throws IOException {
        return leaders.call(GroupId.METADATA, controllers, "provided the metadata", (endpoint, channel) -> {
            try {
                // A controller may send its whole history, whose first image has the level of the cluster's founding.
                long version = ControllerServiceGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(CALL_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .metadataVersion(MetadataVersionRequest.getDefaultInstance())
                        .getVersion();
                return ImageDownload.from(channel, version, CALL_TIMEOUT_SECONDS);
            } catch (StatusRuntimeException e) {
                throw GrpcErrors.fromStatus(e);
            }
        });
    }

    @Override
    public boolean announce(BackupAnnouncement announcement) throws IOException {
        return leaders.call(GroupId.METADATA, controllers, "noted the backup", (endpoint, channel) -> {
            try {
                return ControllerServiceGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(CALL_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .announceBackup(announcement)
                        .getListed();
            } catch (StatusRuntimeException e) {
                if (e.getStatus().getCode() == Status.Code.UNIMPLEMENTED) {
                    throw BackupJob.tooOld("servers that do not know holds for backups");
                }
                throw GrpcErrors.fromStatus(e);
            }
        });
    }

    @Override
    public Optional<LedgerCalls> ledger() {
        return Optional.of(this);
    }

    @Override
    public ListErasuresResponse list(ListErasuresRequest request) throws IOException {
        return callLedger(stub -> stub.listErasures(request));
    }

    @Override
    public void follow(ErasureFollower follower) throws IOException {
        var unused = callLedger(stub -> stub.followErasures(follower));
    }

    private <T> T callLedger(Function<ErasureLedgerServiceBlockingStub, T> call) throws IOException {
        return leaders.call(GroupId.METADATA, controllers, "provided the ledger of erasures", (endpoint, channel) -> {
            try {
                return call.apply(ErasureLedgerServiceGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(CALL_TIMEOUT_SECONDS, TimeUnit.SECONDS));
            } catch (StatusRuntimeException e) {
                throw GrpcErrors.fromStatus(e);
            }
        });
    }

    @Override
    public ProposeResponse propose(MetadataImage image, GroupId group, GroupCommand command) throws IOException {
        return callLeader(image, group, "noted the backup", (endpoint, channel) -> {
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
        return leaders.call(GroupId.METADATA, controllers, "provided a checkpoint", (endpoint, channel) -> {
            try (RemoteCheckpoint checkpoint = RemoteCheckpoint.ofLeader(channel, GroupId.METADATA)) {
                return new CheckpointCopy(checkpoint, directory, Earlier.NONE, bytes -> {}).run(checkpoint.files());
            }
        });
    }

    @Override
    public <T> T copyGroup(MetadataImage image, GroupId group, Optional<Replica> preferred, Copier<T> copier)
            throws IOException {
        Optional<NodeInfo> member = preferred.flatMap(replica -> replicas(newest(image, group), group)
                .filter(node -> node.id().equals(replica.node()))
                .findFirst());
        if (member.isPresent()) {
            NodeInfo node = member.get();
            try {
                return copy(
                        node.id().value(),
                        awaitCheckpoint(node, group, preferred.orElseThrow().minIndex()),
                        copier);
            } catch (MillraceException e) {
                narrator.say(group + ": copying from the leader, because node " + node.id()
                        + ", the source of the last backup, failed at "
                        + LeaderFinder.passing(group, node.endpoint(), e));
            }
        }
        return callLeader(
                image,
                group,
                "provided a checkpoint",
                (endpoint, channel) -> copy(
                        nodeAt(newest(image, group), endpoint), RemoteCheckpoint.ofLeader(channel, group), copier));
    }

    private static String nodeAt(MetadataImage image, String endpoint) {
        return image.nodes().values().stream()
                .filter(node -> node.endpoint().equals(endpoint))
                .map(node -> node.id().value())
                .findFirst()
                .orElse("");
    }

    /** Waiting for a follower is much cheaper than copying all files of another replica. */
    private RemoteCheckpoint awaitCheckpoint(NodeInfo node, GroupId group, long index) {
        TimeSource time = narrator.environment().time();
        long deadline = time.monotonicNanos() + CATCH_UP.toNanos();
        while (true) {
            try {
                return RemoteCheckpoint.reaching(channels.to(node.endpoint()), group, index);
            } catch (MillraceException e) {
                if (e.code() != ErrorCode.UNAVAILABLE || time.monotonicNanos() - deadline > 0) {
                    throw e;
                }
                Pause.of(PAUSE, narrator.environment());
            }
        }
    }

    /** The copier may not read for a long time, while it verifies, uploads or reuses files. */
    private static <T> T copy(String node, RemoteCheckpoint checkpoint, Copier<T> copier) throws IOException {
        ScheduledExecutorService renewals =
                Executors.newSingleThreadScheduledExecutor(DaemonThreads.numbered("millrace-backup-checkpoint-"));
        try (checkpoint) {
            var unused = renewals.scheduleWithFixedDelay(checkpoint::keepOpen, 1, 1, TimeUnit.MINUTES);
            return copier.copy(node, checkpoint);
        } finally {
            renewals.shutdownNow();
        }
    }

    @Override
    public void repair(MetadataImage image, GroupId group) {
        repair.run(
                group,
                replicas(newest(image, group), group).map(NodeInfo::endpoint).toList());
    }

    /** A group may have moved wholly to nodes that have joined since the image was copied. */
    private <T> T callLeader(MetadataImage image, GroupId group, String result, LeaderFinder.Call<T> call)
            throws IOException {
        LeaderFinder.Lookup lookup = () -> {
            refreshed = recentImage();
            return candidates(newest(image, group), group);
        };
        return leaders.call(group, candidates(newest(image, group), group), lookup, result, call);
    }

    private MetadataImage newest(MetadataImage image, GroupId group) {
        MetadataImage other = refreshed;
        return other.version() > image.version() && other.group(group).isPresent() ? other : image;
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
