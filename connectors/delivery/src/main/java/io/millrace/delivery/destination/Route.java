package io.millrace.delivery.destination;

import io.millrace.delivery.format.Compression;
import io.millrace.delivery.name.ObjectNames;
import io.millrace.objectstore.ObjectStore;
import java.time.Duration;
import java.util.Optional;

/**
 * Where and when the records of a delivery are written.
 *
 * @param output the form in which records leave
 * @param bucket receives the objects, including the error output
 * @param names names the objects
 * @param traits owner and storage class of the objects
 * @param compression of all objects
 * @param freshness the longest time from a range's first record to its end
 * @param size bytes of records after which a range ends, unless the previous one is still being written
 * @param backup also receives every record unchanged; empty if there is none
 */
public record Route(
        Output output,
        String bucket,
        ObjectNames names,
        ObjectStore.Traits traits,
        Compression compression,
        Duration freshness,
        long size,
        Optional<Backup> backup) {

    /** Returns the route for records of the error output: they are sent once, and have been backed up already. */
    public Route forRedelivery() {
        return new Route(
                output.withoutRetries(), bucket, names, traits, compression, freshness, size, Optional.empty());
    }

    public Route withFreshnessAtMost(Duration limit) {
        Duration shorter = freshness.compareTo(limit) < 0 ? freshness : limit;
        return new Route(output, bucket, names, traits, compression, shorter, size, backup);
    }

    public Route withOutput(Output other) {
        return new Route(other, bucket, names, traits, compression, freshness, size, backup);
    }
}
