package io.millrace.node.job.tier;

import io.millrace.common.env.RandomSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.tier.Bucket;
import io.millrace.node.tier.ObjectDraft;
import io.millrace.node.tier.ObjectNames;
import io.millrace.node.tier.Substitutes;
import io.millrace.node.tier.TierOwners;
import io.millrace.node.tier.TierStanding;
import io.millrace.node.tierstate.TierRows;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.objectstore.Problem;
import io.millrace.proto.storage.v1.ObjectRow;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Erases keys from the objects of a stream that no reader uses (ADR 0115): replaced and expired ones, those of a deleted stream with
 * the same name, and those that a lost cluster uploaded after its last backup. It goes by listings, because many have no row.
 *
 * <p>Earlier backups may need the other records of such an object. It is therefore deleted only when it has a {@link Substitutes
 * substitute}: a stored object with the same offsets, or a verified revision without the keys. Revisions have rising numbers, and one
 * is deleted only in favor of a higher one or because it is corrupt, so concurrent erasures cannot delete the last.
 *
 * <p>Runs on a leader; blocks, and throws {@link MillraceException}.
 */
public final class UnusedObjects {
    private static final int PAGE = 1000;

    private final ClusterView view;
    private final TierTask.Parts parts;
    private final Bucket bucket;
    private final TierErasure erasure;
    private final RandomSource random;

    /**
     * A part of a folder's listing.
     *
     * @param objects for each object, those of its revisions that exist, oldest first
     * @param next the key after which the listing continues, or empty at its end
     */
    public record Listing(List<List<ObjectRow>> objects, Optional<String> next) {}

    UnusedObjects(ClusterView view, TierTask.Parts parts, TierErasure erasure, RandomSource random) {
        this.view = view;
        this.parts = parts;
        this.erasure = erasure;
        this.random = random;
        bucket = parts.bucket();
    }

    /** Returns whether this server has yet to find out if it may delete objects. */
    public boolean isUnconfirmed() {
        return bucket.standing().state() == TierStanding.State.UNCONFIRMED;
    }

    /** Returns the folders in which any cluster of this tier may have objects of streams with a name or with these UIDs. */
    public NavigableSet<String> folders(String streamName, Set<Long> knownUids) {
        ClusterInfo own = view.image().cluster();
        Set<String> clusters = new TreeSet<>(lineage());
        clusters.add(own.clusterId());
        clusters.addAll(bucket.call(
                        Bucket.Operation.READ,
                        store -> TierOwners.lastSeen(store, own.tier().marker()))
                .keySet());
        Set<Long> uids = new TreeSet<>(knownUids);
        // A copy of this cluster may have given the name to a UID that means another stream here.
        clusters.stream()
                .flatMap(cluster -> parts.labels().uids(cluster, streamName).stream())
                .filter(uid -> view.image().stream(uid).isEmpty())
                .forEach(uids::add);
        return clusters.stream()
                .flatMap(cluster -> uids.stream().map(uid -> ObjectNames.folder(cluster, uid)))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    public Listing list(String folder, String after) {
        List<ObjectStore.Entry> page = bucket.call(Bucket.Operation.READ, store -> store.entries(folder, after, PAGE));
        List<List<ObjectRow>> objects = List.copyOf(page.stream()
                .flatMap(entry -> ObjectNames.parse(entry).stream())
                .collect(Collectors.groupingBy(ObjectNames::baseKey, LinkedHashMap::new, Collectors.toList()))
                .values());
        if (page.size() < PAGE) {
            return new Listing(objects, Optional.empty());
        }
        // The revisions of the last object may continue on the next page.
        return objects.size() < 2
                ? new Listing(objects, Optional.of(page.get(PAGE - 1).key()))
                : new Listing(
                        objects.subList(0, objects.size() - 1),
                        Optional.of(after(objects.get(objects.size() - 2).get(0))));
    }

    /** Returns a key that sorts between all revisions of an object and the next object. */
    public static String after(ObjectRow object) {
        return ObjectNames.baseKey(object) + ".z";
    }

    /**
     * Returns whether a listed object is planned, or stored with retained records. The replica must have applied all entries from before
     * the listing. States only move forward, so the order of the two lookups matters.
     */
    public static boolean isUsed(GroupReplica replica, ObjectRow listed) {
        Predicate<ObjectRow> same = row -> ObjectNames.key(row).equals(ObjectNames.key(listed));
        return replica.shard(listed.getShardUid())
                        .filter(shard -> shard.offsets().first() < listed.getToOffset())
                        .isPresent()
                && (TierRows.planned(replica.tier().shard(listed.getShardUid())).stream()
                                .anyMatch(same)
                        || replica.tier().current(listed).filter(same).isPresent());
    }

    /**
     * Erases the keys from the revisions of one unused object.
     *
     * @param editor see {@link TierErasure#rewrite}
     * @return sentences that say why the keys may remain there, or empty if they do not
     */
    public Optional<String> erase(
            GroupReplica replica,
            List<ObjectRow> revisions,
            Function<StoredBlock, Optional<List<StoredBlock>>> editor) {
        Optional<ObjectRow> newest =
                bucket.call(Bucket.Operation.READ, store -> Substitutes.lastIntact(store, revisions, row -> true));
        Optional<ObjectDraft> draft;
        try {
            draft = newest.flatMap(object -> erasure.edit(replica, object, editor));
        } catch (MillraceException e) {
            if (e.code() == ErrorCode.KEY_NOT_FOUND) {
                return Optional.of(unsearchable(revisions.get(0), e));
            }
            if (e.code() != ErrorCode.CORRUPT) {
                throw e;
            }
            return discardUnreadable(replica, revisions);
        }
        if (newest.isEmpty()) {
            return discardUnreadable(replica, revisions);
        }
        ObjectRow object = newest.get();
        if (draft.isEmpty() && revisions.size() == 1) {
            return Optional.empty();
        }
        String remains = "The object " + ObjectNames.key(object) + " has a key. ";
        Optional<String> obstacle = obstacle(replica, object.getClusterId());
        if (obstacle.isPresent()) {
            return Optional.of(remains + obstacle.get());
        }
        if (draft.isEmpty()) {
            delete(revisions.stream()
                    .filter(it -> !it.getRevision().equals(object.getRevision()))
                    .toList());
            return Optional.empty();
        }
        if (storedSubstitute(replica, object)
                .filter(stored -> Substitutes.haveSameOrigin(stored, object))
                .isEmpty()) {
            revise(revisions.get(revisions.size() - 1), draft.get());
        }
        delete(revisions);
        return Optional.empty();
    }

    /**
     * Deletes some noncurrent versions in a folder, and returns where that continues. A version cannot be rewritten, and no backup
     * counts on one.
     *
     * @param remains is told unless it is certain that no version is left
     */
    public Optional<String> deleteOldVersions(
            GroupReplica replica, String folder, String position, Consumer<String> remains) {
        Optional<String> obstacle = obstacle(replica, folder.substring(0, folder.indexOf('/')));
        return bucket.call(Bucket.Operation.READ, store -> {
            try {
                if (obstacle.isEmpty()) {
                    return store.deleteOldVersions(folder, position);
                }
                ObjectStore.VersionSearch search = store.findOldVersions(folder, position);
                if (!search.found()) {
                    return search.next();
                }
                remains.accept("The bucket keeps noncurrent versions below " + folder + ". " + obstacle.get());
            } catch (ObjectStoreException e) {
                if (store.mayKeepVersions()) {
                    remains.accept("The bucket may keep noncurrent versions below " + folder + ". "
                            + (e.problem() == Problem.DENIED
                                    ? "Finding and deleting them needs s3:ListBucketVersions and s3:DeleteObjectVersion, and no Object Lock."
                                            + " If the bucket never had versioning, s3:GetBucketVersioning is enough."
                                    : "They cannot be deleted: " + e.getMessage() + "."));
                }
            }
            return Optional.empty();
        });
    }

    /** The folder of a stream that exists has objects in use, so it must not be called unused. */
    private String unsearchable(ObjectRow object, MillraceException reason) {
        String records = view.image().stream(object.getStreamUid()).isPresent()
                ? "in the object " + ObjectNames.key(object)
                : "below " + ObjectNames.folder(object.getClusterId(), object.getStreamUid());
        return "The records " + records + " cannot be searched. " + reason.getMessage()
                + " This cluster does not read them, but other backups may need them.";
    }

    private Optional<String> discardUnreadable(GroupReplica replica, List<ObjectRow> revisions) {
        ObjectRow object = revisions.get(0);
        if (revisions.stream().noneMatch(this::exists)) {
            throw new MillraceException(
                    ErrorCode.UNAVAILABLE, "An object was deleted while it was searched; try again.");
        }
        if (obstacle(replica, object.getClusterId()).isEmpty()
                && storedSubstitute(replica, object).isPresent()) {
            delete(revisions);
            return Optional.empty();
        }
        return Optional.of(
                "The object " + ObjectNames.key(object)
                        + " is corrupt, so it cannot be searched. This cluster does not read it, but an earlier backup may need its intact parts.");
    }

    private Optional<String> obstacle(GroupReplica replica, String writer) {
        if (!writer.equals(view.image().cluster().clusterId())
                && !lineage().contains(writer)
                && !replica.tier().retiredClusters().contains(writer)) {
            return Optional.of(
                    "Cluster " + writer
                            + " was restored from a backup and wrote it. Erase the keys there too. If it was only a rehearsal, and none of its own backups was restored, its folder can be deleted with all versions.");
        }
        return parts.deletions().owns(writer)
                ? bucket.standing().problem()
                : Optional.of("This restored cluster only reads the objects of cluster " + writer
                        + ". If that cluster is gone for good, run `millrace tier adopt`.");
    }

    private Optional<ObjectRow> storedSubstitute(GroupReplica replica, ObjectRow object) {
        return replica.tier()
                .objectAt(object.getShardUid(), object.getFromOffset())
                .filter(stored -> stored.getFromOffset() == object.getFromOffset()
                        && stored.getToOffset() == object.getToOffset()
                        && !ObjectNames.key(stored).equals(ObjectNames.baseKey(object)))
                .filter(this::exists);
    }

    private void revise(ObjectRow last, ObjectDraft draft) {
        ObjectRow revision = draft.row().toBuilder()
                .setClusterId(last.getClusterId())
                .setId(last.getId())
                .setRevision(ObjectNames.nextRevision(last, random.nextLong()))
                .build();
        bucket.write(revision, draft);
        try {
            bucket.read(revision, bucket.index(revision), (chunk, blocks) -> {});
        } catch (MillraceException e) {
            throw new MillraceException(
                    ErrorCode.UNAVAILABLE, "A rewritten object could not be read back. " + e.getMessage(), e);
        }
    }

    private boolean exists(ObjectRow object) {
        return bucket.call(Bucket.Operation.READ, store -> store.exists(ObjectNames.key(object)));
    }

    private void delete(List<ObjectRow> objects) {
        objects.forEach(object -> bucket.run(Bucket.Operation.DELETE, store -> store.delete(ObjectNames.key(object))));
    }

    private List<String> lineage() {
        return bucket.call(
                        Bucket.Operation.READ,
                        store -> TierOwners.read(
                                store, view.image().cluster().tier().marker()))
                .lineage();
    }
}
