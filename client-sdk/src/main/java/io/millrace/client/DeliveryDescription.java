package io.millrace.client;

import java.time.Instant;
import java.util.Optional;

/**
 * The definition and status of a delivery.
 *
 * @param name the name of the delivery
 * @param id a random ID assigned at creation; a re-created delivery has a different ID
 * @param version the version, which starts at 1 and increases with each change
 * @param created the creation time
 * @param status the current status
 * @param reason a sentence that explains the status; may be empty
 * @param stream the name of the stream
 * @param start the position at which the delivery started
 * @param format the format in which records are written to objects
 * @param destination the destination bucket and its settings, with defaults filled in for omitted values
 * @param endpoint the URL of the remote system that receives the records, in which case the bucket
 *     receives only undeliverable records; empty if the bucket receives all records
 * @param schema the name of the schema that defines the columns for Parquet or ORC files, or for a
 *     PostgreSQL or Iceberg table; otherwise empty
 * @param decoding how records are converted to JSON, in which case the schema may be a subject; empty if they are not
 * @param envelope what surrounds the row in a record, for files and tables with columns
 */
public record DeliveryDescription(
        String name,
        String id,
        long version,
        Instant created,
        Status status,
        String reason,
        String stream,
        StartPosition start,
        DeliveryFormat format,
        ObjectDestination destination,
        String endpoint,
        String schema,
        Optional<RecordDecoding> decoding,
        RecordEnvelope envelope) {

    /** The status of a delivery. */
    public enum Status {
        /** The delivery is waiting for a server to check the bucket. */
        CREATING,
        /** Records are being delivered. */
        ACTIVE,
        /** The delivery is paused. */
        PAUSED,
        /** The delivery was changed or resumed and is waiting for a server to check the bucket. */
        UPDATING,
        /** The delivery is being deleted, and its workers are stopping. */
        DELETING,
        /** The bucket cannot be used. */
        FAILED
    }
}
