package io.millrace.node.api;

import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.node.api.MapState.Route;
import io.millrace.node.catalog.StreamCatalog;
import io.millrace.node.cluster.ClusterView;
import io.millrace.proto.api.v1.StreamMapShard;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Tells writers to a closed shard which shards succeed it, before they receive a new shard map. Because this takes time
 * for thousands of shards, the responses are prepared as soon as the resharding plan is known, before the first shard
 * is closed. Thread-safe.
 */
final class ClosedShards {

    private final ClusterView view;
    private final StreamCatalog catalog;
    private final StreamMaps maps;
    /** The prepared shards, keyed by the UID of the first shard in each list. */
    private final Map<Long, List<StreamMapShard>> prepared = new ConcurrentHashMap<>();

    ClosedShards(ClusterView view, StreamCatalog catalog, StreamMaps maps) {
        this.view = view;
        this.catalog = catalog;
        this.maps = maps;
    }

    /** Prepares the results of {@link #openedWith} for the groups that this node leads, and discards obsolete ones. */
    void prepare() {
        Set<Long> led = new HashSet<>();
        for (List<ShardInfo> shards : catalog.opening()) {
            ShardInfo first = shards.get(0);
            if (view.leader(first.group()).filter(view.self()::equals).isPresent()) {
                led.add(first.uid());
                prepared.computeIfAbsent(first.uid(), uid -> messages(shards));
            }
        }
        prepared.keySet().retainAll(led);
    }

    /**
     * Returns the successors of a closed shard as a shard map would show them, or an empty list if this node does not
     * know them yet.
     */
    List<StreamMapShard> successors(StreamInfo stream, long shardUid) {
        return catalog.successors(catalog.find(stream.uid()).orElse(stream), shardUid).stream()
                .map(maps::message)
                .toList();
    }

    /**
     * Returns all shards that were opened together with the successors, omitting their identical endpoints; empty if
     * not prepared.
     */
    List<StreamMapShard> openedWith(StreamInfo stream, long shardUid) {
        List<ShardInfo> shards = catalog.openedWith(stream, shardUid);
        return shards.isEmpty()
                ? List.of()
                : prepared.getOrDefault(shards.get(0).uid(), List.of());
    }

    private static List<StreamMapShard> messages(List<ShardInfo> shards) {
        StreamMapShard group = MapState.inGroup(shards.get(0).group(), Route.UNKNOWN);
        return shards.stream().map(shard -> MapState.message(shard, group)).toList();
    }
}
