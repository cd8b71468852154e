package io.millrace.controller.group.lag;

import io.millrace.common.delivery.Deliveries;
import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.controller.group.state.ConsumerGroup;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.controller.group.state.ShardStanding;
import io.millrace.controller.group.state.ShardStandings;
import io.millrace.proto.storage.v1.DefinitionState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Counts the records that wait in a delivery's own stream. Thread-safe.
 *
 * @param groups finds a consumer group
 */
public record UndeliveredRecords(ShardMeter meter, Function<String, Optional<ConsumerGroup>> groups) {

    /** Completes on any thread, with an empty result if a shard could not be measured. */
    public CompletableFuture<OptionalLong> count(DefinitionState delivery, MetadataImage image) {
        CompletableFuture<OptionalLong> total = CompletableFuture.completedFuture(OptionalLong.of(0));
        StreamInfo stream = image.stream(delivery.getStreamName()).orElse(null);
        if (stream == null || stream.status() == StreamStatus.CREATING) {
            return total;
        }
        Map<Long, LeasePosition> checkpoints = new HashMap<>();
        for (ShardStanding standing : groups.apply(Deliveries.group(delivery.getName()))
                .map(group -> ShardStandings.of(group, image))
                .orElse(List.of())) {
            checkpoints.put(standing.shard().uid(), standing.position());
        }
        Map<GroupId, Map<Long, LeasePosition>> byGroup = new TreeMap<>();
        for (ShardInfo shard : stream.allShards()) {
            LeasePosition position = checkpoints.getOrDefault(shard.uid(), LeasePosition.TRIM_HORIZON);
            if (!(position instanceof LeasePosition.ShardEnd)) {
                byGroup.computeIfAbsent(shard.group(), id -> new HashMap<>()).put(shard.uid(), position);
            }
        }
        for (Map.Entry<GroupId, Map<Long, LeasePosition>> group : byGroup.entrySet()) {
            total = total.thenCombine(count(group.getKey(), group.getValue()), UndeliveredRecords::sum);
        }
        return total;
    }

    private CompletableFuture<OptionalLong> count(GroupId group, Map<Long, LeasePosition> positions) {
        CompletableFuture<OptionalLong> count = new CompletableFuture<>();
        meter.measure(
                group,
                positions,
                measures -> count.complete(
                        measures.keySet().containsAll(positions.keySet())
                                ? OptionalLong.of(measures.values().stream()
                                        .mapToLong(it -> Math.max(0, it.records()))
                                        .sum())
                                : OptionalLong.empty()));
        return count;
    }

    private static OptionalLong sum(OptionalLong one, OptionalLong other) {
        return one.isPresent() && other.isPresent()
                ? OptionalLong.of(one.getAsLong() + other.getAsLong())
                : OptionalLong.empty();
    }
}
