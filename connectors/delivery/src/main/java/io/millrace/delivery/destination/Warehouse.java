package io.millrace.delivery.destination;

import io.millrace.delivery.format.Compression;
import io.millrace.workers.http.EndpointCalls;
import io.millrace.workers.http.EndpointException;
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

    /** Returns the contents of a manifest that names one object. */
    byte[] manifest(String bucket, String key);

    /**
     * Loads the object of a manifest, unless a load with this ID has been committed.
     *
     * @throws EndpointException if no such load is known to be committed
     */
    void load(EndpointCalls calls, UUID id, String bucket, String manifest, Compression compression);
}
