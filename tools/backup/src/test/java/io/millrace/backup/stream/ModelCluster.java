package io.millrace.backup.stream;

import com.google.protobuf.ByteString;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.limits.Limits;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.common.metadata.ProcessInfo;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Quotas;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.erasure.ErasureLedgerApi;
import io.millrace.controller.log.command.CommandHandlers;
import io.millrace.controller.mirror.MirrorStreamApi;
import io.millrace.controller.placement.Loads;
import io.millrace.controller.process.DataGroupCommand;
import io.millrace.controller.process.PhaseWork;
import io.millrace.controller.process.ProcessSteps;
import io.millrace.controller.topic.command.TopicCommands;
import io.millrace.proto.api.v1.ClusterStatusRequest;
import io.millrace.proto.api.v1.ClusterStatusResponse;
import io.millrace.proto.api.v1.DescribeImportsRequest;
import io.millrace.proto.api.v1.DescribeImportsResponse;
import io.millrace.proto.api.v1.DescribeLayoutRequest;
import io.millrace.proto.api.v1.FollowSourceRequest;
import io.millrace.proto.api.v1.ImportBlocksRequest;
import io.millrace.proto.api.v1.ImportBlocksResponse;
import io.millrace.proto.api.v1.ImportState;
import io.millrace.proto.api.v1.ListDeletedStreamsRequest;
import io.millrace.proto.api.v1.ListDeletedStreamsResponse;
import io.millrace.proto.api.v1.ListErasuresRequest;
import io.millrace.proto.api.v1.ListStreamsRequest;
import io.millrace.proto.api.v1.ListStreamsResponse;
import io.millrace.proto.api.v1.ListTablesRequest;
import io.millrace.proto.api.v1.ListTablesResponse;
import io.millrace.proto.api.v1.PromoteStreamRequest;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.ShardFence;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/** A cluster with the real decisions and processes of the controller, and a model of its shards. It serves the calls of a restore. */
final class ModelCluster {
    static final String ID = "cluster";

    /** The blocks of a shard by their offsets. Each has one record. */
    record Shard(NavigableMap<Long, ByteString> blocks, ImportState.Builder state) {}

    private final LongSupplier clock;
    private final Map<Long, Shard> shards = new HashMap<>();
    private MetadataImage image = MetadataImage.EMPTY;

    ModelCluster(LongSupplier clock) {
        this(clock, FeatureLevels.KNOWN);
    }

    ModelCluster(LongSupplier clock, int featureLevel) {
        this.clock = clock;
        NodeId node = new NodeId("n1");
        decide(MetadataCommands.createCluster(ID, "00".repeat(32), featureLevel));
        decide(MetadataCommands.registerNode(new NodeInfo(node, "zone", "n1:7400", "n1:7401", 1, "test")));
        decide(MetadataCommands.createGroups(List.of(new GroupInfo(new GroupId(1), List.of(node), 0))));
    }

    MetadataImage image() {
        return image;
    }

    Shard shard(ShardInfo shard) {
        return shards.get(shard.uid());
    }

    void decide(MetadataEntry command) {
        Outcome outcome = CommandHandlers.decide(
                image,
                new Stamp(clock.getAsLong(), Quotas.of(Limits.AWS_2026), Optional.of(Loads.UNKNOWN)),
                command.toBuilder()
                        .setFeatureLevel(image.cluster().featureLevel())
                        .build());
        if (outcome instanceof Outcome.Refused refused) {
            throw refused.exception();
        }
        List<MetadataRecord> records = ((Outcome.Accepted) outcome).records();
        if (!records.isEmpty()) {
            image = MetadataDelta.next(image, image.version() + 1, records);
        }
    }

    /** Lets all processes end. */
    void settle() {
        while (!image.processes().isEmpty()) {
            ProcessInfo process = image.processes().values().iterator().next();
            PhaseWork work = ProcessSteps.step(process, image);
            work.calls().forEach(call -> apply(call.command()));
            Map<Integer, Long> ends = work.measured().stream()
                    .collect(Collectors.toMap(
                            it -> it.id().number(), it -> shard(it).state().getEndOffset()));
            decide(ends.isEmpty() ? work.whenDone() : TopicCommands.withParentEnds(work.whenDone(), ends));
        }
    }

    private void apply(DataGroupCommand command) {
        if (command instanceof DataGroupCommand.Open open) {
            open(open.shards(), open.fence());
        } else if (command instanceof DataGroupCommand.Reshard reshard) {
            reshard.seal().forEach(uid -> shards.get(uid).state().setClosed(true));
            open(reshard.open(), reshard.fence());
        } else if (command instanceof DataGroupCommand.Fence fence) {
            fence.shardUids()
                    .forEach(uid ->
                            shards.get(uid).state().setMirror(fence.fence().getMirror()));
        } else if (command instanceof DataGroupCommand.Drop drop) {
            drop.shardUids().forEach(shards::remove);
        }
    }

    private void open(List<ShardInfo> opened, ShardFence fence) {
        for (ShardInfo shard : opened) {
            shards.putIfAbsent(
                    shard.uid(),
                    new Shard(
                            new TreeMap<>(),
                            ImportState.newBuilder()
                                    .setShardNumber(shard.id().number())
                                    .setMirror(fence.getMirror())));
        }
    }

    Object serve(Object request) {
        if (request instanceof DescribeLayoutRequest it) {
            return it.getDeletedUid() == 0
                    ? MirrorStreamApi.layout(image, it.getStreamName())
                    : MirrorStreamApi.deletedLayout(image, it);
        } else if (request instanceof ClusterStatusRequest) {
            return ClusterStatusResponse.newBuilder()
                    .setFeatureLevel(image.cluster().featureLevel())
                    .build();
        } else if (request instanceof FollowSourceRequest it) {
            if (it.hasStreamUid()) {
                var unused = stream(it.getStreamName(), it.getStreamUid());
            }
            decide(MetadataEntry.newBuilder().setFollowSource(it).build());
            return MirrorStreamApi.layout(image, it.getStreamName());
        } else if (request instanceof PromoteStreamRequest it) {
            if (it.hasStreamUid()) {
                var unused = stream(it.getStreamName(), it.getStreamUid());
            }
            decide(MetadataEntry.newBuilder().setPromoteStream(it).build());
            return MirrorStreamApi.layout(image, it.getStreamName());
        } else if (request instanceof DescribeImportsRequest it) {
            StreamInfo stream = it.getDeleted()
                    ? DeletedStreams.find(image, it.getStreamName(), it.getStreamUid())
                            .orElseThrow(() -> new MillraceException(ErrorCode.RESOURCE_NOT_FOUND, "It is not kept."))
                    : stream(it.getStreamName(), it.getStreamUid());
            return DescribeImportsResponse.newBuilder()
                    .addAllShards(stream.allShards().stream()
                            .map(shard -> shard(shard).state().build())
                            .toList())
                    .build();
        } else if (request instanceof ImportBlocksRequest it) {
            return store(it);
        } else if (request instanceof ListStreamsRequest) {
            ListStreamsResponse.Builder response = ListStreamsResponse.newBuilder();
            image.streams().values().stream()
                    .filter(stream -> !stream.isDeleted())
                    .forEach(stream -> response.addStreamsBuilder()
                            .setStreamName(stream.name())
                            .setStreamUid(stream.uid()));
            return response.build();
        } else if (request instanceof ListErasuresRequest it) {
            return ErasureLedgerApi.list(image, it);
        } else if (request instanceof ListTablesRequest) {
            return ListTablesResponse.getDefaultInstance();
        } else if (request instanceof ListDeletedStreamsRequest) {
            ListDeletedStreamsResponse.Builder response = ListDeletedStreamsResponse.newBuilder();
            DeletedStreams.kept(image)
                    .forEach(stream -> response.addStreamsBuilder()
                            .setStreamName(DeletedStreams.publicName(stream))
                            .setStreamUid(stream.uid()));
            return response.build();
        }
        throw new AssertionError("The model does not serve " + request.getClass());
    }

    private ImportBlocksResponse store(ImportBlocksRequest request) {
        Shard shard = shard(
                stream(request.getStreamName(), request.getStreamUid()).shards().get(request.getShardNumber()));
        ImportState.Builder state = shard.state();
        if (!state.getMirror()) {
            throw new MillraceException(ErrorCode.RESOURCE_IN_USE, "The shard is writable.");
        } else if (state.getClosed()) {
            throw new MillraceException(ErrorCode.SHARD_CLOSED, "The shard is closed.");
        } else if (state.getEndOffset() == request.getFromOffset()) {
            request.getBlocksList().forEach(block -> shard.blocks().put(block.getBaseOffset(), block.getBlock()));
            state.setFirstOffset(Math.max(state.getFirstOffset(), request.getFirstOffset()))
                    .setEndOffset(request.getToOffset());
        }
        return ImportBlocksResponse.newBuilder()
                .setEndOffset(state.getEndOffset())
                .build();
    }

    private StreamInfo stream(String name, long uid) {
        return image.stream(name)
                .filter(stream -> stream.uid() == uid)
                .orElseThrow(() -> new MillraceException(ErrorCode.RESOURCE_NOT_FOUND, "There is no " + name + "."));
    }
}
