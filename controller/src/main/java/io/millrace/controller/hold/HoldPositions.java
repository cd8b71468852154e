package io.millrace.controller.hold;

import io.millrace.common.delivery.Deliveries;
import io.millrace.common.function.Functions;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.RetentionHolders;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.group.state.ConsumerGroup;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.controller.group.state.LeasePosition.Processed;
import io.millrace.controller.group.state.ShardStandings;
import io.millrace.proto.api.v1.StartingPosition;
import io.millrace.proto.internal.v1.ShardHold;
import io.millrace.proto.storage.v1.DefinitionStage;
import io.millrace.proto.storage.v1.DefinitionState;
import io.millrace.proto.storage.v1.StartOffsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** Finds the records that a delivery or function has yet to read, whether it runs or not. Pure. */
final class HoldPositions {
    private HoldPositions() {}

    /** A hold on a shard that the holder has not finished. */
    record Held(ShardInfo shard, ShardHold hold) {}

    /** @param nowMillis the time by which records expire */
    static List<Held> of(DefinitionState holder, MetadataImage image, CoordinationState groups, long nowMillis) {
        StreamInfo stream = image.stream(holder.getStreamName()).orElse(null);
        Optional<ConsumerGroup> group = groups.group(RetentionHolders.name(holder))
                .filter(it -> it.streams().containsKey(holder.getStreamName()));
        // A deletion removes the group first.
        if (stream == null
                || holder.getHoldReleased()
                || (group.isEmpty() && holder.getStage() == DefinitionStage.DEFINITION_STAGE_DELETING)) {
            return List.of();
        }
        long maxAge = Functions.maxAgeMillis(holder);
        long oldestMillis = maxAge == 0 ? 0 : Math.max(0, nowMillis - maxAge);
        List<Held> held = new ArrayList<>();
        if (group.isPresent()) {
            ShardStandings.of(group.get(), image).stream()
                    .filter(standing -> standing.stream().uid() == stream.uid())
                    .forEach(standing -> at(standing.shard(), standing.position(), oldestMillis)
                            .ifPresent(held::add));
        } else {
            Function<ShardInfo, LeasePosition> start = start(holder);
            stream.allShards()
                    .forEach(
                            shard -> at(shard, start.apply(shard), oldestMillis).ifPresent(held::add));
        }
        return held;
    }

    private static Optional<Held> at(ShardInfo shard, LeasePosition position, long oldestMillis) {
        if (position instanceof LeasePosition.ShardEnd || (!shard.isOpen() && shard.closedMillis() < oldestMillis)) {
            return Optional.empty();
        }
        return Optional.of(new Held(
                shard,
                ShardHold.newBuilder()
                        .setShardUid(shard.uid())
                        .setFromOffset(position instanceof Processed processed ? processed.nextOffset() : 0)
                        .setFromMillis(Math.max(
                                oldestMillis, position instanceof LeasePosition.AtTimestamp at ? at.millis() : 0))
                        .build()));
    }

    /** Returns where the group will begin once the first worker has joined it. */
    private static Function<ShardInfo, LeasePosition> start(DefinitionState holder) {
        if (holder.hasStartOffsets()) {
            StartOffsets offsets = holder.getStartOffsets();
            Set<Long> closed = Set.copyOf(offsets.getClosedShardsList());
            return shard -> {
                long end = offsets.getOpenShardsOrDefault(shard.uid(), 0);
                if (end > 0) {
                    return new Processed(shard.sequenceNumber(end - 1), Processed.WHOLE);
                }
                return closed.contains(shard.uid()) ? LeasePosition.SHARD_END : LeasePosition.TRIM_HORIZON;
            };
        }
        StartingPosition start = holder.getKind().equals(Functions.KIND)
                ? Functions.spec(holder).getStart()
                : Deliveries.spec(holder.getSpec()).getStart();
        long millis = switch (start.getType()) {
            case TRIM_HORIZON -> 0;
            case AT_TIMESTAMP -> start.getTimestampMillis();
            default -> holder.getCreatedMillis();
        };
        return shard -> !shard.isOpen() && shard.closedMillis() < millis
                ? LeasePosition.SHARD_END
                : new LeasePosition.AtTimestamp(millis);
    }
}
