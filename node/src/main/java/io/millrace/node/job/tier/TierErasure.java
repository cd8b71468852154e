package io.millrace.node.job.tier;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.tier.Bucket;
import io.millrace.node.tier.Chunk;
import io.millrace.node.tier.CorruptObjects;
import io.millrace.node.tier.ObjectDraft;
import io.millrace.node.tier.ObjectNames;
import io.millrace.node.tier.ObjectReader;
import io.millrace.node.tier.TieredBlocks;
import io.millrace.proto.storage.v1.ObjectRow;
import io.millrace.proto.storage.v1.ObjectState;
import io.millrace.proto.storage.v1.PlanObject;
import io.millrace.proto.storage.v1.RetireObjects;
import io.millrace.proto.storage.v1.TierCommand;
import io.millrace.proto.storage.v1.TieredShardRow;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * What an erasure does in the bucket: it rewrites the stored objects that contain a key, and deletes abandoned uploads.
 * {@link UnusedObjects} does the rest. Runs on the leader; blocks, and throws {@link MillraceException}.
 */
public final class TierErasure {
    /** An abandoned upload that is younger than this may still arrive, so its row is kept for another deletion. */
    private static final Duration LATE_WRITES = Duration.ofHours(1);

    private final ClusterView view;
    private final TierTask.Parts parts;
    private final TimeSource time;

    TierErasure(ClusterView view, TierTask.Parts parts, TimeSource time) {
        this.view = view;
        this.parts = parts;
        this.time = time;
    }

    /**
     * Passes each block of an object to an editor, and replaces the object if the editor changes any. The chunks that change
     * stay in memory until they are uploaded.
     *
     * @param editor returns blocks with the same offsets, or empty to keep the block
     */
    public void rewrite(
            GroupReplica replica, ObjectRow object, Function<StoredBlock, Optional<List<StoredBlock>>> editor) {
        parts.bucket().standing().problem().ifPresent(problem -> {
            throw new MillraceException(ErrorCode.RESOURCE_IN_USE, "Tiered records cannot be erased now. " + problem);
        });
        try {
            edit(replica, object, editor).ifPresent(draft -> parts.uploader().replace(replica, object, draft));
        } catch (MillraceException e) {
            // The group rejects a replacement if a hold has come or the object has expired meanwhile. The next step
            // sees that.
            throw e.code() == ErrorCode.RESOURCE_IN_USE
                    ? new MillraceException(ErrorCode.UNAVAILABLE, String.valueOf(e.getMessage()), e)
                    : e;
        }
    }

    /** Returns the object as an editor leaves it, or empty if that changes nothing. */
    Optional<ObjectDraft> edit(
            GroupReplica replica, ObjectRow object, Function<StoredBlock, Optional<List<StoredBlock>>> editor) {
        ObjectDraft.Builder builder = parts.uploader().builder(object.getStreamUid(), object.getShardUid());
        boolean[] changed = {false};
        boolean isPartlyLocal = replica.shard(object.getShardUid())
                .filter(shard -> shard.offsets().local() < object.getToOffset())
                .isPresent();
        ObjectReader.Receiver receiver = new ObjectReader.Receiver() {
            @Override
            public void intact(Chunk chunk, List<StoredBlock> blocks) {
                List<StoredBlock> edited = new ArrayList<>();
                boolean differs = false;
                for (StoredBlock block : blocks) {
                    Optional<List<StoredBlock>> replacement = editor.apply(block);
                    differs |= replacement.isPresent();
                    edited.addAll(replacement.orElse(List.of(block)));
                }
                // The replacement evicts the replicas' blocks, which have the keys that a substitute lacks.
                changed[0] |= differs || (isPartlyLocal && !chunk.key().equals(ObjectNames.key(object)));
                builder.add(edited, differs ? () -> edited : () -> download(object, chunk));
            }

            @Override
            public void corrupt(Chunk chunk, MillraceException failure) {
                if (CorruptObjects.skipped(object, chunk.from()).isEmpty()) {
                    throw failure;
                }
                // Bytes that cannot be searched may contain the key.
                changed[0] = true;
                addLost(builder, chunk.from(), chunk.to(), chunk.entry().getLastArrivalMillis());
            }
        };
        if (TieredBlocks.isWhollySkipped(object)) {
            changed[0] = true;
            addLost(builder, object.getFromOffset(), object.getToOffset(), object.getLastArrivalMillis());
        } else {
            read(replica, object, receiver);
        }
        return changed[0] ? Optional.of(builder.build()) : Optional.empty();
    }

    /** Passes each block of an object that can be read to a visitor, and changes nothing. */
    public void search(GroupReplica replica, ObjectRow object, Consumer<StoredBlock> visitor) {
        if (!TieredBlocks.isWhollySkipped(object)) {
            read(replica, object, new ObjectReader.Receiver() {
                @Override
                public void intact(Chunk chunk, List<StoredBlock> blocks) {
                    blocks.forEach(visitor);
                }

                @Override
                public void corrupt(Chunk chunk, MillraceException failure) {
                    if (CorruptObjects.skipped(object, chunk.from()).isEmpty()) {
                        throw failure;
                    }
                }
            });
        }
    }

    /** Returns whether a stored object is not in the bucket under its own key, so that only a substitute can be read. */
    public boolean isMissing(ObjectRow object) {
        return !parts.bucket().call(Bucket.Operation.READ, store -> store.exists(ObjectNames.key(object)));
    }

    /** Returns whether readers do not see a block. */
    public static boolean isHidden(GroupReplica replica, long shardUid, StoredBlock block) {
        return !replica.records()
                .hidden(shardUid, new OffsetRange(block.baseOffset(), block.endOffset()), 1)
                .isEmpty();
    }

    private void read(GroupReplica replica, ObjectRow object, ObjectReader.Receiver receiver) {
        try {
            parts.bucket().read(object, parts.bucket().index(object), receiver);
        } catch (MillraceException e) {
            if (e.code() == ErrorCode.CORRUPT && object.getState() == ObjectState.OBJECT_STATE_STORED) {
                parts.corrupt().found(replica.group(), object, String.valueOf(e.getMessage()));
            }
            throw e;
        }
    }

    private static void addLost(ObjectDraft.Builder builder, long from, long to, long arrivalMillis) {
        List<StoredBlock> placeholders = CorruptObjects.placeholders(from, to, arrivalMillis);
        builder.add(placeholders, () -> placeholders);
    }

    private List<StoredBlock> download(ObjectRow object, Chunk chunk) {
        List<StoredBlock> blocks = new ArrayList<>();
        parts.bucket().read(object, List.of(chunk), (same, found) -> blocks.addAll(found));
        return blocks;
    }

    /**
     * Abandons the uploads of a stream that may contain an erased key, and deletes some of its abandoned objects. No backup names those.
     *
     * @return whether none is left
     */
    public boolean purge(GroupReplica replica, long streamUid) {
        RetireObjects.Builder retirements = RetireObjects.newBuilder();
        for (TieredShardRow row : replica.tier().shards()) {
            boolean stale = row.hasReplacement() || (row.hasPlan() && isStale(replica, row.getPlan()));
            if (row.getStreamUid() == streamUid && stale) {
                retirements.addShardsBuilder().setShardUid(row.getShardUid()).setPlan(true);
            }
        }
        if (retirements.getShardsCount() > 0) {
            parts.log().commit(replica, TierCommand.newBuilder().setRetire(retirements));
            return false;
        }
        List<ObjectRow> settled = new ArrayList<>();
        List<ObjectRow> recent = new ArrayList<>();
        long recentMillis = time.clusterTime().millis() - LATE_WRITES.toMillis();
        for (String cluster : replica.tier().retiredClusters()) {
            boolean deletable = cluster.equals(view.image().cluster().clusterId())
                    && parts.bucket().standing().mayDelete();
            replica.tier().visitRetired(cluster, object -> {
                if (object.getStreamUid() == streamUid && !parts.bucket().isConfigured()) {
                    throw new MillraceException(
                            ErrorCode.RESOURCE_IN_USE,
                            "The keys may remain in " + ObjectNames.key(object) + ", but node " + view.self()
                                    + " has no tier.place; set it on all nodes.");
                }
                if (object.getStreamUid() == streamUid && object.getAbandoned() && deletable) {
                    (object.getRetiredMillis() > recentMillis ? recent : settled).add(object);
                }
                return settled.size() < Deletions.MAX_OBJECTS;
            });
        }
        parts.deletions().deleteAndForget(replica, settled);
        if (settled.size() >= Deletions.MAX_OBJECTS) {
            return false;
        }
        recent.forEach(parts.bucket()::delete);
        return true;
    }

    /** Such a plan has blocks that the erasure has replaced, or did not search because they had expired. */
    private static boolean isStale(GroupReplica replica, PlanObject plan) {
        return replica.shard(plan.getObject().getShardUid())
                .filter(shard -> shard.generation() == plan.getGeneration()
                        && shard.offsets().first() <= plan.getObject().getFromOffset())
                .isEmpty();
    }
}
