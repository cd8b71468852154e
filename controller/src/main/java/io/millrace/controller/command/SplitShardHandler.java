package io.millrace.controller.command;

import io.millrace.common.hash.HashKey;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.command.Outcome.Refused;
import io.millrace.proto.storage.v1.SplitShardCommand;
import java.util.List;
import java.util.Optional;

/** Begins a split of an open shard in two. */
final class SplitShardHandler {

    private SplitShardHandler() {}

    static Outcome handle(MetadataImage image, Stamp stamp, SplitShardCommand command) {
        StreamInfo stream = image.stream(command.getStreamName()).orElse(null);
        if (stream == null) {
            return CommandRefusals.streamNotFound(command.getStreamName());
        }
        ShardId id = new ShardId(command.getShardNumber());
        ShardInfo shard = stream.shard(id).orElse(null);
        if (shard == null) {
            return CommandRefusals.shardNotFound(stream.name(), id.toString());
        }
        HashKey newStart = HashKey.fromBytes(command.getNewStartingHashKey().toByteArray());
        int open = stream.openShards().size();
        Optional<Refused> refusal = Rules.active(stream)
                .or(() -> Rules.provisioned(stream))
                .or(() -> shard.isOpen()
                        ? Optional.empty()
                        : Optional.of(CommandRefusals.shardClosed(stream.name(), shard.id())))
                .or(() -> splitKey(stream, shard, newStart))
                .or(() -> Rules.shardLimits(
                        image, stream.name(), stamp.quotas(), new Rules.ShardCountChange(open, open + 1)));
        if (refusal.isPresent()) {
            return refusal.get();
        }
        ReshardPlanner.Change split =
                new ReshardPlanner.Change(List.of(shard), ReshardPlanner.cut(shard.range(), List.of(newStart)));
        return Outcome.done(ReshardRounds.begin(
                image,
                stamp,
                stream,
                new ReshardRounds.Round(0, 0, List.of(split)),
                stream.capacity().shardCountUpdates()));
    }

    /** Above start + 1 and below the end, as the real service has it; start + 1 cannot overflow below the end. */
    static Optional<Refused> splitKey(StreamInfo stream, ShardInfo shard, HashKey key) {
        HashKey end = shard.range().end();
        boolean inside = key.compareTo(end) < 0
                && shard.range().start().compareTo(end) < 0
                && key.compareTo(shard.range().start().next()) > 0;
        return inside ? Optional.empty() : Optional.of(CommandRefusals.badSplitKey(stream.name(), shard, key));
    }
}
