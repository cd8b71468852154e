package io.millrace.objectstore;

import java.io.InputStream;
import java.time.Instant;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * A read-only view of a bucket with versioning. Each key has the last version that was written until a time, even if that was deleted
 * or replaced since. Deletions before that time are ignored too, because not every store records them. It needs the permission to list
 * and read versions, and is as thread-safe as its store.
 */
public record PastStore(ObjectStore store, Instant time) implements ObjectStore {
    private void visit(String prefix, Consumer<Version> visitor) {
        try {
            store.visitVersions(prefix, version -> {
                if (version.kind() != Version.Kind.DELETE_MARKER
                        && !version.written().isAfter(time)) {
                    visitor.accept(version);
                }
            });
        } catch (ObjectStoreException e) {
            throw explained(e);
        }
    }

    private static ObjectStoreException explained(ObjectStoreException e) {
        return e.problem() == Problem.DENIED
                ? new ObjectStoreException(
                        Problem.DENIED,
                        e.getMessage()
                                + ". In S3, earlier versions also need s3:ListBucketVersions and s3:GetObjectVersion",
                        e)
                : e;
    }

    private NavigableMap<String, Version> below(String prefix) {
        NavigableMap<String, Version> last = new TreeMap<>();
        visit(
                prefix,
                version -> last.merge(
                        version.key(), version, (one, other) -> other.written().isAfter(one.written()) ? other : one));
        return last;
    }

    @Override
    public boolean exists(String key) {
        return below(key).containsKey(key);
    }

    @Override
    public List<Entry> entries(String prefix, String after, int max) {
        return below(prefix).tailMap(after, false).values().stream()
                .limit(max)
                .map(version -> new Entry(version.key(), version.size()))
                .toList();
    }

    @Override
    public List<String> folders(String prefix) {
        Set<String> folders = new TreeSet<>();
        visit(prefix, version -> {
            int slash = version.key().indexOf('/', prefix.length());
            if (slash >= 0) {
                folders.add(version.key().substring(prefix.length(), slash));
            }
        });
        return List.copyOf(folders);
    }

    @Override
    public Optional<InputStream> read(String key, long offset, long length) {
        Optional<Version> found = Optional.ofNullable(below(key).get(key));
        try {
            return found.flatMap(version -> store.readVersion(version, offset, length));
        } catch (ObjectStoreException e) {
            throw explained(e);
        }
    }

    @Override
    public void write(String key, Content contents, Traits traits) {
        throw readOnly();
    }

    @Override
    public boolean copy(String source, String key) {
        throw readOnly();
    }

    @Override
    public void delete(String key) {
        throw readOnly();
    }

    @Override
    public void discardInterrupted(String key) {
        // This view has written nothing.
    }

    private ObjectStoreException readOnly() {
        return new ObjectStoreException(
                "the bucket as of " + time + " can only be read; leave as-of out of its address");
    }
}
