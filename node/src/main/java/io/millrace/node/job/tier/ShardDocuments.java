package io.millrace.node.job.tier;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.metadata.TierPolicy;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.shard.MoveState;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.tier.Bucket;
import io.millrace.node.tier.Catalog;
import io.millrace.proto.storage.v1.CatalogObject;
import io.millrace.proto.storage.v1.CatalogShard;
import io.millrace.proto.storage.v1.ObjectRow;
import io.millrace.proto.storage.v1.ObjectState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Keeps the catalog's documents of a group's shards up to date, and adds the objects that an earlier version or cluster has uploaded.
 * One instance serves one term of the leader. Steps block, and run one at a time; any thread may ask whether one is due.
 */
final class ShardDocuments {
    /** The end of a shard is noted in steps of this size. The gap of a restore is larger. */
    private static final long END_STEP = 1L << 28;

    private static final int ITEMS_PER_STEP = 32;

    private final Bucket bucket;
    private final GroupReplica replica;
    private final boolean prune;
    private final Map<Long, CatalogShard> written = new ConcurrentHashMap<>();
    private final Map<Long, Long> describedBelow = new HashMap<>();

    /** @param prune whether this node may delete objects */
    ShardDocuments(Bucket bucket, GroupReplica replica, boolean prune) {
        this.bucket = bucket;
        this.replica = replica;
        this.prune = prune;
    }

    /** Returns the entry of an object whose blocks are stable. Reads from disk. */
    static CatalogObject entry(MetadataImage image, GroupReplica replica, ObjectRow object, long generation) {
        CatalogObject.Builder entry = CatalogObject.newBuilder()
                .setRow(object.toBuilder().setState(ObjectState.OBJECT_STATE_STORED))
                .setGeneration(generation)
                .setTimeIndexedFrom(replica.records().timeIndexedFrom(object.getShardUid()));
        image.stream(object.getStreamUid())
                .ifPresent(stream ->
                        entry.setDataKeys(stream.options().encryption().getKeysCount()));
        // A trim deletes hidden ranges, so the entry must say from where it knows them.
        entry.setFirstOffset(replica.shard(object.getShardUid())
                .map(shard -> shard.offsets().first())
                .orElseThrow(() -> new MillraceException(ErrorCode.RESOURCE_IN_USE, "The shard has left the group.")));
        List<OffsetRange> hidden = replica.records()
                .allHidden(
                        object.getShardUid(),
                        new OffsetRange(
                                Math.max(entry.getFirstOffset(), object.getFromOffset()), object.getToOffset()));
        hidden.forEach(range -> entry.addHiddenBuilder()
                .setFromOffset(Math.max(range.from(), object.getFromOffset()))
                .setToOffset(Math.min(range.to(), object.getToOffset())));
        return entry.build();
    }

    boolean isDue(MetadataImage image) {
        return due(image).findAny().isPresent();
    }

    /** Writes some changes, and returns whether more may be left. */
    boolean step(MetadataImage image) {
        written.keySet().removeIf(uid -> replica.shard(uid).isEmpty());
        List<ShardView> due = due(image).limit(ITEMS_PER_STEP).toList();
        due.forEach(shard -> bucket.inCatalog(catalog -> write(catalog, image, shard)));
        return !due.isEmpty() && replica.log().leadership().ready();
    }

    private Stream<ShardView> due(MetadataImage image) {
        return replica.shards().stream()
                .filter(shard -> shard.offsets().end() > 0
                        // The source may not have noted its last trim before the move, which can stall.
                        && shard.move().role() != MoveState.Role.ADOPTED
                        && image.stream(shard.streamUid())
                                .filter(stream -> stream.status() != StreamStatus.DELETING)
                                .isPresent())
                .filter(shard -> {
                    CatalogShard known = written.get(shard.uid());
                    return known == null || !known.equals(wanted(image, shard, known));
                });
    }

    /** The first offset of a shard that is not tiered changes all the time, and no object depends on it. */
    private CatalogShard wanted(MetadataImage image, ShardView shard, CatalogShard known) {
        boolean tiered = known.getDescribed()
                || TierPolicy.of(image, image.stream(shard.streamUid()).orElseThrow())
                        .uploads()
                || replica.tier().shard(shard.uid()).getObjects() > 0;
        return CatalogShard.newBuilder()
                .setFirstOffset(Math.max(
                        known.getFirstOffset(), tiered ? shard.offsets().first() : 0))
                .setReachedOffset(
                        Math.max(known.getReachedOffset(), shard.offsets().end() / END_STEP * END_STEP))
                // The rows of an arriving shard's objects are still in its former group.
                .setDescribed(known.getDescribed() || (tiered && !shard.move().isMoving()))
                .build();
    }

    private void write(Catalog catalog, MetadataImage image, ShardView shard) {
        String name = Catalog.shard(shard.streamUid(), shard.uid());
        CatalogShard known = Optional.ofNullable(written.get(shard.uid()))
                .or(() -> catalog.get(name, CatalogShard.parser()).flatMap(Catalog.Document::content))
                .orElse(CatalogShard.getDefaultInstance());
        CatalogShard wanted = wanted(image, shard, known);
        if (wanted.getDescribed() && !known.getDescribed() && !describeSome(catalog, image, shard)) {
            wanted = wanted.toBuilder().setDescribed(false).build();
        }
        if (!wanted.equals(known)) {
            catalog.put(
                    name,
                    wanted.getFirstOffset() + wanted.getReachedOffset() / END_STEP + (wanted.getDescribed() ? 1 : 0),
                    wanted,
                    prune);
        }
        written.put(shard.uid(), wanted);
    }

    /** Returns whether all objects of the shard have an entry now. */
    private boolean describeSome(Catalog catalog, MetadataImage image, ShardView shard) {
        List<ObjectRow> objects = replica.tier()
                .storedAfter(
                        shard.uid(),
                        describedBelow.getOrDefault(shard.uid(), shard.offsets().first()),
                        ITEMS_PER_STEP);
        for (ObjectRow object : objects) {
            catalog.add(entry(image, replica, object, shard.generation()));
            describedBelow.put(shard.uid(), object.getToOffset());
        }
        return objects.size() < ITEMS_PER_STEP && replica.shard(shard.uid()).isPresent();
    }
}
