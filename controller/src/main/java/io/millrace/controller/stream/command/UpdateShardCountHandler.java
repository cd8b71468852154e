package io.millrace.controller.stream.command;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.command.CommandRefusals;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Outcome.Refused;
import io.millrace.controller.command.Quotas;
import io.millrace.controller.command.Response;
import io.millrace.controller.command.Rules;
import io.millrace.controller.command.Stamp;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.UpdateShardCountCommand;
import java.util.List;
import java.util.Optional;

/**
 * Begins splits and merges towards even ranges. The call counts against the day's even when nothing is to do. Once begun
 * nothing refuses later rounds.
 */
public final class UpdateShardCountHandler {

    private UpdateShardCountHandler() {}

    public static Outcome handle(MetadataImage image, Stamp stamp, UpdateShardCountCommand command) {
        StreamInfo stream = image.stream(command.getStreamName()).orElse(null);
        if (stream == null) {
            return CommandRefusals.streamNotFound(command.getStreamName());
        }
        List<Long> lately =
                RollingDay.until(stamp.nowMillis(), stream.capacity().shardCountUpdates());
        Optional<Refused> refusal = refusal(image, stamp.quotas(), stream, command.getTargetShardCount())
                .or(() -> tooOften(stream, lately.size(), stamp.quotas()));
        if (refusal.isPresent()) {
            return refusal.get();
        }
        return new Outcome.Accepted(
                records(image, stamp, stream, command.getTargetShardCount(), RollingDay.and(lately, stamp.nowMillis())),
                new Response.ShardCountUpdated(stream.openShards().size(), command.getTargetShardCount()));
    }

    private static List<MetadataRecord> records(
            MetadataImage image, Stamp stamp, StreamInfo stream, int target, List<Long> updates) {
        List<ReshardPlanner.Change> changes = ReshardPlanner.nextRound(openInOrder(stream), target);
        if (changes.isEmpty()) {
            return List.of(StreamHeads.withShardCountUpdates(stream, updates));
        }
        return ReshardRounds.begin(image, stamp, stream, new ReshardRounds.Round(target, 0, changes), updates);
    }

    public static List<ShardInfo> openInOrder(StreamInfo stream) {
        return stream.openShards().values().stream()
                .flatMap(id -> stream.shard(id).stream())
                .toList();
    }

    private static Optional<Refused> refusal(MetadataImage image, Quotas quotas, StreamInfo stream, int target) {
        if (target < 1) {
            return Optional.of(
                    CommandRefusals.constraint(target, "targetShardCount", "have value greater than or equal to 1"));
        }
        return Rules.active(stream)
                .or(() -> Rules.provisioned(stream))
                .or(() -> factor(stream.openShards().size(), target, quotas))
                .or(() -> Rules.shardLimits(
                        image,
                        stream.name(),
                        quotas,
                        new Rules.ShardCountChange(stream.openShards().size(), target)));
    }

    private static Optional<Refused> factor(int current, int target, Quotas quotas) {
        String counts = " Current open shard count: " + current + ". Target shard count: " + target
                + ". Scale in steps, or raise limits.scale-factor.";
        if (target > (long) current * quotas.scaleFactor()) {
            return Optional.of(CommandRefusals.invalid("UpdateShardCount cannot scale up over "
                    + (quotas.scaleFactor() == 2 ? "double" : quotas.scaleFactor() + " times")
                    + " your current open shard count." + counts));
        }
        if ((long) target * quotas.scaleFactor() < current) {
            return Optional.of(CommandRefusals.invalid("UpdateShardCount cannot scale down below "
                    + (quotas.scaleFactor() == 2 ? "half" : "1/" + quotas.scaleFactor() + " of")
                    + " your current open shard count." + counts));
        }
        return Optional.empty();
    }

    private static Optional<Refused> tooOften(StreamInfo stream, int calls, Quotas quotas) {
        return calls < quotas.shardCountUpdatesPerDay()
                ? Optional.empty()
                : Optional.of(
                        CommandRefusals.limit(
                                "UpdateShardCount was called " + calls + " times for stream "
                                        + stream.name() + " under account " + CommandRefusals.ACCOUNT
                                        + " within 24 hours; the limit is " + quotas.shardCountUpdatesPerDay()
                                        + " in a rolling 24-hour period. Try again later, or raise limits.shard-count-updates-per-day."));
    }
}
