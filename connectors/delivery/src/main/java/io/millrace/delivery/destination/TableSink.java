package io.millrace.delivery.destination;

import io.millrace.client.ConsumerRecord;
import io.millrace.common.env.Environment;
import io.millrace.common.record.SequenceNumber;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.PayloadFormat;
import io.millrace.delivery.format.RecordContents;
import io.millrace.delivery.format.RetryCommit;
import io.millrace.delivery.metrics.DeliveryMetrics;
import io.millrace.delivery.sink.Stores;
import io.millrace.proto.api.v1.TableReport;
import io.millrace.workers.http.EndpointCalls;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * A table that stores how far each shard has been delivered together with its rows, so that any server may append any
 * records at any time, and each is still stored once (ADR 0091).
 *
 * <p>Calls block, and throw {@link TableException} or an exception of the object store. One thread at a time may use a
 * sink, except for {@link #positions}, {@link #deleteOrphans}, {@link #compact}, {@link #report} and {@link #steps}.
 */
public interface TableSink {

    /**
     * What a server provides.
     *
     * @param catalog used by deliveries that name none
     * @param shardIds returns the shards of the stream that have not expired
     * @param withoutErased removes the erased records from the contents of the error file or receipt with a key
     * @param noteRetry is given each commit of {@link #redeliver} before its receipt is stored
     * @param endsLater whether a finished shard has had commits after a position, which must then stay to show their loss
     */
    record Context(
            Stores places,
            EndpointCalls calls,
            CatalogSettings catalog,
            Environment environment,
            DeliveryMetrics.Series series,
            Supplier<Set<String>> shardIds,
            BiFunction<String, ObjectBytes, ObjectBytes> withoutErased,
            Consumer<RetryCommit> noteRetry,
            Predicate<Mark> endsLater) {}

    /**
     * A row, or a line for the error output, with the position of its record.
     *
     * @param fallback the line for the error output, if the table may still reject the row; otherwise it is empty
     */
    @SuppressWarnings("ArrayRecordComponent") // Entries are never compared.
    record Entry(
            SequenceNumber sequence,
            int subSequence,
            long arrivalMillis,
            boolean isRejected,
            byte[] bytes,
            byte[] fallback) {

        private static final byte[] NO_FALLBACK = {};

        /** Returns the entries of a record. */
        public static List<Entry> of(ConsumerRecord record, RecordContents contents) {
            List<Entry> entries = new ArrayList<>(contents.pieces().size());
            for (byte[] piece : contents.pieces()) {
                entries.add(new Entry(
                        record.sequenceNumber(),
                        record.subSequenceNumber(),
                        record.arrivalMillis(),
                        contents.isDeadLetter(),
                        piece,
                        NO_FALLBACK));
            }
            return entries;
        }

        /** Returns another entry of the same record. */
        public Entry with(boolean isRejected, byte[] bytes, byte[] fallback) {
            return new Entry(sequence, subSequence, arrivalMillis, isRejected, bytes, fallback);
        }

        /** Returns the bytes that the entries of one record hold. They share their fallback. */
        public static int size(List<Entry> entries) {
            int rows = 0;
            int fallback = 0;
            for (Entry entry : entries) {
                rows += entry.bytes.length;
                fallback = Math.max(fallback, entry.fallback.length);
            }
            return rows + fallback;
        }

        /** Returns whether another entry comes from the same record. */
        public boolean sharesRecordWith(Entry other) {
            return subSequence == other.subSequence && sequence.equals(other.sequence);
        }
    }

    /**
     * Consecutive records of one shard. All records before them must be in the table already.
     *
     * @param last the last record, which need not have an entry
     * @param restoredMillis when the stream was last restored, or 0
     * @param required the records that the table must have reached, so that these leave no hole
     */
    record Segment(List<Entry> entries, ConsumerRecord last, long restoredMillis, List<Mark> required) {

        /** Creates a segment that requires nothing. */
        public Segment(List<Entry> entries, ConsumerRecord last, long restoredMillis) {
            this(entries, last, restoredMillis, List.of());
        }

        public Segment requiring(List<Mark> marks) {
            return new Segment(entries, last, restoredMillis, marks);
        }
    }

    /**
     * Records from the error output.
     *
     * @param entries their rows and error lines
     * @param receipt returns the receipt by which all of them are done, except for those with the given error lines
     */
    record Retry(List<Entry> entries, Function<ObjectBytes, StoredReceipt> receipt) {}

    /**
     * An object that says which records of an error file are done.
     *
     * @param key its name in the error bucket
     * @param contents its bytes
     */
    record StoredReceipt(String key, ObjectBytes contents) {}

    /** The memory of a server, as far as merges may use it. */
    interface MergeMemory {
        /** Returns the bytes for all deliveries. */
        long limit();

        /** Runs a task with some of them, or returns false if other merges have too many. */
        boolean lend(long bytes, Runnable task);
    }

    /** Returns whether records change rows by their key. Errors must not be redelivered then. */
    boolean isKeyed();

    /** Creates the table if it is missing, and checks that rows can be written to it. */
    void create();

    /** Adds the delivery's new columns to the table, and returns the format of the rows for {@link #append}. */
    PayloadFormat open();

    /**
     * Returns once the table or the error output has all records. It skips those that the table has already. After a
     * failure, the next call must have the same segments.
     *
     * @throws TableException.Changed if the rows no longer fit the table, so that it must be opened again
     * @throws TableException.Behind if the table lacks what a segment requires
     */
    void append(List<Segment> segments);

    /** Returns how far the table has some shards, which are given by their numbers. */
    Positions positions(Set<Integer> shards);

    /**
     * Appends records from the error output, as far as they fit now. Their receipt is stored if and only if the commit succeeds.
     *
     * @param object the name of their error file
     * @param read returns the records that are not done; it is called again after a conflict
     * @return the error lines of those that do not fit
     */
    ObjectBytes redeliver(String object, Supplier<Retry> read);

    /** Returns the table's folder in which the errors of this delivery wait for their commit, unless the error output has them. */
    Optional<Stores.Located> pendingFolder();

    /** Returns whether a key is that of such errors. Their first line is their later key. */
    static boolean isPending(String key, String deliveryId) {
        return key.contains(deliveryId)
                && key.substring(key.lastIndexOf('/') + 1).matches(".*([-.]errors|retried-\\p{XDigit}+)");
    }

    /** Deletes files of this delivery that the table does not use and never will. */
    void deleteOrphans();

    /**
     * Merges some small files, if the table wants that. It does not throw. One call may run at a time, beside all others.
     *
     * @return whether it should be called again at once
     */
    boolean compact(MergeMemory memory);

    /** Returns what this sink has last seen of the table. It does not block. */
    Optional<TableReport> report();

    /** Returns a number that grows as long as writing makes progress. */
    long steps();
}
