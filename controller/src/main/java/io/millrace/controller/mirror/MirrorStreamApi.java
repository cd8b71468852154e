package io.millrace.controller.mirror;

import com.google.protobuf.ByteString;
import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.metadata.TopicConfigs;
import io.millrace.controller.calls.AdminBackend;
import io.millrace.controller.calls.AdminCalls;
import io.millrace.controller.command.CommandRefusals;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Quotas;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.group.CheckpointImports;
import io.millrace.controller.mirror.command.FollowSourceHandler;
import io.millrace.controller.mirror.command.MirrorSettings;
import io.millrace.controller.origin.MirroredOrigins;
import io.millrace.controller.origin.OriginApi;
import io.millrace.controller.origin.command.OriginCommands;
import io.millrace.proto.api.v1.DescribeLayoutRequest;
import io.millrace.proto.api.v1.FollowSourceRequest;
import io.millrace.proto.api.v1.LayoutShard;
import io.millrace.proto.api.v1.ListMirrorsResponse;
import io.millrace.proto.api.v1.MirrorStreamServiceGrpc;
import io.millrace.proto.api.v1.PromoteStreamRequest;
import io.millrace.proto.api.v1.ReportMirrorRequest;
import io.millrace.proto.api.v1.ReportMirrorResponse;
import io.millrace.proto.api.v1.StreamLayout;
import io.millrace.proto.storage.v1.MetadataEntry;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** MirrorStreamService on a controller. The leader responds, and the others forward calls to it. Handlers do not block. */
public final class MirrorStreamApi implements BindableService {

    private final AdminBackend backend;
    private final AdminCalls calls;
    private final Supplier<Quotas> quotas;
    private final MirrorReports reports;
    private final CheckpointImports checkpoints;
    private final MirroredOrigins origins;

    public MirrorStreamApi(
            AdminBackend backend,
            AdminCalls calls,
            Supplier<Quotas> quotas,
            MirrorReports reports,
            CheckpointImports checkpoints,
            MirroredOrigins origins) {
        this.backend = backend;
        this.calls = calls;
        this.quotas = quotas;
        this.reports = reports;
        this.checkpoints = checkpoints;
        this.origins = origins;
    }

    @Override
    public ServerServiceDefinition bindService() {
        return calls.bind(MirrorStreamServiceGrpc.getServiceDescriptor())
                .read(
                        MirrorStreamServiceGrpc.getDescribeLayoutMethod(),
                        request -> request.getDeletedUid() == 0
                                ? describe(backend.image(), request.getStreamName())
                                : deletedLayout(backend.image(), request))
                .readLater(MirrorStreamServiceGrpc.getFollowSourceMethod(), this::follow)
                .later(MirrorStreamServiceGrpc.getPromoteStreamMethod(), this::promote)
                .later(
                        MirrorStreamServiceGrpc.getDemoteStreamMethod(),
                        request -> propose(
                                request.getStreamName(),
                                MetadataEntry.newBuilder().setDemoteStream(request)))
                .readLater(MirrorStreamServiceGrpc.getImportCheckpointsMethod(), checkpoints::store)
                .read(MirrorStreamServiceGrpc.getReportMirrorMethod(), this::reportMirror)
                .read(MirrorStreamServiceGrpc.getListMirrorsMethod(), request -> list(request.getStreamName()))
                .build();
    }

    private StreamLayout describe(MetadataImage image, String name) {
        return layout(image, name).toBuilder()
                .setOriginsDigest(origins.digest(image, image.stream(name).orElseThrow()))
                .build();
    }

    /** Describes the deleted stream that a request names. */
    public static StreamLayout deletedLayout(MetadataImage image, DescribeLayoutRequest request) {
        StreamInfo stream = DeletedStreams.find(image, request.getStreamName(), request.getDeletedUid())
                .orElseThrow(() ->
                        CommandRefusals.streamNotFound(request.getStreamName()).exception());
        return layout(image, stream).toBuilder()
                .setStreamName(request.getStreamName())
                .clearOriginsDigest()
                .setDeletionPending(DeletedStreams.beingFenced(image).stream().anyMatch(it -> it.uid() == stream.uid()))
                .build();
    }

    private ListMirrorsResponse list(String only) {
        return ListMirrorsResponse.newBuilder()
                .addAllStreams(reports.list(backend.image()).stream()
                        .filter(status -> only.isEmpty() || only.equals(status.getStreamName()))
                        .toList())
                .build();
    }

    /** Copiers call this every few seconds, so only a command that changes something enters the log. */
    private CompletableFuture<StreamLayout> follow(FollowSourceRequest request) {
        MetadataImage image = backend.image();
        if (request.hasStreamUid()) {
            requireUid(image, request.getStreamName(), request.getStreamUid());
        }
        FollowSourceRequest.Builder checked = request.toBuilder().clearStreamUid();
        if (request.hasSettings()) {
            checked.getSettingsBuilder()
                    .clearConfigs()
                    .putAllConfigs(TopicConfigs.checked(
                            image.cluster(), request.getSettings().getConfigsMap()));
            if (!image.cluster().allows(FeatureLevels.KEY_PLACEMENT)) {
                checked.getSettingsBuilder().clearPlacement();
            }
        }
        OriginApi.check(request.getStreamName(), request.getOrigins());
        if (!image.cluster().allows(FeatureLevels.COPY_ORIGINS)) {
            checked.clearOrigins();
        }
        MetadataEntry.Builder entry = MetadataEntry.newBuilder().setFollowSource(checked);
        Outcome trial = OriginCommands.follow(
                image,
                entry.build(),
                FollowSourceHandler.handle(image, new Stamp(0, quotas.get(), Optional.empty()), checked.build()));
        if (trial instanceof Outcome.Refused refused) {
            throw refused.exception();
        }
        if (trial.equals(Outcome.UNCHANGED)) {
            return CompletableFuture.completedFuture(layout(image, request.getStreamName()));
        }
        return propose(
                request.getStreamName(),
                entry.setNewStreamKeyId(request.getSettings().getEncryptionKeyId()));
    }

    private CompletableFuture<StreamLayout> promote(PromoteStreamRequest request) {
        if (request.hasStreamUid()) {
            requireUid(backend.image(), request.getStreamName(), request.getStreamUid());
        }
        return propose(
                request.getStreamName(),
                MetadataEntry.newBuilder().setPromoteStream(request.toBuilder().clearStreamUid()));
    }

    /** Rejects a late request for a deleted copy. Only the leader checks this, so the UID does not enter the log. */
    private static void requireUid(MetadataImage image, String name, long uid) {
        if (image.stream(name).filter(stream -> stream.uid() == uid).isEmpty()) {
            throw CommandRefusals.streamNotFound(name).exception();
        }
    }

    private ReportMirrorResponse reportMirror(ReportMirrorRequest request) {
        reports.add(backend.image(), request);
        return ReportMirrorResponse.getDefaultInstance();
    }

    private CompletableFuture<StreamLayout> propose(String stream, MetadataEntry.Builder command) {
        return backend.propose(command.build()).thenApply(done -> layout(backend.image(), stream));
    }

    /**
     * Describes a stream.
     *
     * @throws MillraceException RESOURCE_NOT_FOUND if it does not exist
     */
    public static StreamLayout layout(MetadataImage image, String name) {
        return layout(
                image,
                image.stream(name)
                        .orElseThrow(() -> CommandRefusals.streamNotFound(name).exception()));
    }

    /** Describes a stream of an image, which may be a deleted one. Only DescribeLayout fills in the digest of its origins. */
    public static StreamLayout layout(MetadataImage image, StreamInfo stream) {
        StreamLayout.Builder layout = StreamLayout.newBuilder()
                .setStreamName(stream.name())
                .setStreamUid(stream.uid())
                .setReady(stream.status() == StreamStatus.ACTIVE && !Partitions.needNumbers(stream))
                .setOwner(stream.mirror().getOwner())
                .setSuccessor(stream.mirror().getSuccessor())
                .setLineage(MirrorStreams.lineage(image.cluster(), stream))
                .setSettings(MirrorSettings.of(stream))
                .setNextShardNumber(stream.nextShardNumber())
                .setNextUid(image.cluster().nextUid())
                .addAllPurgedRestores(stream.mirror().getPurgedRestoresList())
                .setOriginsDigest("")
                .setMirroredOriginsDigest(stream.options().origins().getDigest())
                .setClusterId(image.cluster().clusterId());
        Map<ShardId, LayoutShard.Builder> shards = new LinkedHashMap<>();
        stream.allShards().forEach(shard -> shards.put(shard.id(), shard(shard)));
        Set<ShardId> linked = new HashSet<>();
        for (int number = 0; number < Partitions.count(stream); number++) {
            // The stored links include those that precede a forgotten shard.
            PartitionInfo stored = stream.storedPartitions().get(number);
            PartitionInfo partition =
                    stored == null ? Partitions.get(stream, number).orElseThrow() : stored;
            partition.endOffset().ifPresent(end -> layout.putIdlePartitions(partition.number(), end));
            for (PartitionInfo.Link link : partition.links()) {
                LayoutShard.Builder shard = shards.get(link.shard());
                if (shard != null) {
                    shard.setPartition(number).setBaseOffset(link.baseOffset());
                    linked.add(link.shard());
                }
            }
        }
        // A closed shard without a link has expired, and is about to be forgotten.
        shards.forEach((id, shard) -> {
            if (linked.isEmpty() || linked.contains(id)) {
                layout.addShards(shard);
            }
        });
        return layout.build();
    }

    private static LayoutShard.Builder shard(ShardInfo shard) {
        LayoutShard.Builder layout = LayoutShard.newBuilder();
        shard.barrier().ifPresent(layout::setBarrier);
        return layout.setNumber(shard.id().number())
                .setShardUid(shard.uid())
                .setStartingHashKey(ByteString.copyFrom(shard.range().start().toBytes()))
                .setEndingHashKey(ByteString.copyFrom(shard.range().end().toBytes()))
                .addAllParents(shard.parents().stream().map(ShardId::number).toList())
                .setEpochSeconds(shard.epochSeconds())
                .setCreatedMillis(shard.createdMillis())
                .setClosed(!shard.isOpen());
    }
}
