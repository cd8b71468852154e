package io.millrace.node.job.erase;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.stub.StreamObserver;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.queue.Queues;
import io.millrace.node.catalog.Refusals;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.cluster.MetadataFreshness;
import io.millrace.node.job.clean.CleanerSettings;
import io.millrace.node.job.rewrite.ShardRewriter;
import io.millrace.node.job.tier.TierErasure;
import io.millrace.node.peer.Origin;
import io.millrace.node.peer.OriginInterceptor;
import io.millrace.node.peer.Replies;
import io.millrace.node.peer.Routes;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.serving.ServingContext;
import io.millrace.proto.api.v1.EraseKeysRequest;
import io.millrace.proto.api.v1.EraseKeysResponse;
import io.millrace.proto.api.v1.ErasureServiceGrpc;
import io.millrace.proto.internal.v1.ErasureState;
import io.prometheus.client.CollectorRegistry;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * ErasureService (ADR 0084). An erasure searches the shards in the order of their numbers, which includes those of a reshard
 * in the meantime, and then purges the replica groups in the order of theirs. Each step runs on the leader concerned.
 * Thread-safe; handlers do not block.
 */
public final class ErasureApi extends ErasureServiceGrpc.ErasureServiceImplBase {

    private static final long MAX_STEP_BYTES = 32 << 20;
    private static final Duration POLL_PAUSE = Duration.ofMillis(200);

    private final ServingContext context;
    private final MetadataFreshness freshness;
    private final Supplier<CleanerSettings> settings;
    private final Executor thread;
    private final ShardEraser eraser;
    private final GroupPurger purger;
    private final TierErasure tier;

    /** @param thread the cleaner's thread, so that only one of the two rewrites a shard at a time; may throw OVERLOADED */
    public ErasureApi(
            ServingContext context,
            MetadataFreshness freshness,
            ShardRewriter rewriter,
            PurgeApi purges,
            TierErasure tier,
            Supplier<CleanerSettings> settings,
            Executor thread,
            CollectorRegistry registry) {
        this.context = context;
        this.freshness = freshness;
        this.settings = settings;
        this.thread = thread;
        this.tier = tier;
        eraser = new ShardEraser(rewriter, tier, registry);
        purger = new GroupPurger(context.view(), context.peers(), purges);
    }

    @Override
    public void eraseKeys(EraseKeysRequest request, StreamObserver<EraseKeysResponse> observer) {
        Replies.send(observer, () -> route(request, OriginInterceptor.origin()));
    }

    private CompletableFuture<EraseKeysResponse> route(EraseKeysRequest request, Origin origin) {
        ClusterView view = context.view();
        view.image().cluster().require(FeatureLevels.COMPACTION, "erasures");
        var unused = new ErasedKeys(request.getKeysList());
        StreamInfo stream = context.catalog().stream(request.getStreamName());
        if (Queues.isOwnStream(view.image(), stream.name())) {
            throw Refusals.streamNotFound(stream.name());
        }
        ErasureState state = state(request, stream);
        GroupId group = state.getGroup() > 0
                ? new GroupId(state.getGroup())
                : shard(stream, state).group();
        if (view.image().group(group).isEmpty() && group.value() < view.image().nextGroupNumber()) {
            return after(
                    Duration.ZERO,
                    response(afterGroup(stream, group.value()), "Group " + group.value() + " was deleted."));
        }
        Optional<GroupReplica> led =
                view.replica(group).filter(replica -> replica.log().leadership().ready());
        if (led.isEmpty()) {
            return Routes.toOtherLeader(view, group)
                    .filter(leader -> origin == Origin.CLIENT)
                    .map(leader -> context.peers().erase(leader, request))
                    .orElseThrow(() -> Refusals.notLeader(view, group));
        }
        long nowMillis = context.env().time().clusterTime().expiryMillis();
        if (!request.getDryRun() && view.image().cluster().backups().isRunning(nowMillis)) {
            return after(POLL_PAUSE, response(Optional.of(state), "Waiting for a running backup."));
        }
        return CompletableFuture.completedFuture(led.get())
                .thenComposeAsync(
                        replica -> state.getGroup() > 0
                                ? purge(replica, stream, request, state)
                                : search(replica, stream, request, state),
                        thread);
    }

    private CompletableFuture<EraseKeysResponse> search(
            GroupReplica replica, StreamInfo stream, EraseKeysRequest request, ErasureState state) {
        ShardInfo shard = shard(stream, state);
        // Until the move has ended, the former group has a copy that no replacement reaches.
        if (context.view().image().balance().moveOfShard(shard.uid()).isPresent()) {
            return after(
                    POLL_PAUSE,
                    response(
                            Optional.of(state),
                            "Waiting for the move of " + shard.id() + ", which 'millrace cluster balance' shows."));
        }
        boolean continues = shard.id().number() == state.getShardNumber();
        CleanerSettings limits = settings.get();
        long startNanos = context.env().time().monotonicNanos();
        ShardEraser.Step step = eraser.step(
                replica,
                stream,
                shard,
                request,
                continues ? state : start(stream).build(),
                Math.min(MAX_STEP_BYTES, limits.bytesPerSecond()));
        Optional<ErasureState> next = step.state().getOffset() < step.state().getShardEnd()
                ? Optional.of(step.state())
                : afterShard(request, shard);
        Duration took = Duration.ofNanos(context.env().time().monotonicNanos() - startNanos);
        return after(
                limits.pauseAfter(
                        step.searchedBytes(), took, replica.log().status().pendingBytes() > 0),
                response(next, "Searching " + shard.id() + ".")
                        .setErasedRecords(step.erasedRecords())
                        .setKeptAggregates(step.keptAggregates())
                        .setSearchedBytes(step.searchedBytes()));
    }

    private Optional<ErasureState> afterShard(EraseKeysRequest request, ShardInfo shard) {
        StreamInfo stream = confirmed(request);
        if (stream.allShards().stream()
                .anyMatch(other -> other.id().number() > shard.id().number())) {
            return Optional.of(
                    start(stream).setShardNumber(shard.id().number() + 1).build());
        }
        return request.getDryRun() ? Optional.empty() : afterGroup(stream, 0);
    }

    private CompletableFuture<EraseKeysResponse> purge(
            GroupReplica replica, StreamInfo stream, EraseKeysRequest request, ErasureState state) {
        boolean begins = state.equals(start(stream).setGroup(state.getGroup()).build());
        if (begins && !tier.purge(replica, stream.uid())) {
            return after(
                    Duration.ZERO,
                    response(Optional.of(state), "Deleting old objects of group " + state.getGroup() + "."));
        }
        GroupPurger.Step step = purger.step(replica, request.getKeysList(), state);
        return step.waitingFor().isEmpty()
                ? after(
                        Duration.ZERO,
                        response(afterGroup(stream, state.getGroup()), "Group " + state.getGroup() + " is purged."))
                : after(POLL_PAUSE, response(Optional.of(step.state()), step.waitingFor()));
    }

    /** The groups of expired shards and the former groups of moved ones are unknown, and may still have their bytes. */
    private Optional<ErasureState> afterGroup(StreamInfo stream, int group) {
        Stream<GroupId> groups = stream.shards().size() < stream.nextShardNumber()
                        || context.view().image().balance().placementVersion(stream.uid()) > 0
                ? context.view().image().groups().values().stream().map(GroupInfo::id)
                : stream.allShards().stream().map(ShardInfo::group);
        return groups.map(GroupId::value)
                .filter(number -> number > group)
                .min(Comparator.naturalOrder())
                .map(number -> start(stream).setGroup(number).build());
    }

    private StreamInfo confirmed(EraseKeysRequest request) {
        if (!freshness.confirm().join()) {
            throw new MillraceException(
                    ErrorCode.UNAVAILABLE, "No controller has confirmed which shards the stream has; try again.");
        }
        return context.catalog().stream(request.getStreamName());
    }

    private static ErasureState.Builder start(StreamInfo stream) {
        return ErasureState.newBuilder().setStreamUid(stream.uid());
    }

    private static ErasureState state(EraseKeysRequest request, StreamInfo stream) {
        if (request.getContinuation().isEmpty()) {
            return start(stream).build();
        }
        try {
            ErasureState state = ErasureState.parseFrom(request.getContinuation());
            if (state.getStreamUid() == stream.uid()
                    && state.getGroup() >= 0
                    && (state.getGroup() == 0 || !request.getDryRun())) {
                return state;
            }
        } catch (InvalidProtocolBufferException e) {
            throw new MillraceException(
                    ErrorCode.VALIDATION, "The continuation is not valid; start the erasure again.", e);
        }
        throw new MillraceException(
                ErrorCode.VALIDATION,
                "The continuation belongs to another erasure, or stream " + stream.name()
                        + " was created again; start the erasure again.");
    }

    private static ShardInfo shard(StreamInfo stream, ErasureState state) {
        return stream.allShards().stream()
                .filter(shard -> shard.id().number() >= state.getShardNumber())
                .min(Comparator.comparingInt(shard -> shard.id().number()))
                .orElseThrow(() -> new MillraceException(
                        ErrorCode.UNAVAILABLE,
                        "This server does not know the next shard of stream " + stream.name() + " yet; try again."));
    }

    private static EraseKeysResponse.Builder response(Optional<ErasureState> next, String activity) {
        return EraseKeysResponse.newBuilder()
                .setContinuation(next.map(ErasureState::toByteString).orElse(ByteString.EMPTY))
                .setActivity(activity);
    }

    /** The response is delayed, which paces every client. */
    private CompletableFuture<EraseKeysResponse> after(Duration pause, EraseKeysResponse.Builder response) {
        CompletableFuture<EraseKeysResponse> later = new CompletableFuture<>();
        context.env().timers().after(pause, () -> later.complete(response.build()));
        return later;
    }
}
