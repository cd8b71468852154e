package io.millrace.delivery.metrics;

import io.prometheus.client.CollectorRegistry;
import io.prometheus.client.Counter;
import io.prometheus.client.Gauge;
import java.util.List;
import java.util.function.LongSupplier;

/** What the deliveries of a server have done, by delivery and stream. Thread-safe. */
public final class DeliveryMetrics {

    private static final String[] LABELS = {"delivery", "stream"};

    private final Counter records;
    private final Counter bytes;
    private final Counter objects;
    private final Counter failedRecords;
    private final Counter droppedRecords;
    private final Counter expiredRecords;
    private final Counter inexactValues;
    private final Counter retries;
    private final Gauge freshness;
    private final Gauge stalled;
    private final Gauge memory;
    private final Gauge dataFiles;
    private final Gauge deleteFiles;
    private final Gauge compactionFailing;

    public DeliveryMetrics(CollectorRegistry registry) {
        records = counter("millrace_delivery_records_total", "Records that are in delivered objects.", registry);
        bytes = counter("millrace_delivery_bytes_total", "Bytes of delivered objects, as they are stored.", registry);
        objects = counter("millrace_delivery_objects_total", "Delivered objects.", registry);
        failedRecords = counter(
                "millrace_delivery_failed_records_total",
                "Records that could not be delivered and were written to the error output.",
                registry);
        droppedRecords =
                counter("millrace_delivery_dropped_records_total", "Records that a function has dropped.", registry);
        stalled = Gauge.build(
                        "millrace_delivery_stalled_seconds",
                        "How long a delivery has made no progress on this server; absent while it does. The cause is destination,"
                                + " registry, source, checkpoint, worker or memory.")
                .labelNames("delivery", "stream", "cause")
                .register(registry);
        expiredRecords = counter(
                "millrace_delivery_expired_records_total",
                "Records of interrupted writes that expired before they could be written again.",
                registry);
        inexactValues = counter(
                "millrace_delivery_inexact_values_total",
                "Values that were rounded, cut or left out when their records became rows.",
                registry);
        retries = counter("millrace_delivery_retries_total", "Writes that failed and are retried.", registry);
        freshness = Gauge.build(
                        "millrace_delivery_freshness_seconds", "Age of the oldest record that is not delivered yet.")
                .labelNames(LABELS)
                .register(registry);
        dataFiles = gauge(
                "millrace_delivery_table_data_files",
                "Data files of the Iceberg table, when this server last loaded it.",
                registry);
        deleteFiles = gauge(
                "millrace_delivery_table_delete_files",
                "Delete files and deletion vectors of the Iceberg table.",
                registry);
        compactionFailing = gauge(
                "millrace_delivery_compaction_failing",
                "1 while this server cannot merge files of the Iceberg table.",
                registry);
        memory = Gauge.build(
                        "millrace_delivery_memory_bytes",
                        "Memory of the objects that are being buffered and written; delivery.memory is its limit.")
                .register(registry);
    }

    private static Gauge gauge(String name, String help, CollectorRegistry registry) {
        return Gauge.build(name, help).labelNames(LABELS).register(registry);
    }

    private static Counter counter(String name, String help, CollectorRegistry registry) {
        return Counter.build(name, help).labelNames(LABELS).register(registry);
    }

    /** Shows how much memory all deliveries of the server hold. */
    public void memory(LongSupplier bytes) {
        memory.setChild(new Gauge.Child() {
            @Override
            public double get() {
                return bytes.getAsLong();
            }
        });
    }

    /**
     * Begins to count for a delivery.
     *
     * @param ageMillis age of the oldest record that it has not delivered
     */
    public Series begin(String delivery, String stream, LongSupplier ageMillis) {
        freshness.setChild(
                new Gauge.Child() {
                    @Override
                    public double get() {
                        return ageMillis.getAsLong() / 1e3;
                    }
                },
                delivery,
                stream);
        return new Series(delivery, stream);
    }

    /** Counts for a delivery without knowing how old its records are. */
    public Series of(String delivery, String stream) {
        return new Series(delivery, stream);
    }

    /** Shows for how long a delivery has been stalled, until {@link #notStalled} with the same cause. */
    public void stalled(String delivery, String stream, String cause, long millis) {
        stalled.labels(delivery, stream, cause).set(millis / 1e3);
    }

    public void notStalled(String delivery, String stream, String cause) {
        stalled.remove(delivery, stream, cause);
    }

    /** The numbers of one delivery. */
    public final class Series implements AutoCloseable {

        private final String[] labels;

        private Series(String delivery, String stream) {
            labels = new String[] {delivery, stream};
        }

        /** An object is written. */
        public void object(long length) {
            objects.labels(labels).inc();
            bytes.labels(labels).inc(length);
        }

        /**
         * All objects of a range are written.
         *
         * @param good records in the object with records
         * @param failed records in the object with dead letters
         * @param dropped records that a function has dropped
         */
        public void range(long good, long failed, long dropped) {
            droppedRecords.labels(labels).inc(dropped);
            records.labels(labels).inc(good);
            failedRecords.labels(labels).inc(failed);
        }

        public void expired(long count) {
            expiredRecords.labels(labels).inc(count);
        }

        public void inexact(long count) {
            inexactValues.labels(labels).inc(count);
        }

        /** Shows the state of an Iceberg table, until {@link #noTable}. */
        public void table(long data, long deletes, boolean isFailing) {
            dataFiles.labels(labels).set((double) data);
            deleteFiles.labels(labels).set((double) deletes);
            compactionFailing.labels(labels).set(isFailing ? 1 : 0);
        }

        public void noTable() {
            List.of(dataFiles, deleteFiles, compactionFailing).forEach(gauge -> gauge.remove(labels));
        }

        public void retried() {
            retries.labels(labels).inc();
        }

        /** Counters stay, as Prometheus expects of them; the age of what nobody delivers here is not known any more. */
        @Override
        public void close() {
            freshness.remove(labels);
        }
    }
}
