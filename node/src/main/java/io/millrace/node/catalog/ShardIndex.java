package io.millrace.node.catalog;

import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Shards of one stream by unique number and by parent. It holds for all versions of the stream: who a shard is and who its
 * parents are never changes, so a newer version only adds its new shards, and a look-up takes the rest from the version that
 * is asked for. Thread-safe.
 */
final class ShardIndex {

    private static final int SLACK = 1024;

    private final Map<Long, ShardId> ids = new ConcurrentHashMap<>();
    private final Map<ShardId, List<ShardId>> children = new ConcurrentHashMap<>();
    private volatile @Nullable StreamInfo followed;

    /** Takes in the shards that this version of the stream has and earlier ones had not. */
    @SuppressWarnings("ReferenceEquality") // Versions with the same shards share the map.
    void follow(StreamInfo stream) {
        StreamInfo known = followed;
        if (known == null || known.shards() != stream.shards()) {
            addNewShards(stream);
        }
    }

    private synchronized void addNewShards(StreamInfo stream) {
        StreamInfo known = followed;
        if (known != null && stream.shards().highest() < known.shards().highest()) {
            return;
        }
        Collection<ShardInfo> added = known == null
                ? stream.allShards()
                : stream.shardsAddedSince(known)
                        .filter(shard -> !ids.containsKey(shard.uid()))
                        .toList();
        if (!added.isEmpty() && ids.size() > 2 * stream.shards().size() + SLACK) {
            // Most of them have expired.
            ids.clear();
            children.clear();
            added = stream.allShards();
        }
        added.forEach(this::add);
        followed = stream;
    }

    private void add(ShardInfo shard) {
        ids.put(shard.uid(), shard.id());
        for (ShardId parent : shard.parents()) {
            children.merge(parent, List.of(shard.id()), (known, added) -> {
                List<ShardId> all = new ArrayList<>(known);
                all.addAll(added);
                return all;
            });
        }
    }

    Optional<ShardInfo> shard(StreamInfo stream, long uid) {
        return Optional.ofNullable(ids.get(uid)).flatMap(stream::shard).filter(shard -> shard.uid() == uid);
    }

    /** By number. */
    List<ShardInfo> children(StreamInfo stream, ShardId parent) {
        return children.getOrDefault(parent, List.of()).stream()
                .flatMap(id -> stream.shard(id).stream())
                .toList();
    }
}
