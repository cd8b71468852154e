package io.millrace.objectstore;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A bucket of objects. Writes are atomic: an object is either complete or absent, and writing it again replaces it. Implementations are
 * thread-safe. Calls block, and throw {@link ObjectStoreException} when the store is unavailable or returns an error.
 */
public interface ObjectStore {

    /** The maximum that lists all objects. */
    int UNLIMITED = Integer.MAX_VALUE;

    /**
     * Options of a write. Only Amazon S3 supports the first two, and a directory ignores all of them.
     *
     * @param bucketOwner the account that must own the bucket, or empty for any account
     * @param storageClass the storage class of the object, or empty for the store's default
     * @param contentEncoding the Content-Encoding of the object, or empty for none
     */
    record Traits(String bucketOwner, String storageClass, String contentEncoding) {

        public static final Traits NONE = new Traits("", "");

        public Traits(String bucketOwner, String storageClass) {
            this(bucketOwner, storageClass, "");
        }

        public Traits withEncoding(String encoding) {
            return new Traits(bucketOwner, storageClass, encoding);
        }
    }

    /** An object in a listing, with its size in bytes. */
    record Entry(String key, long size) {}

    /**
     * Writes an object durably. If this fails, the object may or may not have been written. Repeating a write succeeds even in a store that
     * forbids replacing objects, provided that the contents are the same.
     */
    void write(String key, Content contents, Traits traits);

    /**
     * Copies an object within the store.
     *
     * @return false if the source is missing or archived, in which case nothing is written
     */
    boolean copy(String source, String key);

    /** Returns whether an object exists. */
    boolean exists(String key);

    /**
     * Lists objects in the order of their keys.
     *
     * @param prefix the prefix of all returned keys
     * @param after the key after which the listing starts, or empty to start at the first key
     * @param max the maximum number of results, or {@link #UNLIMITED}; a shorter result is the end of the listing
     */
    List<Entry> entries(String prefix, String after, int max);

    /** Returns the keys of {@link #entries}. */
    default List<String> list(String prefix, String after, int max) {
        return entries(prefix, after, max).stream().map(Entry::key).toList();
    }

    /**
     * Returns the sorted names of the folders directly below a prefix.
     *
     * @param prefix empty, or ending in a slash
     */
    List<String> folders(String prefix);

    /**
     * Opens a range of an object. The caller closes the stream. The part of the range beyond the end of the object is ignored.
     *
     * @param offset the position of the first byte
     * @param length the maximum number of bytes, at least 1; {@link Long#MAX_VALUE} reads to the end
     * @return empty if the object does not exist
     */
    Optional<InputStream> read(String key, long offset, long length);

    /** Opens a whole object, or returns empty if it does not exist. The caller closes the stream. */
    default Optional<InputStream> read(String key) {
        return read(key, 0, Long.MAX_VALUE);
    }

    /** Writes a whole object, which must exist, to a stream. */
    default void readTo(String key, OutputStream out) {
        try (InputStream in =
                read(key).orElseThrow(() -> new ObjectStoreException("the object " + key + " does not exist"))) {
            in.transferTo(out);
        } catch (IOException e) {
            throw new ObjectStoreException("cannot read the object " + key + ": " + e.getMessage(), e);
        }
    }

    /** Deletes an object if it exists. If this fails, the object may still exist. */
    void delete(String key);

    /** Like {@link #delete}, but returns false if the store's retention policy keeps the object. */
    default boolean deleteUnlessLocked(String key) {
        try {
            delete(key);
            return true;
        } catch (ObjectStoreException e) {
            if (e.problem() != Problem.LOCKED) {
                throw e;
            }
            return false;
        }
    }

    /**
     * A version of an object.
     *
     * @param id the store's name for it; empty for a current object that has none
     * @param size its bytes
     */
    record Version(String key, String id, long size, Instant written, Kind kind) {
        /** A delete marker has no contents, and hides the older versions of its key. Only some stores have those. */
        public enum Kind {
            CURRENT,
            NONCURRENT,
            DELETE_MARKER
        }
    }

    /** Some versions in no particular order, and where their listing continues. */
    record VersionPage(List<Version> versions, Optional<String> next) {}

    /**
     * Lists the versions that can be read, and the delete markers. A store without versioning may list none.
     *
     * @param position where the previous page said that the listing continues, or empty at first; a deletion may invalidate it
     */
    default VersionPage versions(String prefix, String position) {
        return new VersionPage(List.of(), Optional.empty());
    }

    /** Visits all pages of {@link #versions}. */
    default void visitVersions(String prefix, Consumer<Version> visitor) {
        Optional<String> position = Optional.of("");
        while (position.isPresent()) {
            VersionPage page = versions(prefix, position.get());
            page.versions().forEach(visitor);
            position = page.next();
        }
    }

    /** Like {@link #read(String, long, long)}, for a listed version. */
    default Optional<InputStream> readVersion(Version version, long offset, long length) {
        return Optional.empty();
    }

    /** Destroys a noncurrent version or a delete marker, if it exists. */
    default void deleteVersion(Version version) {
        throw new ObjectStoreException("the store cannot delete a version of " + version.key());
    }

    /**
     * Deletes some of the noncurrent versions that a bucket with versioning keeps of deleted and replaced objects.
     *
     * @param position the result of the previous call, or empty at first
     * @return where the next call continues, or nothing if none is left below the prefix
     */
    default Optional<String> deleteOldVersions(String prefix, String position) {
        return Optional.empty();
    }

    /** What one page of a search for noncurrent versions has found, and where the search continues. */
    record VersionSearch(boolean found, Optional<String> next) {}

    /** Like {@link #deleteOldVersions}, but only looks for them. */
    default VersionSearch findOldVersions(String prefix, String position) {
        return new VersionSearch(false, Optional.empty());
    }

    /** Returns false only if the bucket never had versioning. One whose versioning is suspended keeps its versions. */
    default boolean mayKeepVersions() {
        return false;
    }

    /**
     * A retention period, during which the store refuses to destroy an object.
     *
     * @param mode the store's name for who is bound by it
     */
    record Lock(String mode, Instant until) {}

    /**
     * Returns the retention period of an object that exists, such as that of S3 Object Lock.
     *
     * @throws ObjectStoreException with {@link Problem#DENIED} if the object may have one that cannot be read or extended
     */
    default Optional<Lock> lock(String key) {
        return Optional.empty();
    }

    /**
     * Makes an object's retention period last at least as long as one that {@link #lock} has returned.
     *
     * @throws ObjectStoreException with {@link Problem#LOCKED} if the object's own lock prevents that, or has another mode
     */
    default void extendLock(String key, Lock lock) {
        throw new ObjectStoreException("the store cannot lock " + key);
    }

    /**
     * Deletes the folders without objects, in a store that keeps those.
     *
     * @param prefix the topmost folder, ending in a slash
     */
    default void deleteEmptyFolders(String prefix) {}

    /** Removes what interrupted writes of an object left behind. Leftovers only cost space, so a failure is logged and not thrown. */
    void discardInterrupted(String key);

    /** Returns the same value for all keys that may name one object, as {@code a/b} and {@code a//b} do in any store backed by files. */
    default String identity(String key) {
        return key.replaceAll("/+", "/");
    }

    /** Returns whether something in the store may prevent writing a valid key, such as a file in the place of its folder. */
    default boolean mayBeBlocked(String key) {
        return false;
    }
}
