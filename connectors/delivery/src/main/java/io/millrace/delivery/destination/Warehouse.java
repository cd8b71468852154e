package io.millrace.delivery.destination;

import io.millrace.delivery.format.Compression;
import io.millrace.workers.http.EndpointCalls;
import io.millrace.workers.http.EndpointException;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/** A database that loads objects from the delivery's bucket. Implementations are thread-safe, and block. */
public interface Warehouse {
    /**
     * Checks the table and prepares for loads, without loading anything.
     *
     * @param bucketUri the URI by which other programs find the bucket
     * @throws IllegalArgumentException with the cause and the fix, if the warehouse cannot be used
     */
    void check(EndpointCalls calls, String bucketUri);

    /** Returns the contents of a manifest that names these objects. */
    byte[] manifest(String bucket, List<String> keys);

    /** Returns the contents of a manifest that names one object. */
    default byte[] manifest(String bucket, String key) {
        return manifest(bucket, List.of(key));
    }

    /**
     * Loads the objects of a manifest, each under its own ID, unless a load with one of these IDs has been committed.
     *
     * @return the IDs that are now committed: all of them, or at least one that was before
     * @throws EndpointException if none is known to be committed
     */
    Set<UUID> load(EndpointCalls calls, List<UUID> ids, String bucket, String manifest, Compression compression);

    /**
     * Loads the object of a manifest, unless a load with this ID has been committed.
     *
     * @throws EndpointException if no such load is known to be committed
     */
    default void load(EndpointCalls calls, UUID id, String bucket, String manifest, Compression compression) {
        var unused = load(calls, List.of(id), bucket, manifest, compression);
    }
}
