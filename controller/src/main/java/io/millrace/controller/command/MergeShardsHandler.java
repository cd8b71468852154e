package io.millrace.controller.command;

import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.command.Outcome.Refused;
import io.millrace.proto.storage.v1.MergeShardsCommand;
import java.util.List;
import java.util.Optional;

/** Begins a merge of two neighbours; the lower one must come first. */
final class MergeShardsHandler {

    private MergeShardsHandler() {}

    static Outcome handle(MetadataImage image, Stamp stamp, MergeShardsCommand command) {
        StreamInfo stream = image.stream(command.getStreamName()).orElse(null);
        if (stream == null) {
            return CommandRefusals.streamNotFound(command.getStreamName());
        }
        ShardId lowerId = new ShardId(command.getShardNumber());
        ShardInfo lower = stream.shard(lowerId).orElse(null);
        if (lower == null) {
            return missing(stream, lowerId);
        }
        ShardId upperId = new ShardId(command.getAdjacentShardNumber());
        ShardInfo upper = stream.shard(upperId).orElse(null);
        if (upper == null) {
            return missing(stream, upperId);
        }
        Optional<Refused> refusal = Rules.active(stream)
                .or(() -> Rules.provisioned(stream))
                .or(() -> closed(stream, lower))
                .or(() -> closed(stream, upper));
        if (refusal.isPresent()) {
            return refusal.get();
        }
        if (!lower.range().isFollowedBy(upper.range())) {
            return CommandRefusals.notAdjacent(stream.name(), lower.id(), upper.id());
        }
        List<ReshardPlanner.Change> merge = List.of(ReshardPlanner.merge(lower, upper));
        return Outcome.done(ReshardRounds.begin(
                image,
                stamp,
                stream,
                new ReshardRounds.Round(0, 0, merge),
                stream.capacity().shardCountUpdates()));
    }

    private static Refused missing(StreamInfo stream, ShardId shard) {
        return CommandRefusals.shardNotFound(stream.name(), shard.toString());
    }

    private static Optional<Refused> closed(StreamInfo stream, ShardInfo shard) {
        return shard.isOpen() ? Optional.empty() : Optional.of(CommandRefusals.shardClosed(stream.name(), shard.id()));
    }
}
