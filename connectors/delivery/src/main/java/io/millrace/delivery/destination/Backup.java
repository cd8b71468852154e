package io.millrace.delivery.destination;

import io.millrace.delivery.format.Compression;
import io.millrace.delivery.name.ObjectNames;

/**
 * Where records go as they came in, whatever becomes of them at the destination.
 *
 * @param bucket where objects go
 * @param names names of objects
 * @param compression of the objects
 */
public record Backup(String bucket, ObjectNames names, Compression compression) {

    /** The destination may have the same bucket and prefix, so the name tells this object from that with the delivered records. */
    public String key(ObjectNames.Origin origin) {
        return names.records(new ObjectNames.Origin(origin.stream(), origin.millis(), origin.unique() + "/source"));
    }
}
