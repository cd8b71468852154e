package io.millrace.backup.place;

import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectStore.Version;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.objectstore.Problem;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/** Frees the space that a bucket with versioning keeps for deleted files. It never deletes a current version. Not thread-safe. */
public final class OldVersions {
    private final ObjectStore store;
    private final String prefix;

    /**
     * What a sweep has done.
     *
     * @param lockedBytes the size of the versions that are left because of a retention period
     * @param obstacle why the bucket may have more of them, or empty
     */
    public record Swept(long freedBytes, long lockedBytes, String obstacle) {
        public static final Swept NOTHING = new Swept(0, 0, "");
    }

    OldVersions(ObjectStore store, String prefix) {
        this.store = store;
        this.prefix = prefix;
    }

    /** Destroys the noncurrent versions and the delete markers of some files, which a predicate selects by their names in the place. */
    public Swept sweep(Predicate<String> isUnwanted) {
        return BackupPlace.translate(() -> {
            try {
                return store.mayKeepVersions() ? destroy(find(isUnwanted)) : Swept.NOTHING;
            } catch (ObjectStoreException e) {
                if (e.problem() == Problem.BUSY || e.problem() == Problem.NO_RESPONSE) {
                    throw e;
                }
                // An operator may withhold these permissions on purpose, and some stores lack the calls.
                return new Swept(
                        0,
                        0,
                        e.problem() == Problem.DENIED
                                ? "that needs s3:ListBucketVersions and s3:DeleteObjectVersion, or Azure's role Storage Blob Data Owner"
                                : String.valueOf(e.getMessage()));
            }
        });
    }

    /** The listing ends before the first deletion, which could invalidate its position. */
    private NavigableMap<String, List<Version>> find(Predicate<String> isUnwanted) {
        NavigableMap<String, List<Version>> found = new TreeMap<>();
        store.visitVersions(prefix, version -> {
            if (version.kind() != Version.Kind.CURRENT
                    && isUnwanted.test(version.key().substring(prefix.length()))) {
                found.computeIfAbsent(version.key(), key -> new ArrayList<>()).add(version);
            }
        });
        return found;
    }

    /** A delete marker goes last, because its deletion would bring back a version that is left. */
    private Swept destroy(NavigableMap<String, List<Version>> found) {
        long freedBytes = 0;
        long lockedBytes = 0;
        for (List<Version> versions : found.values()) {
            versions.sort(Comparator.comparing(version -> version.kind() == Version.Kind.DELETE_MARKER));
            boolean isLocked = false;
            for (Version version : versions) {
                isLocked = isLocked || !destroy(version);
                lockedBytes += isLocked ? version.size() : 0;
                freedBytes += isLocked ? 0 : version.size();
            }
        }
        return new Swept(freedBytes, lockedBytes, "");
    }

    private boolean destroy(Version version) {
        try {
            store.deleteVersion(version);
            return true;
        } catch (ObjectStoreException e) {
            if (e.problem() != Problem.LOCKED) {
                throw e;
            }
            return false;
        }
    }
}
