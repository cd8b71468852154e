package io.millrace.server.tier;

import io.millrace.common.metadata.ClusterInfo;
import io.millrace.node.tier.TierStanding;
import io.millrace.objectstore.Content;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectStore.Traits;
import io.millrace.objectstore.ObjectStoreException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The tier as a node may use it (ADR 0098). A place without the cluster's marker, such as an unmounted directory, is unavailable
 * instead of empty. The objects of other clusters change only after their adoption. Each deletion first asks the tier who owns it.
 * Thread-safe.
 */
public final class GuardedStore implements ObjectStore {
    private final ObjectStore store;
    private final Supplier<ClusterInfo> cluster;
    private final TierOwnership ownership;

    public GuardedStore(ObjectStore store, Supplier<ClusterInfo> cluster, TierOwnership ownership) {
        this.ownership = ownership;
        this.store = store;
        this.cluster = cluster;
    }

    /** Throws {@link ObjectStoreException} unless the store is the one on which the servers have agreed. */
    public static void requireMarker(ObjectStore store, String marker) {
        if (marker.isEmpty()) {
            throw new ObjectStoreException("the servers have not agreed on tier.place yet; see `millrace tier status`");
        }
        if (!store.exists(marker)) {
            throw new ObjectStoreException("tier.place is not this cluster's tier, because it lacks the object "
                    + marker + "; correct tier.place, mount its directory, or copy all objects there");
        }
    }

    private void requireMarker() {
        requireMarker(store, cluster.get().tier().marker());
    }

    private void requireOwn(String key) {
        if (!cluster.get().restore().tierAdopted()
                && !key.startsWith(cluster.get().clusterId() + "/")) {
            throw new ObjectStoreException(
                    "the object " + key + " belongs to another cluster; see `millrace tier adopt`");
        }
    }

    private void requireDeletable(String key) {
        requireOwn(key);
        TierStanding standing = ownership.refresh();
        if (!standing.mayDelete()) {
            throw notSole(standing);
        }
    }

    /** A copy of this cluster may choose the same key for other records. */
    private void requireWritable(String key) {
        requireOwn(key);
        requireMarker();
        TierStanding standing = ownership.standing();
        if (!standing.mayEvict() || (!standing.mayDelete() && store.exists(key))) {
            throw notSole(standing);
        }
    }

    private static ObjectStoreException notSole(TierStanding standing) {
        return new ObjectStoreException(standing.problem()
                .orElse("this server has just started, and is checking that no copy of it uses the tier"));
    }

    @Override
    public void write(String key, Content contents, Traits traits) {
        requireWritable(key);
        store.write(key, contents, traits);
    }

    @Override
    public boolean copy(String source, String key) {
        requireWritable(key);
        return store.copy(source, key);
    }

    @Override
    public boolean exists(String key) {
        boolean exists = store.exists(key);
        // Nodes ask this to see whether the store responds, also before there is a marker.
        if (!exists && cluster.get().tier().exists()) {
            requireMarker();
        }
        return exists;
    }

    @Override
    public List<Entry> entries(String prefix, String after, int max) {
        requireMarker();
        return store.entries(prefix, after, max);
    }

    @Override
    public List<String> folders(String prefix) {
        requireMarker();
        return store.folders(prefix);
    }

    @Override
    public Optional<InputStream> read(String key, long offset, long length) {
        Optional<InputStream> found = store.read(key, offset, length);
        if (found.isEmpty()) {
            requireMarker();
        }
        return found;
    }

    @Override
    public void delete(String key) {
        requireDeletable(key);
        store.delete(key);
    }

    @Override
    public Optional<String> deleteOldVersions(String prefix, String position) {
        requireDeletable(prefix);
        return store.deleteOldVersions(prefix, position);
    }

    @Override
    public VersionSearch findOldVersions(String prefix, String position) {
        return store.findOldVersions(prefix, position);
    }

    @Override
    public boolean mayKeepVersions() {
        return store.mayKeepVersions();
    }

    @Override
    public void discardInterrupted(String key) {
        ClusterInfo info = cluster.get();
        if (info.restore().tierAdopted() || key.startsWith(info.clusterId() + "/")) {
            store.discardInterrupted(key);
        }
    }
}
