package io.millrace.node.api;

import io.grpc.stub.StreamObserver;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.queue.Queues;
import io.millrace.node.catalog.NameFences;
import io.millrace.node.catalog.Refusals;
import io.millrace.node.cluster.MetadataFreshness;
import io.millrace.node.peer.Origin;
import io.millrace.node.peer.OriginInterceptor;
import io.millrace.node.peer.Replies;
import io.millrace.node.peer.Routes;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.serving.ServingContext;
import io.millrace.node.write.ImportWriter;
import io.millrace.proto.api.v1.DescribeImportsRequest;
import io.millrace.proto.api.v1.DescribeImportsResponse;
import io.millrace.proto.api.v1.ImportBlocksRequest;
import io.millrace.proto.api.v1.ImportBlocksResponse;
import io.millrace.proto.api.v1.ImportServiceGrpc;
import io.millrace.proto.api.v1.ImportState;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** ImportService. It finds the leaders of shards, and forwards a call once. Thread-safe; handlers do not block. */
public final class ImportApi extends ImportServiceGrpc.ImportServiceImplBase {
    private final ServingContext context;
    private final MetadataFreshness freshness;
    private final FreshAnswers fresh;
    private final ImportWriter writer;
    private final Executor replies;

    /** @param replies takes responses off the apply thread; may throw OVERLOADED */
    public ImportApi(ServingContext context, MetadataFreshness freshness, ImportWriter writer, Executor replies) {
        this.context = context;
        this.freshness = freshness;
        this.writer = writer;
        this.replies = replies;
        fresh = new FreshAnswers(freshness);
    }

    @Override
    public void importBlocks(ImportBlocksRequest request, StreamObserver<ImportBlocksResponse> observer) {
        Origin origin = OriginInterceptor.origin();
        Replies.send(observer, fresh.of(() -> {
            // The image is read first, so that the stream is at least as recent as what the fence is compared with.
            MetadataImage image = context.view().image();
            StreamInfo stream = stream(request.getStreamName(), request.getStreamUid());
            ShardInfo shard = shard(stream, request.getShardNumber());
            NameFences.check(context.view(), image, shard);
            return led(shard.group())
                    .map(replica ->
                            writer.write(replica, stream, shard, request).thenApplyAsync(response -> response, replies))
                    .orElseGet(() -> context.peers().importBlocks(otherLeader(shard.group(), origin), request));
        }));
    }

    @Override
    public void describeImports(DescribeImportsRequest request, StreamObserver<DescribeImportsResponse> observer) {
        Origin origin = OriginInterceptor.origin();
        Supplier<CompletableFuture<DescribeImportsResponse>> answer = fresh.of(() -> describe(request, origin));
        Replies.send(
                observer,
                request.getShardNumbersCount() > 0
                        ? answer
                        : () -> freshness.confirm().thenCompose(confirmed -> {
                            if (!confirmed) {
                                throw new MillraceException(
                                        ErrorCode.UNAVAILABLE,
                                        "No controller has confirmed which shards the stream has; try again.");
                            }
                            return answer.get();
                        }));
    }

    private CompletableFuture<DescribeImportsResponse> describe(DescribeImportsRequest request, Origin origin) {
        StreamInfo stream = request.getDeleted()
                ? DeletedStreams.find(context.view().image(), request.getStreamName(), request.getStreamUid())
                        .orElseThrow(() -> Refusals.streamNotFound(request.getStreamName()))
                : stream(request.getStreamName(), request.getStreamUid());
        Stream<ShardInfo> shards = request.getShardNumbersCount() == 0
                ? stream.allShards().stream()
                : request.getShardNumbersList().stream().distinct().map(number -> shard(stream, number));
        List<CompletableFuture<List<ImportState>>> groups = new ArrayList<>();
        shards.collect(Collectors.groupingBy(ShardInfo::group))
                .forEach((group, ofGroup) -> groups.add(describe(stream, group, ofGroup, origin)));
        return CompletableFuture.allOf(groups.toArray(CompletableFuture[]::new))
                .thenApplyAsync(
                        done -> DescribeImportsResponse.newBuilder()
                                .addAllShards(groups.stream()
                                        .flatMap(group -> group.join().stream())
                                        .sorted(Comparator.comparingInt(ImportState::getShardNumber))
                                        .toList())
                                .build(),
                        replies);
    }

    private CompletableFuture<List<ImportState>> describe(
            StreamInfo stream, GroupId group, List<ShardInfo> shards, Origin origin) {
        Optional<GroupReplica> led = led(group);
        if (led.isPresent()) {
            GroupReplica replica = led.get();
            return replica.log()
                    .leaseBarrier()
                    .thenApply(confirmed ->
                            shards.stream().map(shard -> state(replica, shard)).toList());
        }
        DescribeImportsRequest.Builder request = DescribeImportsRequest.newBuilder()
                .setStreamName(DeletedStreams.publicName(stream))
                .setStreamUid(stream.uid())
                .setDeleted(stream.isDeleted());
        shards.forEach(shard -> request.addShardNumbers(shard.id().number()));
        return context.peers()
                .describeImports(otherLeader(group, origin), request.build())
                .thenApply(DescribeImportsResponse::getShardsList);
    }

    private ImportState state(GroupReplica replica, ShardInfo shard) {
        ShardView view = replica.shard(shard.uid())
                .orElseThrow(() -> new MillraceException(
                        ErrorCode.UNAVAILABLE, shard.id() + " is being opened or deleted; try again."));
        ImportState.Builder state = ImportState.newBuilder();
        replica.transactions().kafkaProducersFrom(shard.uid()).ifPresent(state::setProducersFrom);
        return state.setShardNumber(view.number())

                // A mirror must not repeat a trim that only waits for a backup.
                .setFirstOffset(Math.max(view.offsets().first(), view.deferredTrim()))
                .setStableOffset(view.offsets().stable())
                .setEndOffset(view.offsets().end())
                .setClosed(view.sealed())
                .setAggregateOffsets(context.view().image().cluster().allows(FeatureLevels.AGGREGATE_OFFSETS))
                .setMirror(view.mirror().importsOnly())
                .setSourcePosition(view.mirror().sourcePosition())
                .setLastArrivalMillis(view.lastArrivalMillis())
                .setCleanedBelow(
                        replica.maintenance().space().cleanState(shard.uid()).cleanedBelow())
                .build();
    }

    private StreamInfo stream(String name, long uid) {
        StreamInfo stream = context.catalog().stream(name);
        if ((uid != 0 && uid != stream.uid())
                || Queues.isOwnStream(context.view().image(), name)) {
            throw Refusals.streamNotFound(name);
        }
        return stream;
    }

    private static ShardInfo shard(StreamInfo stream, int number) {
        return Optional.ofNullable(number < 0 ? null : stream.shards().get(number))
                .orElseThrow(() -> Refusals.shardNotFound(stream.name(), Integer.toUnsignedString(number)));
    }

    private Optional<GroupReplica> led(GroupId group) {
        return context.view()
                .replica(group)
                .filter(replica -> replica.log().leadership().ready());
    }

    private String otherLeader(GroupId group, Origin origin) {
        return Routes.toOtherLeader(context.view(), group)
                .filter(leader -> origin == Origin.CLIENT)
                .orElseThrow(() -> Refusals.notLeader(context.view(), group));
    }
}
