package io.millrace.delivery.destination;

import io.millrace.common.schema.Schema;
import io.millrace.delivery.format.RecordFormat;
import io.millrace.delivery.parquet.OrcLayout;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.function.BiFunction;

/** The form in which records leave a delivery. The forms are fixed; any {@link Destination} chooses one of them. */
public sealed interface Output {

    /** Limit on the bytes of records in an object, before compression. */
    long MAX_OBJECT_BYTES = 128L << 20;

    /** The retry duration of a delivery whose user has set none. */
    Duration UNLIMITED = ChronoUnit.FOREVER.getDuration();

    /** How payloads are validated and buffered. */
    RecordFormat format();

    /** Limit on the bytes of a range that has more than one record. A range may grow to it while the previous one is being written. */
    default long maxBytes() {
        return MAX_OBJECT_BYTES;
    }

    /** Limit on the number of payloads in a range. */
    default long maxPayloads() {
        return Long.MAX_VALUE;
    }

    /** The columns of the files, or empty if the output is not a table. */
    default Optional<Schema> schema() {
        return Optional.empty();
    }

    /** The system that receives the records, or empty if they are written to the bucket. */
    default Optional<Recipient> recipient() {
        return Optional.empty();
    }

    /** How long the pauses between the attempts to send a batch may be in total. */
    default Duration retryDuration() {
        return Duration.ZERO;
    }

    /** Returns an output that sends each batch only once. */
    default Output withoutRetries() {
        return this;
    }

    /** Objects in the bucket, in which the payloads follow each other. */
    record Plain(RecordFormat format) implements Output {}

    /** Parquet files in the bucket. */
    record Parquet(Schema columns) implements Output {

        @Override
        public RecordFormat format() {
            return RecordFormat.JSON;
        }

        @Override
        public Optional<Schema> schema() {
            return Optional.of(columns);
        }
    }

    /** ORC files in the bucket. */
    record Orc(Schema columns, OrcLayout layout) implements Output {
        public Orc {
            layout.check(columns);
        }

        @Override
        public RecordFormat format() {
            return RecordFormat.JSON;
        }

        @Override
        public Optional<Schema> schema() {
            return Optional.of(columns);
        }
    }

    /**
     * Rows of a table, to which each server appends the records of all its shards together.
     *
     * @param sinks creates a sink for the table without contacting it
     */
    record Table(BiFunction<Route, TableSink.Context, TableSink> sinks) implements Output {
        @Override
        public RecordFormat format() {
            return RecordFormat.JSON;
        }
    }

    /**
     * Objects in the bucket, which a warehouse then loads.
     *
     * @param manifests the folder of their manifests, with its slash
     * @param failures the folder of the loads that were given up
     */
    record Staged(RecordFormat format, Warehouse warehouse, Duration retryDuration, String manifests, String failures)
            implements Output {}

    /** Batches that are sent to another system. The bucket receives only the records that this system does not accept. */
    record Remote(Recipient to, Duration retryDuration) implements Output {

        @Override
        public RecordFormat format() {
            return to.format();
        }

        @Override
        public long maxBytes() {
            return to.maxBytes();
        }

        @Override
        public long maxPayloads() {
            return to.maxRecords();
        }

        @Override
        public Optional<Recipient> recipient() {
            return Optional.of(to);
        }

        @Override
        public Output withoutRetries() {
            return new Remote(to, Duration.ZERO);
        }
    }
}
