package io.millrace.delivery.sink;

import io.millrace.objectstore.Content;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectStoreException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * A bucket without its {@link ReservedFolders}. Each key is checked when it is used, because records and catalogs choose keys too.
 * Thread-safe.
 *
 * @param owners returns for whom a key is reserved
 */
record OutputStore(ObjectStore store, Function<String, Optional<String>> owners) implements ObjectStore {

    /** Returns a key, or throws if it is reserved. */
    String free(String key) {
        Optional<String> owner = owners.apply(key);
        if (owner.isPresent()) {
            throw new ObjectStoreException("'" + key + "' is in a folder that is reserved for " + owner.get()
                    + "; choose another prefix or bucket");
        }
        return key;
    }

    @Override
    public void write(String key, Content contents, Traits traits) {
        store.write(free(key), contents, traits);
    }

    @Override
    public boolean copy(String source, String key) {
        return store.copy(free(source), free(key));
    }

    @Override
    public boolean exists(String key) {
        return store.exists(free(key));
    }

    @Override
    public List<Entry> entries(String prefix, String after, int max) {
        return store.entries(free(prefix), after, max);
    }

    @Override
    public List<String> folders(String prefix) {
        return store.folders(free(prefix));
    }

    @Override
    public Optional<InputStream> read(String key, long offset, long length) {
        return store.read(free(key), offset, length);
    }

    @Override
    public void delete(String key) {
        store.delete(free(key));
    }

    @Override
    public boolean mayKeepVersions() {
        return store.mayKeepVersions();
    }

    @Override
    public VersionPage versions(String prefix, String position) {
        return store.versions(free(prefix), position);
    }

    @Override
    public Optional<InputStream> readVersion(Version version, long offset, long length) {
        var unused = free(version.key());
        return store.readVersion(version, offset, length);
    }

    @Override
    public void deleteVersion(Version version) {
        var unused = free(version.key());
        store.deleteVersion(version);
    }

    @Override
    public void deleteEmptyFolders(String prefix) {
        store.deleteEmptyFolders(free(prefix));
    }

    @Override
    public void discardInterrupted(String key) {
        if (owners.apply(key).isEmpty()) {
            store.discardInterrupted(key);
        }
    }

    @Override
    public String identity(String key) {
        return store.identity(key);
    }

    /** A record whose partition keys lead to a reserved folder thus goes to the error output, and does not stall its shard. */
    @Override
    public boolean mayBeBlocked(String key) {
        return owners.apply(key).isPresent() || store.mayBeBlocked(key);
    }
}
