package io.millrace.node.job.tier;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.tier.Bucket;
import io.millrace.node.tier.CorruptObjects;
import io.millrace.node.tier.ObjectNames;
import io.millrace.node.tier.TieredBlocks;
import io.millrace.node.tierstate.TierRows;
import io.millrace.proto.storage.v1.ObjectRow;
import io.millrace.proto.storage.v1.RetireObjects;
import io.millrace.proto.storage.v1.ShardRetirement;
import io.millrace.proto.storage.v1.TierCommand;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides how far a shard is evicted. A day may pass between an upload and its eviction, so an object must have been seen
 * in the bucket recently. One that has disappeared is uploaded again while the replicas still have its blocks. Thread-safe.
 */
final class Evictions {
    private static final Logger LOG = LoggerFactory.getLogger(Evictions.class);
    private static final Duration RECENT = Duration.ofMinutes(1);
    /** Longer than any backup and the transactions that were open when it began. */
    private static final Duration SETTLED_AFTER = Duration.ofDays(7);

    /** Limits the objects of a shard that one run passes. */
    private static final int MAX_OBJECTS = 256;

    private final Bucket bucket;
    private final CorruptObjects corrupt;
    private final TierLog log;
    private final TimeSource time;
    private final RangeSizes localSizes = new RangeSizes();
    private final Map<String, Long> seenNanos = new ConcurrentHashMap<>();

    /**
     * What can be evicted of a shard.
     *
     * @param offset the blocks below this offset can be evicted now
     * @param unseen the objects that must be seen before more can
     */
    record Next(long offset, List<ObjectRow> unseen) {}

    Evictions(Bucket bucket, CorruptObjects corrupt, TierLog log, TimeSource time) {
        this.bucket = bucket;
        this.corrupt = corrupt;
        this.log = log;
        this.time = time;
    }

    /** Reads from disk. */
    Next next(GroupReplica replica, ShardView shard, TierRules rules) {
        long local = shard.offsets().local();
        long target = Math.max(byAge(replica, shard, rules), bySize(replica, shard, rules));
        List<ObjectRow> unseen = new ArrayList<>();
        long[] offset = {local};
        int[] left = {MAX_OBJECTS};
        if (target > local) {
            replica.tier().visitStored(shard.uid(), local, object -> {
                if (!TieredBlocks.isWhollySkipped(object) && !isRecent(seenNanos.get(ObjectNames.key(object)))) {
                    unseen.add(object);
                } else if (unseen.isEmpty()) {
                    offset[0] = Math.min(target, object.getToOffset());
                }
                return object.getToOffset() < target && --left[0] > 0;
            });
        }
        return new Next(offset[0], unseen);
    }

    /** Returns the offset below which no restore of a running backup would have to abort a transaction. Reads from disk. */
    long settledBelow(GroupReplica replica, ShardView shard) {
        long oldest = time.clusterTime().expiryMillis() - SETTLED_AFTER.toMillis();
        long local = shard.offsets().local();
        return replica.tier()
                .search(shard.uid(), 0, object -> object.getLastArrivalMillis() >= oldest)
                .map(object -> Math.min(local, object.getFromOffset()))
                .orElse(local);
    }

    private long byAge(GroupReplica replica, ShardView shard, TierRules rules) {
        long oldest = time.clusterTime().millis() - rules.retentionMillis();
        long local = shard.offsets().local();
        return replica.tier()
                .objectAt(shard.uid(), local)
                .filter(object ->
                        replica.records().arrivedBy(shard.uid(), local, object.getFirstArrivalMillis()) < oldest)
                .map(object -> replica.maintenance().space().offsetAt(shard.uid(), oldest))
                .orElse(local);
    }

    /** As in Kafka, a shard keeps at least its limit. */
    private long bySize(GroupReplica replica, ShardView shard, TierRules rules) {
        long limit = rules.policy().localRetentionBytes();
        long offset = shard.offsets().local();
        if (limit >= 0) {
            long bytes = localSizes
                    .of(replica, shard, new OffsetRange(offset, shard.offsets().end()))
                    .map(RangeSizes.Size::bytes)
                    .orElse(0L);
            for (ObjectRow object : replica.tier().storedAfter(shard.uid(), offset, MAX_OBJECTS)) {
                bytes = Math.max(0, bytes - object.getIndexPosition());
                if (bytes < limit) {
                    break;
                }
                offset = object.getToOffset();
            }
        }
        return offset;
    }

    /** Reads the indexes of objects, up to the first one that is missing or corrupt. Blocks. */
    void see(GroupReplica replica, List<ObjectRow> objects) {
        for (ObjectRow object : objects) {
            try {
                bucket.index(object);
                seen(object);
            } catch (MillraceException e) {
                if (e.code() != ErrorCode.CORRUPT) {
                    throw e;
                }
                uploadAgain(replica, object, e);
                return;
            }
        }
    }

    private void uploadAgain(GroupReplica replica, ObjectRow object, MillraceException reason) {
        log.commit(
                replica,
                TierCommand.newBuilder()
                        .setRetire(RetireObjects.newBuilder()
                                .addShards(ShardRetirement.newBuilder()
                                        .setShardUid(object.getShardUid())
                                        .setCopiesFrom(object.getFromOffset()))));
        if (replica.tier().current(object).isPresent()) {
            // A hold only delays the new upload. Records that are all on disk must not be offered for skipping.
            if (replica.shard(object.getShardUid())
                    .filter(shard -> TierRows.isNeeded(shard.offsets(), object))
                    .isEmpty()) {
                throw new MillraceException(
                        ErrorCode.UNAVAILABLE,
                        "The object " + ObjectNames.key(object)
                                + " is missing or corrupt. Its records are still on disk, and are uploaded again after the running backup or move.",
                        reason);
            }
            corrupt.found(replica.group(), object, String.valueOf(reason.getMessage()));
            throw reason;
        }
        LOG.warn("{}: {} Its records are still on disk and are uploaded again.", replica.group(), reason.getMessage());
    }

    void seen(ObjectRow object) {
        seenNanos.put(ObjectNames.key(object), time.monotonicNanos());
    }

    /** @param shardUids the shards that this node still tiers */
    void expire(Set<Long> shardUids) {
        localSizes.retain(shardUids);
        seenNanos.values().removeIf(nanos -> !isRecent(nanos));
    }

    private boolean isRecent(@Nullable Long nanos) {
        return nanos != null && time.monotonicNanos() - nanos < RECENT.toNanos();
    }
}
