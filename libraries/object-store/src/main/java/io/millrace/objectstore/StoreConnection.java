package io.millrace.objectstore;

/** The way to the buckets of one {@link Place.Target}. Nothing is contacted before the first call to a bucket. Thread-safe. */
@FunctionalInterface
public interface StoreConnection extends AutoCloseable {

    /**
     * Returns a bucket without checking that it exists. It is usable until this connection is closed.
     *
     * @throws ObjectStoreException if the client cannot be configured, for example because no region is known
     */
    ObjectStore bucket(String name, Remedies remedies);

    @Override
    default void close() {}
}
