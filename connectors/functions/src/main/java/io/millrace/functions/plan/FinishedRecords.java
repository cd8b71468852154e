package io.millrace.functions.plan;

import io.millrace.proto.storage.v1.LaneLayout;
import io.millrace.proto.storage.v1.LaneProgress;
import io.millrace.proto.storage.v1.ShardProgress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The records that earlier holders of the shard finished after its checkpoint. They may have divided the records among
 * lanes in other ways, so there is one list of bounds for each way. Not thread-safe.
 */
final class FinishedRecords {

    private final Map<Lanes, List<Position>> byLanes = new LinkedHashMap<>();

    FinishedRecords(ShardProgress stored) {
        for (LaneLayout layout : stored.getLayoutsList()) {
            byLanes.put(
                    Lanes.of(layout),
                    layout.getLanesList().stream()
                            .map(lane -> Position.of(lane.getFinished()))
                            .toList());
        }
    }

    boolean contains(Position position, @Nullable String key) {
        for (Map.Entry<Lanes, List<Position>> bounds : byLanes.entrySet()) {
            if (position.isBefore(bounds.getValue().get(bounds.getKey().of(position, key)))) {
                return true;
            }
        }
        return false;
    }

    Position bound(int lane, Lanes lanes) {
        List<Position> bounds = byLanes.get(lanes);
        return bounds == null ? Position.START : bounds.get(lane);
    }

    /** Returns the other layouts that still have finished records after a bound. */
    List<LaneLayout> others(Lanes lanes, Position allFinished) {
        return byLanes.entrySet().stream()
                .filter(bounds -> !bounds.getKey().equals(lanes)
                        && bounds.getValue().stream().anyMatch(allFinished::isBefore))
                .map(bounds -> bounds.getKey()
                        .layout()
                        .addAllLanes(bounds.getValue().stream()
                                .map(bound -> LaneProgress.newBuilder()
                                        .setFinished(bound.stored())
                                        .build())
                                .toList())
                        .build())
                .toList();
    }
}
