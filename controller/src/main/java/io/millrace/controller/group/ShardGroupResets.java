package io.millrace.controller.group;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.coordination.CoordinationOutcome;
import io.millrace.controller.coordination.CoordinationOutcome.Answer;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.coordination.job.GroupBackend;
import io.millrace.controller.group.command.ResetGroupHandler;
import io.millrace.controller.group.lag.ShardMeter;
import io.millrace.controller.group.state.CoordinationCodec;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.controller.group.state.ShardStanding;
import io.millrace.controller.group.state.ShardStandings;
import io.millrace.controller.position.ShardChain;
import io.millrace.proto.api.v1.OffsetChange;
import io.millrace.proto.api.v1.ResetGroupOffsetsResponse;
import io.millrace.proto.storage.v1.GroupStreamStart;
import io.millrace.proto.storage.v1.ResetGroupCommand;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Plans one reset of a group that keeps checkpoints of shards. It does not block. */
final class ShardGroupResets {

    private final ShardMeter meter;
    private final CoordinationState state;
    private final MetadataImage image;
    private final String name;
    private final ResetTargets targets;
    private final long nowMillis;

    /** The command that makes the reset, and what it changes. */
    record Plan(ResetGroupCommand command, ResetGroupOffsetsResponse.Builder report) {}

    ShardGroupResets(GroupBackend backend, String name, ResetTargets targets, long nowMillis) {
        meter = backend.meter();
        state = backend.state();
        image = backend.image();
        this.name = name;
        this.targets = targets;
        this.nowMillis = nowMillis;
    }

    CompletableFuture<Plan> plan(List<GroupStreamStart> starts) {
        ResetGroupCommand.Builder command =
                ResetGroupCommand.newBuilder().setGroup(name).addAllStreams(starts);
        targets.offsets()
                .keySet()
                .forEach(stream -> command.addStreamsBuilder().setStream(stream).setTrimHorizon(true));
        // The group and its streams are checked before anything is measured.
        var unused = decided(command.build());
        List<ShardStanding> standings = standings(state);
        return marks(standings)
                .thenCompose(before -> targets.offsets().isEmpty()
                        ? plan(command.build(), before, List.of())
                        : restore(command, standings, before));
    }

    private CompletableFuture<Plan> restore(
            ResetGroupCommand.Builder command, List<ShardStanding> standings, Map<Long, ShardChain.Mark> before) {
        return marks(standings, standing -> LeasePosition.TRIM_HORIZON).thenCompose(oldest -> {
            List<String> warnings = new ArrayList<>();
            targets.offsets().forEach((streamName, named) -> {
                StreamInfo stream = image.stream(streamName)
                        .orElseThrow(() -> new MillraceException(
                                ErrorCode.RESOURCE_NOT_FOUND, "Stream " + streamName + " not found."));
                Function<ShardInfo, RestoredCheckpoints.Standing> standing = shard -> {
                    ShardChain.Mark first = oldest.get(shard.uid());
                    ShardChain.Mark current = before.get(shard.uid());
                    if (first == null || current == null) {
                        throw ShardChain.of(stream, shard.id()).unmeasured("shard");
                    }
                    return new RestoredCheckpoints.Standing(first, current.offset());
                };
                RestoredCheckpoints.of(stream, named, standing)
                        .forEach((uid, position) -> command.putCheckpoints(uid, CoordinationCodec.encode(position)));
                if (hasExpired(stream, named, standing)) {
                    warnings.add(ResetTargets.expired(streamName));
                }
            });
            return plan(command.build(), before, warnings);
        });
    }

    /** A shard that is missing has expired, unless the stream has never had its number. */
    private static boolean hasExpired(
            StreamInfo stream,
            Map<Integer, OptionalLong> named,
            Function<ShardInfo, RestoredCheckpoints.Standing> standings) {
        int highest = stream.allShards().stream()
                .mapToInt(shard -> shard.id().number())
                .max()
                .orElse(-1);
        boolean expired = false;
        for (Map.Entry<Integer, OptionalLong> entry : named.entrySet()) {
            if (entry.getKey() < 0 || entry.getKey() > highest) {
                throw new MillraceException(
                        ErrorCode.INVALID_ARGUMENT,
                        "Stream '" + stream.name() + "' has no shard " + entry.getKey()
                                + ". Check that the offsets come from this cluster.");
            }
            expired |= stream.shard(new ShardId(entry.getKey()))
                    .map(shard -> entry.getValue().orElse(0)
                            < standings.apply(shard).oldest().offset())
                    .orElse(true);
        }
        return expired;
    }

    /** The new positions are those of the state that the command itself leads to. */
    private CompletableFuture<Plan> plan(
            ResetGroupCommand command, Map<Long, ShardChain.Mark> before, List<String> warnings) {
        CoordinationOutcome.Accepted outcome = decided(command);
        List<ShardStanding> standings = standings(state.apply(outcome.records()));
        return marks(standings).thenApply(after -> {
            ResetGroupOffsetsResponse.Builder report = ResetGroupOffsetsResponse.newBuilder()
                    .setForgottenLeaseCount(((Answer.Forgotten) outcome.answer()).count())
                    .addAllWarnings(warnings);
            standings.forEach(standing -> report.addChanges(change(standing, before, after)));
            if (!report.getChangesList().stream().allMatch(OffsetChange::hasEndOffset)) {
                report.addWarnings(
                        "No server responded for some shards, so their offsets are unknown and cannot be restored.");
            }
            return new Plan(command, report);
        });
    }

    private static OffsetChange.Builder change(
            ShardStanding standing, Map<Long, ShardChain.Mark> before, Map<Long, ShardChain.Mark> after) {
        ShardChain.Mark old = before.get(standing.shard().uid());
        ShardChain.Mark next = after.get(standing.shard().uid());
        if (old == null || next == null) {
            return OffsetChange.newBuilder()
                    .setStreamName(standing.stream().name())
                    .setNumber(standing.shard().id().number());
        }
        return chain(standing)
                .change(old.passed(), next)
                .setOldOffset(old.offset())
                .setNewOffset(next.offset());
    }

    private CoordinationOutcome.Accepted decided(ResetGroupCommand command) {
        CoordinationOutcome outcome = ResetGroupHandler.decide(state, image, nowMillis, command);
        if (outcome instanceof CoordinationOutcome.Refused refused) {
            throw refused.exception();
        }
        return (CoordinationOutcome.Accepted) outcome;
    }

    private List<ShardStanding> standings(CoordinationState of) {
        return ShardStandings.of(of.group(name).orElseThrow(), image).stream()
                .filter(standing -> targets.streams().contains(standing.stream().name()))
                .toList();
    }

    private CompletableFuture<Map<Long, ShardChain.Mark>> marks(List<ShardStanding> standings) {
        return marks(standings, ShardStanding::position);
    }

    /** Measures a position in each shard. The marks are by the UID of the shard, and those of silent shards are missing. */
    private CompletableFuture<Map<Long, ShardChain.Mark>> marks(
            List<ShardStanding> standings, Function<ShardStanding, LeasePosition> position) {
        return ShardChain.measure(meter, standings.stream().map(it -> chain(it).from(position.apply(it))))
                .thenApply(measures -> {
                    Map<Long, ShardChain.Mark> marks = new HashMap<>();
                    for (ShardStanding standing : standings) {
                        boolean finished = position.apply(standing) instanceof LeasePosition.ShardEnd;
                        chain(standing)
                                .mark(measures)
                                .map(mark -> finished ? new ShardChain.Mark(mark.end(), mark.end(), mark.end()) : mark)
                                .ifPresent(mark -> marks.put(standing.shard().uid(), mark));
                    }
                    return marks;
                });
    }

    private static ShardChain chain(ShardStanding standing) {
        return ShardChain.of(standing.stream(), standing.shard().id());
    }
}
