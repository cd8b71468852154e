package io.millrace.node.job.erase;

import com.google.protobuf.ByteString;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.removal.Removal;
import io.millrace.node.catalog.Refusals;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.cluster.MetadataFreshness;
import io.millrace.node.job.clean.CleanerSettings;
import io.millrace.node.job.rewrite.ShardRewriter;
import io.millrace.node.job.tier.Tier;
import io.millrace.node.job.tier.TierErasure;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.ReplicaHolds;
import io.millrace.node.serving.ServingContext;
import io.millrace.node.shard.MoveState;
import io.millrace.proto.api.v1.EraseKeysRequest;
import io.millrace.proto.api.v1.EraseKeysResponse;
import io.millrace.proto.internal.v1.ErasureState;
import io.prometheus.client.CollectorRegistry;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The steps of an erasure (ADR 0084). They go through four phases, and each runs on the leader concerned:
 *
 * <ol>
 * <li>The shards are searched in the order of their numbers, which includes those of a reshard in the meantime.
 * <li>The replica groups are purged in the order of theirs.
 * <li>The streams in which a rejoin has saved records are searched, but not changed.
 * <li>The objects that no reader uses are searched.
 * </ol>
 *
 * <p>{@link #run} blocks, and runs on one thread.
 */
public final class ErasureSteps {

    private static final long MAX_STEP_BYTES = 32 << 20;
    private static final Duration POLL_PAUSE = Duration.ofMillis(200);

    private final ClusterView view;
    private final TimeSource time;
    private final MetadataFreshness freshness;
    private final Supplier<CleanerSettings> settings;
    private final ShardEraser eraser;
    private final ReplicaPurger purger;
    private final TierErasure tier;
    private final BucketSweeper sweeper;

    /** @param pause how long the response is delayed, which paces every client */
    record Result(Duration pause, EraseKeysResponse.Builder response) {}

    public ErasureSteps(
            ServingContext context,
            MetadataFreshness freshness,
            ShardRewriter rewriter,
            ReplicaPurger purger,
            Tier tier,
            Supplier<CleanerSettings> settings,
            CollectorRegistry registry) {
        this.freshness = freshness;
        this.settings = settings;
        this.purger = purger;
        this.tier = tier.erasure();
        view = context.view();
        time = context.env().time();
        eraser = new ShardEraser(rewriter, tier.erasure(), registry);
        sweeper = new BucketSweeper(view, freshness, rewriter, tier.unusedObjects());
    }

    /** Returns the group whose leader does the next step. Thread-safe. */
    GroupId group(StreamInfo stream, ErasureState state) {
        if (state.hasSweep()) {
            return new GroupId(state.getSweep().getGroup());
        }
        return state.getGroup() > 0
                ? new GroupId(state.getGroup())
                : shard(searched(stream, state), state).group();
    }

    /**
     * Returns the response for a step whose group was deleted. Only a purge confirms the metadata and waits for former replicas, so one
     * always follows, even if it repeats that of the last group. Thread-safe.
     */
    EraseKeysResponse skipGroup(ErasureState state) {
        NavigableSet<GroupId> groups = new TreeSet<>(view.image().groups().keySet());
        GroupId following = Objects.requireNonNullElse(groups.higher(new GroupId(state.getGroup())), groups.last());
        ErasureState next = state.hasSweep()
                ? inFirstGroup(state.toBuilder())
                : nextPart(state).setGroup(following.value()).build();
        return response(Optional.of(next), "A replica group was deleted.").build();
    }

    Result run(GroupReplica replica, StreamInfo stream, EraseKeysRequest request, ErasureState state) {
        ReplicaHolds holds = replica.holds().withAnnounced(view.image().cluster(), time.clusterTime());
        if (!request.getDryRun()
                && holds.obstacle(state.hasSweep() ? Removal.REPLACE_OBJECT : Removal.REPLACE_BLOCKS, MoveState.NONE)
                        .isPresent()) {
            return waiting(state, "Waiting for a running backup.");
        }
        if (state.hasSweep()) {
            return sweep(replica, stream, request, state);
        }
        return state.getGroup() > 0 ? purge(replica, stream, request, state) : search(replica, stream, request, state);
    }

    private Result search(GroupReplica replica, StreamInfo stream, EraseKeysRequest request, ErasureState state) {
        StreamInfo searched = searched(stream, state);
        boolean saved = searched.uid() != stream.uid();
        ShardInfo shard = shard(searched, state);
        // Until the move has ended, the former group has a copy that no replacement reaches.
        if (view.image().balance().moveOfShard(shard.uid()).isPresent()) {
            return waiting(
                    state, "Waiting for the move of " + shard.id() + ", which 'millrace cluster balance' shows.");
        }
        long startNanos = time.monotonicNanos();
        ShardEraser.Step step = eraser.step(
                replica,
                searched,
                shard,
                saved ? request.toBuilder().setDryRun(true).build() : request,
                shard.id().number() == state.getShardNumber()
                        ? state
                        : state.toBuilder().clearOffset().clearShardEnd().build(),
                maxStepBytes());
        boolean unfinished = step.state().getOffset() < step.state().getShardEnd();
        if (unfinished && step.searchedBytes() == 0) {
            return waiting(
                    step.state(),
                    "Waiting for an open transaction in " + shard.id() + ", which 'millrace transaction list' shows.");
        }
        Optional<ErasureState> next;
        if (saved && step.erasedRecords() + step.keptAggregates() > 0) {
            ErasureState.Builder found = state.toBuilder();
            Remains.add(
                    found,
                    "Stream " + DeletedStreams.publicName(searched)
                            + ", in which a rejoin has saved records of this stream, has a key. Erase the keys there too.");
            next = afterSaved(stream, found.build());
        } else {
            next = unfinished ? Optional.of(step.state()) : afterShard(stream, request, step.state());
        }
        return new Result(
                pause(replica, step.searchedBytes(), startNanos),
                response(next, "Searching " + shard.id() + (saved ? " of stream " + searched.name() : "") + ".")
                        .setErasedRecords(saved ? 0 : step.erasedRecords())
                        .setKeptAggregates(saved ? 0 : step.keptAggregates())
                        .setSearchedBytes(step.searchedBytes()));
    }

    private Result purge(GroupReplica replica, StreamInfo before, EraseKeysRequest request, ErasureState state) {
        // Late metadata could lack a replica of this group, or a later group that has records of the stream.
        if (!freshness.confirm().join()) {
            return waiting(state, "Waiting for the controllers to respond.");
        }
        StreamInfo stream = view.image().stream(before.uid()).orElseThrow(() -> Refusals.streamNotFound(before.name()));
        if (state.getThroughIndex() == 0 && !tier.purge(replica, stream.uid())) {
            return waiting(state, "Deleting the abandoned uploads of group " + state.getGroup() + ".");
        }
        ReplicaPurger.Step step = purger.step(replica, request.getKeysList(), state);
        return step.waitingFor().isEmpty()
                ? new Result(
                        Duration.ZERO, response(afterGroup(stream, state), "Group " + state.getGroup() + " is purged."))
                : waiting(step.state(), step.waitingFor());
    }

    private Result sweep(GroupReplica replica, StreamInfo stream, EraseKeysRequest request, ErasureState state) {
        long startNanos = time.monotonicNanos();
        BucketSweeper.Step step = sweeper.step(replica, stream, request, state, maxStepBytes());
        if (!step.waitingFor().isEmpty()) {
            // Each attempt makes several requests to the store.
            return new Result(POLL_PAUSE.multipliedBy(5), response(Optional.of(step.state()), step.waitingFor()));
        }
        return new Result(
                pause(replica, step.searchedBytes(), startNanos),
                response(
                                step.done() ? end(stream, step.state()) : Optional.of(step.state()),
                                "Searching unused objects in the tier.")
                        .setSearchedBytes(step.searchedBytes()));
    }

    private Optional<ErasureState> afterShard(StreamInfo before, EraseKeysRequest request, ErasureState state) {
        StreamInfo stream = confirmed(view, freshness).stream(before.uid())
                .orElseThrow(() -> Refusals.streamNotFound(before.name()));
        if (searched(stream, state).allShards().stream()
                .anyMatch(other -> other.id().number() > state.getShardNumber())) {
            return Optional.of(state.toBuilder()
                    .setShardNumber(state.getShardNumber() + 1)
                    .clearOffset()
                    .clearShardEnd()
                    .build());
        }
        if (request.getDryRun()) {
            return Optional.empty();
        }
        return state.getSavedStreamUid() == 0 ? afterGroup(stream, state) : afterSaved(stream, state);
    }

    /** The groups of expired shards, of moved ones, and of a stream that a rejoin has replaced are unknown, and may still have their bytes. */
    private Optional<ErasureState> afterGroup(StreamInfo stream, ErasureState state) {
        MetadataImage image = view.image();
        Stream<GroupId> groups = stream.shards().size() < stream.nextShardNumber()
                        || image.balance().placementVersion(stream.uid()) > 0
                        || stream.mirror().getLineage().getPromotions() > 0
                ? image.groups().keySet().stream()
                : stream.allShards().stream().map(ShardInfo::group);
        return groups.map(GroupId::value)
                .filter(number -> number > state.getGroup())
                .min(Comparator.naturalOrder())
                .map(number -> nextPart(state).setGroup(number).build())
                .or(() -> afterSaved(stream, state));
    }

    private Optional<ErasureState> afterSaved(StreamInfo stream, ErasureState state) {
        return SavedStreams.of(view.image(), stream).stream()
                .filter(saved -> saved.uid() > state.getSavedStreamUid())
                .findFirst()
                .map(saved -> nextPart(state).setSavedStreamUid(saved.uid()).build())
                .or(() -> view.image().cluster().tier().enabled()
                        ? Optional.of(inFirstGroup(nextPart(state)))
                        : end(stream, state));
    }

    private static Optional<ErasureState> end(StreamInfo stream, ErasureState state) {
        Remains.requireNone(state, DeletedStreams.publicName(stream));
        return Optional.empty();
    }

    private ErasureState inFirstGroup(ErasureState.Builder state) {
        state.getSweepBuilder()
                .setGroup(Collections.min(view.image().groups().keySet()).value());
        return state.build();
    }

    /** Returns a state with only what lasts for the whole erasure. */
    private static ErasureState.Builder nextPart(ErasureState state) {
        return ErasureState.newBuilder()
                .setId(state.getId())
                .setStreamUid(state.getStreamUid())
                .addAllRemains(state.getRemainsList())
                .setMoreRemains(state.getMoreRemains());
    }

    private StreamInfo searched(StreamInfo stream, ErasureState state) {
        return state.getSavedStreamUid() == 0
                ? stream
                : SavedStreams.of(view.image(), stream).stream()
                        .filter(saved -> saved.uid() == state.getSavedStreamUid())
                        .findFirst()
                        .orElseThrow(() -> new MillraceException(
                                ErrorCode.VALIDATION,
                                "A stream with saved records was deleted during the erasure; start it again."));
    }

    private static ShardInfo shard(StreamInfo stream, ErasureState state) {
        return stream.allShards().stream()
                .filter(shard -> shard.id().number() >= state.getShardNumber())
                .min(Comparator.comparingInt(shard -> shard.id().number()))
                .orElseThrow(() -> new MillraceException(
                        ErrorCode.UNAVAILABLE,
                        "This server does not know the next shard of stream " + stream.name() + " yet; try again."));
    }

    static MetadataImage confirmed(ClusterView view, MetadataFreshness freshness) {
        if (!freshness.confirm().join()) {
            throw new MillraceException(
                    ErrorCode.UNAVAILABLE, "No controller has confirmed which shards the stream has; try again.");
        }
        return view.image();
    }

    private long maxStepBytes() {
        return Math.min(MAX_STEP_BYTES, settings.get().bytesPerSecond());
    }

    private Duration pause(GroupReplica replica, long bytes, long startNanos) {
        return settings.get()
                .pauseAfter(
                        bytes,
                        Duration.ofNanos(time.monotonicNanos() - startNanos),
                        replica.log().status().pendingBytes() > 0);
    }

    private static Result waiting(ErasureState state, String activity) {
        return new Result(POLL_PAUSE, response(Optional.of(state), activity));
    }

    private static EraseKeysResponse.Builder response(Optional<ErasureState> next, String activity) {
        return EraseKeysResponse.newBuilder()
                .setContinuation(next.map(ErasureState::toByteString).orElse(ByteString.EMPTY))
                .setActivity(activity);
    }
}
