package io.millrace.client;

import java.util.Map;
import java.util.Optional;

/**
 * The definition of a delivery to create.
 *
 * @param name the name of the delivery: 1 to 64 characters from {@code [a-zA-Z0-9_.-]}
 * @param stream the name of the stream
 * @param start the position at which to start: {@link StartPosition#trimHorizon()}, {@link StartPosition#latest()} or a
 *     timestamp
 * @param format the format in which records are written to objects
 * @param schema the name of the schema that defines the columns for Parquet or ORC files, or for a
 *     PostgreSQL or Iceberg table; otherwise empty
 * @param destination the destination bucket and its settings
 * @param remote the system that receives the records, in which case the bucket receives only records that it
 *     rejects; empty if the bucket receives all records
 * @param tags the tags by key
 * @param decoding how records are converted to JSON, in which case the schema may be a subject; empty if they are not
 * @param envelope what surrounds the row in a record, for files and tables with columns
 */
public record NewDelivery(
        String name,
        String stream,
        StartPosition start,
        DeliveryFormat format,
        String schema,
        ObjectDestination destination,
        Optional<? extends RemoteDestination> remote,
        Map<String, String> tags,
        Optional<RecordDecoding> decoding,
        RecordEnvelope envelope) {

    /**
     * Creates an instance whose envelopes are detected.
     *
     * @param name see {@link #name()}
     * @param stream see {@link #stream()}
     * @param start see {@link #start()}
     * @param format see {@link #format()}
     * @param schema see {@link #schema()}
     * @param destination see {@link #destination()}
     * @param remote see {@link #remote()}
     * @param tags see {@link #tags()}
     * @param decoding see {@link #decoding()}
     */
    public NewDelivery(
            String name,
            String stream,
            StartPosition start,
            DeliveryFormat format,
            String schema,
            ObjectDestination destination,
            Optional<? extends RemoteDestination> remote,
            Map<String, String> tags,
            Optional<RecordDecoding> decoding) {
        this(name, stream, start, format, schema, destination, remote, tags, decoding, RecordEnvelope.AUTO);
    }

    /**
     * Creates an instance without decoding.
     *
     * @param name see {@link #name()}
     * @param stream see {@link #stream()}
     * @param start see {@link #start()}
     * @param format see {@link #format()}
     * @param schema see {@link #schema()}
     * @param destination see {@link #destination()}
     * @param remote see {@link #remote()}
     * @param tags see {@link #tags()}
     */
    public NewDelivery(
            String name,
            String stream,
            StartPosition start,
            DeliveryFormat format,
            String schema,
            ObjectDestination destination,
            Optional<? extends RemoteDestination> remote,
            Map<String, String> tags) {
        this(name, stream, start, format, schema, destination, remote, tags, Optional.empty());
    }

    /**
     * Creates a definition, copying the tags.
     *
     * @param name the name of the delivery: 1 to 64 characters from {@code [a-zA-Z0-9_.-]}
     * @param stream the name of the stream
     * @param start the position at which to start: {@link StartPosition#trimHorizon()}, {@link StartPosition#latest()}
     *     or a timestamp
     * @param format the format in which records are written to objects
     * @param schema the name of the schema that defines the columns
     * @param destination the destination bucket and its settings
     * @param remote the system that receives the records, or empty if the bucket receives them
     * @param tags the tags by key
     * @param decoding how records are converted to JSON, or empty if they are not
     * @param envelope what surrounds the row in a record
     */
    public NewDelivery {
        tags = Map.copyOf(tags);
    }

    /**
     * Creates the definition of a delivery to a bucket.
     *
     * @param name the name of the delivery: 1 to 64 characters from {@code [a-zA-Z0-9_.-]}
     * @param stream the name of the stream
     * @param start the position at which to start reading
     * @param format the format in which records are written to objects
     * @param destination the destination bucket and its settings
     * @param tags the tags by key
     */
    public NewDelivery(
            String name,
            String stream,
            StartPosition start,
            DeliveryFormat format,
            ObjectDestination destination,
            Map<String, String> tags) {
        this(name, stream, start, format, "", destination, Optional.empty(), tags);
    }

    /** {@return the search index that receives the records, or empty if the destination is of another kind} */
    public Optional<SearchDestination> search() {
        return remote.filter(SearchDestination.class::isInstance).map(SearchDestination.class::cast);
    }

    /**
     * {@return the same definition, but with records converted to JSON first}
     *
     * @param value the registry that has the schemas of the records
     */
    public NewDelivery withDecoding(RecordDecoding value) {
        return new NewDelivery(
                name, stream, start, format, schema, destination, remote, tags, Optional.of(value), envelope);
    }

    /**
     * {@return the same definition, but with a known envelope}
     *
     * @param value what surrounds the row in a record
     */
    public NewDelivery withEnvelope(RecordEnvelope value) {
        return new NewDelivery(name, stream, start, format, schema, destination, remote, tags, decoding, value);
    }
}
