package io.millrace.node.job.tier;

import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.tier.Bucket;
import io.millrace.node.tierstate.TierRows;
import io.millrace.proto.storage.v1.ForgetObjects;
import io.millrace.proto.storage.v1.ObjectRow;
import io.millrace.proto.storage.v1.TierCommand;
import io.millrace.proto.storage.v1.TieredShardRow;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Deletes retired objects, and then forgets their rows. A restored cluster deletes nothing that another cluster wrote until
 * an operator has adopted it, because that cluster may still be running. Thread-safe; reads from disk.
 */
final class Deletions {
    static final int MAX_OBJECTS = 64;

    private final ClusterView view;
    private final Bucket bucket;
    private final TierLog log;

    Deletions(ClusterView view, Bucket bucket, TierLog log) {
        this.view = view;
        this.bucket = bucket;
        this.log = log;
    }

    /** Returns whether this cluster may delete the objects that a cluster wrote. */
    boolean owns(String clusterId) {
        ClusterInfo cluster = view.image().cluster();
        return clusterId.equals(cluster.clusterId()) || cluster.restore().tierAdopted();
    }

    /** Returns the first objects of a group that were retired by a time and may be deleted. */
    List<ObjectRow> due(GroupReplica replica, long retiredByMillis) {
        List<ObjectRow> due = new ArrayList<>();
        for (String cluster : replica.tier().retiredClusters()) {
            if (owns(cluster) && bucket.standing().mayDelete()) {
                replica.tier()
                        .visitRetired(
                                cluster,
                                object -> object.getRetiredMillis() <= retiredByMillis
                                        && due.size() < MAX_OBJECTS
                                        && due.add(object));
            }
        }
        return due;
    }

    /** Blocks. An object that cannot be deleted keeps its row, and does not hold up the others. */
    void deleteAndForget(GroupReplica replica, List<ObjectRow> objects) {
        ForgetObjects.Builder deleted = ForgetObjects.newBuilder();
        MillraceException failure = null;
        for (ObjectRow object : objects) {
            try {
                // The cluster that planned an object may have stored it after the backup, as the substitute of one that
                // is needed.
                if (!object.getAbandoned()
                        || object.getClusterId().equals(view.image().cluster().clusterId())) {
                    bucket.delete(object);
                }
                deleted.addObjects(object);
            } catch (MillraceException e) {
                boolean again = failure != null;
                failure = e;
                if (again) {
                    break;
                }
            }
        }
        if (deleted.getObjectsCount() > 0) {
            log.commit(replica, TierCommand.newBuilder().setForget(deleted));
        }
        if (failure != null) {
            throw failure;
        }
    }

    /** Returns whether a shard has stored or planned objects that have expired, or was dropped. */
    static boolean hasExpired(GroupReplica replica, TieredShardRow row) {
        long first = replica.shard(row.getShardUid())
                .map(shard -> shard.offsets().first())
                .orElse(Long.MAX_VALUE);
        return Stream.concat(
                        replica.tier().storedAfter(row.getShardUid(), 0, 1).stream(), TierRows.planned(row).stream())
                .anyMatch(object -> object.getToOffset() <= first);
    }
}
