package io.millrace.node.job.move;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.id.GroupId;
import io.millrace.node.reader.FrozenShards;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.read.MoveReader;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.shard.MoveState;
import io.millrace.proto.internal.v1.MoveStepRequest;
import io.millrace.proto.internal.v1.MoveStepResponse;
import io.millrace.proto.internal.v1.ReadFrozenRequest;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.MoveShards;
import io.millrace.proto.storage.v1.ShardBackfill;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Predicate;

/** Does the steps of moves on a group's leader. It keeps no state, so any step may be repeated on any leader. Thread-safe. */
public final class MoveSteps {
    private final FrozenShards sources;
    private final Predicate<GroupId> hasSpace;
    private final TimeSource time;
    private final Executor executor;

    /**
     * Creates the steps.
     *
     * @param hasSpace whether the disks of a group can take old records without slowing down writers
     * @param executor continues after a commit, and reads a few rows from disk; may throw OVERLOADED
     */
    public MoveSteps(FrozenShards sources, Predicate<GroupId> hasSpace, TimeSource time, Executor executor) {
        this.sources = sources;
        this.hasSpace = hasSpace;
        this.time = time;
        this.executor = executor;
    }

    /** The future fails only if the log does. The response names any other problem, which another replica would have too. */
    public CompletableFuture<MoveStepResponse> run(GroupReplica replica, MoveStepRequest request) {
        if (request.hasCheckEmpty()) {
            return replica.log().readBarrier().thenApplyAsync(current -> problem(contents(replica)), executor);
        }
        MoveShards command = request.getCommand();
        return command.getStep() == MoveShards.Step.BACKFILL
                ? backfill(replica, command, request.getMaxBytes())
                : commit(replica, command);
    }

    private static String contents(GroupReplica replica) {
        if (!replica.shards().isEmpty() || !replica.queues().uids().isEmpty()) {
            return "It has yet to drop deleted shards or queues.";
        }
        return replica.tier().shards().isEmpty() && replica.tier().totals().getRetiredObjects() == 0
                ? ""
                : "It has yet to delete expired objects; see 'millrace tier status'.";
    }

    private CompletableFuture<MoveStepResponse> backfill(GroupReplica replica, MoveShards command, int maxBytes) {
        Optional<ShardView> next = arriving(replica, command).stream()
                .filter(shard -> maxBytes > 0 || shard.move().isHeld())
                .findFirst();
        if (next.isEmpty()) {
            return CompletableFuture.completedFuture(progress(replica, command).build());
        }
        ShardView shard = next.get();
        // Without space, the move still ends once the source has tiered the rest.
        boolean full = !hasSpace.test(replica.group());
        ReadFrozenRequest.Builder request = FrozenShards.about(shard);
        request.getBackfillBuilder()
                .setFirstOffset(shard.offsets().first())
                .setBelowOffset(shard.offsets().local())
                .setHiddenCopiedTo(shard.move().hiddenCopiedTo())
                .setObjectsCopiedTo(replica.tier().shard(shard.uid()).getTieredBelow())
                .setMaxBytes(full ? Math.min(1, maxBytes) : maxBytes);
        return sources.read(request.build())
                .thenCompose(response -> {
                    ShardBackfill part = response.getBackfill();
                    if (full && part.getBlocksCount() > 0) {
                        return CompletableFuture.completedFuture(
                                problem(
                                        "A disk of group " + replica.group().value()
                                                + " is too full for the old records. If the stream is tiered, they are uploaded instead."
                                                + " Otherwise, tier it, enlarge the disk, or give up old records by shortening the retention of streams."));
                    }
                    if (part.getUnsettled()) {
                        return CompletableFuture.completedFuture(progress(replica, command)
                                .setUnsettledShardUid(shard.uid())
                                .build());
                    }
                    return shard.move().isHeld()
                                    && part.getStableOffset() == shard.move().sourceStable()
                            ? CompletableFuture.completedFuture(
                                    progress(replica, command).build())
                            : commit(
                                    replica,
                                    command.toBuilder().setBackfill(part).build());
                })
                .exceptionally(MoveSteps::problemUnlessDeposed);
    }

    private static MoveStepResponse problemUnlessDeposed(Throwable failure) {
        MillraceException known = GrpcErrors.fromStatus(failure);
        if (known.code().deniesLeadership()) {
            throw known;
        }
        return problem(String.valueOf(known.getMessage()));
    }

    private CompletableFuture<MoveStepResponse> commit(GroupReplica replica, MoveShards command) {
        GroupCommand entry = GroupCommand.newBuilder()
                .setMoveShards(command.toBuilder().setNowMillis(time.wallMillis()))
                .build();
        return replica.propose(entry)
                .thenApplyAsync(
                        committed -> {
                            if (committed.result() instanceof GroupResult.Refused refused) {
                                return problem(refused.message());
                            }
                            MoveStepResponse.Builder response = progress(replica, command)
                                    .setTerm(committed.position().term());
                            if (committed.result() instanceof GroupResult.Frozen frozen) {
                                response.addAllHandovers(frozen.shards());
                            }
                            return response.build();
                        },
                        executor);
    }

    /** Completion is read from the rows that record it, because a deposed leader may not know the shards at all. */
    private static MoveStepResponse.Builder progress(GroupReplica replica, MoveShards command) {
        List<ShardView> arriving = arriving(replica, command);
        MoveReader moves = replica.moves().orElseThrow();
        return MoveStepResponse.newBuilder()
                .setHeld(arriving.stream().anyMatch(shard -> shard.move().isHeld()))
                .setRemainingOffsets(
                        arriving.stream().mapToLong(MoveSteps::remaining).sum())
                .setComplete(
                        command.getShardUidsList().stream().allMatch(uid -> moves.hasEnded(uid, command.getMoveId())));
    }

    private static List<ShardView> arriving(GroupReplica replica, MoveShards command) {
        return command.getShardUidsList().stream()
                .flatMap(uid -> replica.shard(uid).stream())
                .filter(shard -> shard.move().is(command.getMoveId(), MoveState.Role.ARRIVING))
                .toList();
    }

    private static long remaining(ShardView shard) {
        return shard.offsets().local() - shard.offsets().first();
    }

    private static MoveStepResponse problem(String text) {
        return MoveStepResponse.newBuilder().setProblem(text).build();
    }
}
