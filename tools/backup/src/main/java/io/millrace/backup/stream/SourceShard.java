package io.millrace.backup.stream;

import com.google.common.collect.Lists;
import io.millrace.node.replica.offline.OfflineShards;
import io.millrace.node.replica.offline.OfflineShards.Extent;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.shard.OffsetRange;
import io.millrace.proto.api.v1.LayoutShard;
import java.io.IOException;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A shard in a backup.
 *
 * @param first its oldest retained offset
 * @param end the offset after its last record
 * @param parts where the offsets between those are stored, by the offset at which each part ends
 */
record SourceShard(LayoutShard layout, long first, long end, NavigableMap<Long, Part> parts) {

    /** An extent in the copy of the shard that one replica group has. */
    record Part(int group, OfflineShards store, Extent extent) {

        Optional<BackupGroups.RecordFile> file() {
            return extent.file().equals(OfflineShards.NO_FILE)
                    ? Optional.empty()
                    : Optional.of(new BackupGroups.RecordFile(group, extent.file()));
        }
    }

    /** Looks a shard up in the group that owns it. While it arrives there, its older records are still in its former group. */
    static SourceShard locate(LayoutShard layout, int owner, BackupGroups groups) throws IOException {
        long uid = layout.getShardUid();
        NavigableMap<Long, Part> parts = new TreeMap<>();
        ShardView view = groups.shards(owner).shard(uid).orElse(null);
        if (view == null) {
            // It had expired and was being dropped. A restored cluster also opens such a shard empty.
            return new SourceShard(layout, 0, 0, parts);
        }
        long first = view.offsets().first();
        long own = view.move().needsSource() ? view.offsets().local() : first;
        add(parts, groups, view.move().sourceGroup(), uid, new OffsetRange(first, own));
        add(parts, groups, owner, uid, new OffsetRange(own, view.offsets().end()));
        return new SourceShard(layout, first, view.offsets().end(), parts);
    }

    private static void add(NavigableMap<Long, Part> parts, BackupGroups groups, int group, long uid, OffsetRange range)
            throws IOException {
        if (range.length() > 0) {
            OfflineShards store = groups.shards(group);
            store.extents(uid, range).forEach(extent -> parts.put(extent.to(), new Part(group, store, extent)));
        }
    }

    /**
     * Leaves out the expired shards of which a child is already forgotten. A copy could never close them, or would open two shards for
     * the same keys. A running source would soon forget them too, but a backup does not change.
     *
     * @param shards all shards, by number
     */
    static List<SourceShard> withoutRemnants(List<SourceShard> shards) {
        List<SourceShard> kept = new ArrayList<>();
        for (SourceShard shard : Lists.reverse(shards)) {
            if (!shard.layout.getClosed() || !shard.isEmpty() || shard.isContinuedBy(kept)) {
                kept.add(shard);
            }
        }
        return List.copyOf(Lists.reverse(kept));
    }

    private boolean isContinuedBy(List<SourceShard> later) {
        BigInteger covered = later.stream()
                .filter(child -> child.layout.getParentsList().contains(number()))
                .map(child ->
                        child.endKey().min(endKey()).subtract(child.startKey().max(startKey())))
                .reduce(BigInteger.ZERO, BigInteger::add);
        return covered.equals(endKey().subtract(startKey()));
    }

    private BigInteger startKey() {
        return new BigInteger(1, layout.getStartingHashKey().toByteArray());
    }

    /** Returns the hash key after its last one. */
    private BigInteger endKey() {
        return new BigInteger(1, layout.getEndingHashKey().toByteArray()).add(BigInteger.ONE);
    }

    int number() {
        return layout.getNumber();
    }

    boolean isEmpty() {
        return first == end;
    }

    /** Returns the parts that have offsets from this one on. */
    Collection<Part> from(long offset) {
        return parts.tailMap(offset, false).values();
    }

    long bytesFrom(long offset) {
        return from(offset).stream().mapToLong(part -> part.extent().bytes()).sum();
    }
}
