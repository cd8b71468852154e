package io.millrace.client;

import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Erases the records of keys from streams, for example to honor a request to be forgotten.
 *
 * <p>Methods block, are thread-safe, and throw {@link io.millrace.common.error.MillraceException}.
 */
public interface ErasureClient {

    /** A variation of an erasure. */
    enum Option {
        /** Counts the records without erasing them. */
        DRY_RUN,

        /** Also erases KPL aggregates that mix one of the keys with others, including their records of the other keys. */
        WITH_AGGREGATES
    }

    /**
     * The state of an erasure. After a repeated step, the counts may be too low.
     *
     * @param erasedRecords the number of records that have been erased, where an aggregate counts as one
     * @param keptAggregates the number of aggregates that have been kept although they contain one of the keys
     * @param searchedBytes the uncompressed size of the records that have been searched
     * @param activity a sentence that says what the erasure is doing or waiting for
     * @param erasedCopies the number of dead letters, failure records and restored records that have been erased from other streams
     * @param destinations the destinations of deliveries and functions that may have received the records, and still have them
     * @param unsavedPlaces the places of backups that lack the erasure. It fails unless the listener has it saved there.
     */
    record Progress(
            long erasedRecords,
            long keptAggregates,
            long searchedBytes,
            String activity,
            long erasedCopies,
            List<String> destinations,
            List<String> unsavedPlaces) {
        /**
         * Creates the state of an erasure that concerns only its own stream.
         *
         * @param erasedRecords the number of records that have been erased
         * @param keptAggregates the number of aggregates that have been kept
         * @param searchedBytes the uncompressed size of the records that have been searched
         * @param activity what the erasure is doing or waiting for
         */
        public Progress(long erasedRecords, long keptAggregates, long searchedBytes, String activity) {
            this(erasedRecords, keptAggregates, searchedBytes, activity, 0, List.of(), List.of());
        }
    }

    /**
     * Erases the records that keys had when the call began, and returns when their bytes have left the disks of all replicas.
     * It also erases the copies that Millrace has made, and waits for replicas, mirrors, backups and open transactions.
     * If it fails or is interrupted, call it again. It fails with RESOURCE_IN_USE, and names the places, if the keys may remain in such a copy, or
     * if a restore would bring them back because no backup has run since an earlier call. It does not reach what readers and destinations have received.
     *
     * @param stream the name of the stream
     * @param keys 1 to 10,000 Kafka keys, or partition keys in UTF-8
     * @param options variations of the erasure
     * @param listener gets the progress on the calling thread; an exception ends the call
     * @return the final counts
     */
    Progress erase(String stream, List<byte[]> keys, Set<Option> options, Consumer<Progress> listener);
}
