package io.millrace.node.job.erase;

import com.google.protobuf.ByteString;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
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
import io.millrace.node.shard.OffsetRange;
import io.millrace.proto.api.v1.EraseKeysRequest;
import io.millrace.proto.api.v1.EraseKeysResponse;
import io.millrace.proto.internal.v1.EraseOutputsRequest;
import io.millrace.proto.internal.v1.EraseOutputsResponse;
import io.millrace.proto.internal.v1.ErasureState;
import io.prometheus.client.CollectorRegistry;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The steps of an erasure (ADR 0084), each of which runs on the leader concerned. Each {@link Target} goes through these phases:
 *
 * <ol>
 * <li>The shards are searched in the order of their numbers, which includes those of a reshard in the meantime. Then the ledger gets its entries.
 * <li>The replica groups are purged in the order of theirs.
 * <li>The objects that no reader uses are searched.
 * <li>The outputs of deliveries and functions are searched.
 * </ol>
 *
 * <p>{@link LedgerSteps} ends the erasure. {@link #run} blocks, and runs on one thread.
 */
public final class ErasureSteps {
    static final Duration POLL_PAUSE = Duration.ofMillis(200);

    private static final long MAX_STEP_BYTES = 32 << 20;

    private final ClusterView view;
    private final TimeSource time;
    private final MetadataFreshness freshness;
    private final Supplier<CleanerSettings> settings;
    private final ShardEraser eraser;
    private final ReplicaPurger purger;
    private final TierErasure tier;
    private final BucketSweeper sweeper;
    private final ErasureParts parts;
    private final LedgerSteps ledger;

    /** @param pause how long the response is delayed, which paces every client */
    record Result(Duration pause, EraseKeysResponse.Builder response) {}

    public ErasureSteps(
            ServingContext context,
            MetadataFreshness freshness,
            ShardRewriter rewriter,
            ReplicaPurger purger,
            Tier tier,
            ErasureParts parts,
            Supplier<CleanerSettings> settings,
            CollectorRegistry registry) {
        this.freshness = freshness;
        this.settings = settings;
        this.purger = purger;
        this.tier = tier.erasure();
        this.parts = parts;
        view = context.view();
        time = context.env().time();
        eraser = new ShardEraser(rewriter, tier.erasure(), registry);
        sweeper = new BucketSweeper(view, freshness, rewriter, tier.unusedObjects());
        ledger = new LedgerSteps(view, freshness, parts.ledger(), time);
    }

    /** Returns the group whose leader does the next step. Thread-safe. */
    GroupId group(StreamInfo stream, ErasureState state) {
        if (state.hasOutputs() || state.getFollowersMillis() != 0) {
            return view.image().groups().firstKey();
        }
        if (state.hasSweep()) {
            return new GroupId(state.getSweep().getGroup());
        }
        return state.getGroup() > 0
                ? new GroupId(state.getGroup())
                : shard(stream, state).group();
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

    Result run(GroupReplica replica, EraseKeysRequest request, ErasureState state) {
        if (state.getFollowersMillis() != 0) {
            return ledger.awaitFollowers(request.getStreamName(), state);
        }
        MetadataImage image = view.image();
        Target target = ErasureRequests.target(image, request, state);
        if (state.hasOutputs()) {
            return outputs(request, state);
        }
        ReplicaHolds holds = replica.holds().withAnnounced(image.cluster(), time.clusterTime());
        if (!request.getDryRun()
                && holds.obstacle(state.hasSweep() ? Removal.REPLACE_OBJECT : Removal.REPLACE_BLOCKS, MoveState.NONE)
                        .isPresent()) {
            return waiting(state, "Waiting for a running backup.");
        }
        if (state.getGroup() > 0) {
            return purge(replica, target, request, state);
        }
        // Late metadata could lack entries that the erasure is about to count as applied.
        Search search =
                Search.of(state.getLedgerStreamUid() == 0 ? image : confirmed(view, freshness), target, request, state);
        return state.hasSweep() ? sweep(replica, search, state) : search(replica, search, request, state);
    }

    private Result search(GroupReplica replica, Search search, EraseKeysRequest request, ErasureState before) {
        Target target = search.target();
        ShardInfo shard = shard(target.stream(), before);
        int number = shard.id().number();
        // Until the move has ended, the former group has a copy that no replacement reaches.
        if (view.image().balance().moveOfShard(shard.uid()).isPresent()) {
            return waiting(
                    before, "Waiting for the move of " + shard.id() + ", which 'millrace cluster balance' shows.");
        }
        if (before.getShardNumber() == 0 && !before.hasShardEnd() && !request.getDryRun()) {
            ledger.begin(search);
        }
        ErasureState.Builder state = before.toBuilder().setShardNumber(number);
        if (number != before.getShardNumber()) {
            state.clearOffset().clearShardEnd();
        }
        long wanted = search.end(number);
        if (!state.hasShardEnd()) {
            state.setShardEnd(Math.min(wanted, ShardEraser.end(replica, shard))).removeEnds(number);
            if (shard.isOpen()) {
                state.putEnds(number, state.getShardEnd());
            }
        }
        long startNanos = time.monotonicNanos();
        ShardEraser.Step step = eraser.step(
                replica,
                target.stream(),
                shard,
                search.records(parts.envelopes()),
                request.getDryRun(),
                new OffsetRange(Math.min(state.getOffset(), state.getShardEnd()), state.getShardEnd()),
                maxStepBytes());
        state.setOffset(step.offset()).setFound(state.getFound() || step.erasedRecords() + step.keptAggregates() > 0);
        boolean unfinished = step.offset() < state.getShardEnd();
        if (!unfinished && !state.getFound()) {
            state.setFound(search.hasMissed(view.image(), number, ShardEraser.first(replica, shard)));
        }
        if (unfinished && step.searchedBytes() == 0) {
            return waiting(
                    state.build(),
                    "Waiting for an open transaction in " + shard.id() + ", which 'millrace transaction list' shows.");
        }
        boolean isLedgers = target.stream().uid() == state.getLedgerStreamUid();
        // A copier may have read records before its source erased them, and import them later.
        if (!unfinished && isLedgers && state.getEndsOrDefault(number, wanted) < wanted) {
            return new Result(
                    POLL_PAUSE.multipliedBy(5),
                    response(Optional.of(state.clearShardEnd().build()), "Waiting for the mirror to catch up."));
        }
        if (!target.isRoot() && step.keptAggregates() > 0) {
            Remains.add(
                    state,
                    "Stream " + target.name() + " has copies that mix a key with others, or whose keys cannot be told."
                            + " Erasing with aggregates removes those whole.");
        }
        Result result = unfinished
                ? new Result(Duration.ZERO, response(Optional.of(state.build()), searching(target, shard)))
                : afterShard(search, request, shard, state.build());
        return new Result(
                result.pause().plus(pause(replica, step.searchedBytes(), startNanos)),
                result.response()
                        .setErasedRecords(target.isRoot() ? step.erasedRecords() : 0)
                        .setErasedCopies(target.isRoot() ? 0 : step.erasedRecords())
                        .setKeptAggregates(target.isRoot() ? step.keptAggregates() : 0)
                        .setSearchedBytes(step.searchedBytes()));
    }

    private Result purge(GroupReplica replica, Target target, EraseKeysRequest request, ErasureState state) {
        // Late metadata could lack a replica of this group, or a later group that has records of the stream.
        if (!freshness.confirm().join()) {
            return waiting(state, "Waiting for the controllers to respond.");
        }
        StreamInfo stream =
                view.image().stream(state.getStreamUid()).orElseThrow(() -> Refusals.streamNotFound(target.name()));
        if (state.getThroughIndex() == 0 && !tier.purge(replica, stream.uid())) {
            return waiting(state, "Deleting the abandoned uploads of group " + state.getGroup() + ".");
        }
        // Keys are compared faster than hashes, but do not tell how a copy contains them.
        List<ByteString> keys =
                target.copiedFrom().isEmpty() || state.getFromNumber() == 0 ? request.getKeysList() : List.of();
        ReplicaPurger.Step step = purger.step(replica, keys, state);
        return step.waitingFor().isEmpty()
                ? new Result(
                        Duration.ZERO, response(afterGroup(stream, state), "Group " + state.getGroup() + " is purged."))
                : waiting(step.state(), step.waitingFor());
    }

    private Result sweep(GroupReplica replica, Search search, ErasureState state) {
        long startNanos = time.monotonicNanos();
        BucketSweeper.Step step = sweeper.step(
                replica, search.target().stream(), search.records(parts.envelopes()), state, maxStepBytes());
        if (!step.waitingFor().isEmpty()) {
            // Each attempt makes several requests to the store.
            return new Result(POLL_PAUSE.multipliedBy(5), response(Optional.of(step.state()), step.waitingFor()));
        }
        return new Result(
                pause(replica, step.searchedBytes(), startNanos),
                response(
                                Optional.of(step.done() ? toOutputs(step.state()) : step.state()),
                                "Searching unused objects in the tier.")
                        .setSearchedBytes(step.searchedBytes()));
    }

    private Result outputs(EraseKeysRequest request, ErasureState state) {
        // Outputs are found by the ledger, so an erasure without it has failed anyway.
        EraseOutputsResponse done = state.getFromNumber() == 0
                ? EraseOutputsResponse.getDefaultInstance()
                : parts.outputs()
                        .step(EraseOutputsRequest.newBuilder()
                                .setStreamUid(state.getStreamUid())
                                .setFromNumber(state.getFromNumber())
                                .setMetadataVersion(confirmed(view, freshness).version())
                                .setContinuation(state.getOutputs())
                                .build())
                        .join();
        ErasureState.Builder next = state.toBuilder().setOutputs(done.getContinuation());
        done.getRemainsList().forEach(remains -> Remains.add(next, remains));
        return new Result(
                done.getContinuation().equals(state.getOutputs())
                                && !done.getContinuation().isEmpty()
                        ? POLL_PAUSE
                        : Duration.ZERO,
                response(
                                done.getContinuation().isEmpty()
                                        ? afterTarget(request, next.build())
                                        : Optional.of(next.build()),
                                done.getActivity().isEmpty()
                                        ? "Searching the outputs of deliveries and functions."
                                        : done.getActivity())
                        .addAllDestinations(done.getDestinationsList()));
    }

    private Result afterShard(Search search, EraseKeysRequest request, ShardInfo shard, ErasureState state) {
        Target target = search.target();
        StreamInfo stream = confirmed(view, freshness).stream(state.getStreamUid())
                .orElseThrow(() -> Refusals.streamNotFound(target.name()));
        Optional<ErasureState> next;
        if (stream.allShards().stream().anyMatch(other -> other.id().number() > state.getShardNumber())) {
            next = Optional.of(state.toBuilder()
                    .setShardNumber(state.getShardNumber() + 1)
                    .clearOffset()
                    .clearShardEnd()
                    .build());
        } else if (stream.status() == StreamStatus.UPDATING) {
            // The children of a reshard may have records before the metadata has them.
            return waiting(state, "Waiting for the update of stream " + target.name() + " to end.");
        } else {
            next = request.getDryRun() ? afterTarget(request, state) : afterGroup(stream, ledger.record(search, state));
        }
        return new Result(Duration.ZERO, response(next, searching(target, shard)));
    }

    private static String searching(Target target, ShardInfo shard) {
        return "Searching " + shard.id() + (target.isRoot() ? "" : " of stream " + target.name()) + ".";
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
                .or(() -> {
                    ledger.purged(state);
                    return Optional.of(
                            image.cluster().tier().enabled() ? inFirstGroup(nextPart(state)) : toOutputs(state));
                });
    }

    private static ErasureState toOutputs(ErasureState state) {
        return nextPart(state).setOutputs(ByteString.EMPTY).build();
    }

    /** A dry run counts only the records of the streams that it was asked for. */
    private Optional<ErasureState> afterTarget(EraseKeysRequest request, ErasureState state) {
        ErasureState.Builder next = nextPart(state).clearFromNumber();
        return ErasureRequests.targets(confirmed(view, freshness), request, state).stream()
                .dropWhile(target -> target.stream().uid() != state.getStreamUid())
                .skip(1)
                .filter(target -> target.isRoot() || !request.getDryRun())
                .findFirst()
                .map(target -> next.setStreamUid(target.stream().uid()).build())
                .or(() -> request.getDryRun() ? Optional.empty() : ledger.searched(request.getStreamName(), next));
    }

    private ErasureState inFirstGroup(ErasureState.Builder state) {
        state.getSweepBuilder()
                .setGroup(Collections.min(view.image().groups().keySet()).value());
        return state.build();
    }

    /** Returns a state without what belongs to one phase. */
    private static ErasureState.Builder nextPart(ErasureState state) {
        return ErasureState.newBuilder()
                .setId(state.getId())
                .setStreamUid(state.getStreamUid())
                .setLedgerStreamUid(state.getLedgerStreamUid())
                .setLedgerThrough(state.getLedgerThrough())
                .setFromNumber(state.getFromNumber())
                .putAllNeededNumbers(state.getNeededNumbersMap())
                .addAllRemains(state.getRemainsList())
                .setMoreRemains(state.getMoreRemains());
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

    static Result waiting(ErasureState state, String activity) {
        return new Result(POLL_PAUSE, response(Optional.of(state), activity));
    }

    static EraseKeysResponse.Builder response(Optional<ErasureState> next, String activity) {
        return EraseKeysResponse.newBuilder()
                .setContinuation(next.map(ErasureState::toByteString).orElse(ByteString.EMPTY))
                .setActivity(activity);
    }
}
