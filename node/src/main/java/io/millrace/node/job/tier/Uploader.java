package io.millrace.node.job.tier;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.encryption.DataKeys;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.read.ReplicaSpace;
import io.millrace.node.replica.read.StoredRun;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.tier.Bucket;
import io.millrace.node.tier.Chunk;
import io.millrace.node.tier.ObjectDraft;
import io.millrace.node.tier.ObjectNames;
import io.millrace.node.tierstate.TierRows;
import io.millrace.proto.internal.v1.VerifyObjectRequest;
import io.millrace.proto.storage.v1.CatalogObject;
import io.millrace.proto.storage.v1.ObjectRow;
import io.millrace.proto.storage.v1.PlanObject;
import io.millrace.proto.storage.v1.StoreObject;
import io.millrace.proto.storage.v1.TierCommand;
import io.millrace.proto.storage.v1.TieredShardRow;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns blocks into stored objects, on the leader: it plans, writes, has the object verified, and then stores its row.
 * A name is written only by the node that planned it, and always with the same bytes, so a write that arrives late does
 * no harm. Thread-safe, but one shard must have one caller at a time; blocks, and throws {@link MillraceException}.
 */
final class Uploader {
    private static final Logger LOG = LoggerFactory.getLogger(Uploader.class);

    private static final int MIN_CHUNKS = 4;
    /** A shard takes its objects along when it moves, and the logs of two groups have the same indexes. */
    private static final long IDS_PER_GROUP = 10_000_000_000_000L;

    private final ClusterView view;
    private final DataKeys keys;
    private final Bucket bucket;
    private final ObjectVerifier verifier;
    private final TierLog log;
    /** Retries reuse their plan, so that an outage leaves no trail of abandoned ones. */
    private final Map<Long, Upload> unfinished = new ConcurrentHashMap<>();

    private record Upload(ObjectDraft draft, PlanObject plan) {}

    Uploader(ClusterView view, DataKeys keys, Bucket bucket, ObjectVerifier verifier, TierLog log) {
        this.view = view;
        this.keys = keys;
        this.bucket = bucket;
        this.verifier = verifier;
        this.log = log;
    }

    /** Uploads the oldest stable blocks of a shard that are in no object, if there are any. */
    Optional<ObjectRow> uploadNext(GroupReplica replica, ShardView shard, int objectBytes) {
        TieredShardRow row = replica.tier().shard(shard.uid());
        Upload upload = unfinished.remove(shard.uid());
        if (upload == null
                || upload.draft().isOutdated()
                || upload.plan().getGeneration() != shard.generation()
                || upload.plan().getObject().getId()
                        != row.getPlan().getObject().getId()) {
            Optional<ObjectDraft> draft = draft(
                    replica,
                    shard,
                    Math.max(row.getTieredBelow(), shard.offsets().local()),
                    objectBytes);
            if (draft.isEmpty()) {
                return Optional.empty();
            }
            upload = plan(replica, draft.get(), PlanObject.newBuilder().setGeneration(shard.generation()));
        }
        unfinished.put(shard.uid(), upload);
        store(replica, upload);
        return Optional.of(upload.plan().getObject());
    }

    /** Stores an object in place of another one with the same range. */
    void replace(GroupReplica replica, ObjectRow old, ObjectDraft draft) {
        store(replica, plan(replica, draft, PlanObject.newBuilder().setReplacesId(old.getId())));
    }

    ObjectDraft.Builder builder(long streamUid, long shardUid) {
        return new ObjectDraft.Builder(
                view.image().cluster().clusterId(), streamUid, shardUid, block -> keys.decrypt(shardUid, block));
    }

    /** Forgets the unfinished uploads of all other shards. */
    void retain(Set<Long> shardUids) {
        unfinished.keySet().retainAll(shardUids);
    }

    private Optional<ObjectDraft> draft(GroupReplica replica, ShardView shard, long from, int objectBytes) {
        ReplicaSpace space = replica.maintenance().space();
        ObjectDraft.Builder builder = builder(shard.streamUid(), shard.uid());
        int chunkBytes = Math.max(1, Math.min(Chunk.MAX_BYTES, objectBytes / MIN_CHUNKS));
        for (long at = from; at < shard.offsets().stable() && builder.bytes() < objectBytes; ) {
            StoredRun run = space.scan(shard.uid(), at, chunkBytes);
            if (run.generation() != shard.generation() || (builder.bytes() > 0 && run.firstOffset() > at)) {
                throw new MillraceException(ErrorCode.RESOURCE_IN_USE, "The blocks changed while they were read.");
            }
            if (run.blocks().isEmpty()) {
                break;
            }
            long start = at;
            int bytes = run.blocks().stream()
                    .mapToInt(block -> block.bytes().length)
                    .sum();
            builder.add(
                    run.blocks(), () -> space.scan(shard.uid(), start, bytes).blocks());
            at = run.blocks().get(run.blocks().size() - 1).endOffset();
        }
        return builder.bytes() == 0 ? Optional.empty() : Optional.of(builder.build());
    }

    private Upload plan(GroupReplica replica, ObjectDraft draft, PlanObject.Builder plan) {
        long base = Math.multiplyExact(IDS_PER_GROUP, replica.group().value());
        plan.setObject(draft.row().toBuilder().setId(base));
        long id = base + log.commit(replica, TierCommand.newBuilder().setPlan(plan));
        return new Upload(
                draft, plan.setObject(draft.row().toBuilder().setId(id)).build());
    }

    private void store(GroupReplica replica, Upload upload) {
        ObjectRow object = upload.plan().getObject();
        VerifyObjectRequest.Builder verification = VerifyObjectRequest.newBuilder()
                .setGroup(replica.group().value())
                .setObject(object);
        if (upload.plan().getReplacesId() == 0) {
            verification.setGeneration(upload.plan().getGeneration());
        }
        try {
            bucket.write(object, upload.draft());
            verifier.verify(replica.group(), verification.build());
            addToCatalog(replica, upload.plan());
        } catch (MillraceException e) {
            deleteIfAbandoned(replica, object);
            throw e;
        }
        // From here on the object may become stored although the commit fails, so it must never be written again.
        unfinished.remove(object.getShardUid(), upload);
        try {
            log.commit(
                    replica,
                    TierCommand.newBuilder()
                            .setStore(StoreObject.newBuilder()
                                    .setShardUid(object.getShardUid())
                                    .setId(object.getId())));
        } catch (MillraceException e) {
            // A stored object can lack a row here, because a move takes the rows to another group.
            if (e.code() == ErrorCode.RESOURCE_IN_USE || e.code().deniesLeadership()) {
                deleteIfAbandoned(replica, object);
            }
            throw e;
        }
    }

    /** This precedes the commit, so that every stored object can be recovered. */
    private void addToCatalog(GroupReplica replica, PlanObject plan) {
        long generation = plan.getReplacesId() == 0
                ? plan.getGeneration()
                : replica.shard(plan.getObject().getShardUid())
                                .map(ShardView::generation)
                                .orElse(0L)
                        + 1;
        CatalogObject entry = ShardDocuments.entry(view.image(), replica, plan.getObject(), generation);
        bucket.inCatalog(catalog -> catalog.add(entry));
    }

    /**
     * The plan may have been retired and its object deleted before this write arrived, for example by an erasure. This
     * replica has applied the plan, and states only move forward, so an object that is neither planned nor stored here
     * will never be needed. The order of the two lookups matters. No entry that stores the object may be in the log.
     */
    private void deleteIfAbandoned(GroupReplica replica, ObjectRow object) {
        try {
            if (bucket.standing().mayDelete()
                    && TierRows.planned(replica.tier().shard(object.getShardUid())).stream()
                            .noneMatch(it -> it.getId() == object.getId())
                    && replica.tier().current(object).isEmpty()
                    && replica.shard(object.getShardUid()).isPresent()) {
                bucket.delete(object);
            }
        } catch (MillraceException e) {
            LOG.debug("The abandoned object {} is left for later", ObjectNames.key(object), e);
        }
    }
}
