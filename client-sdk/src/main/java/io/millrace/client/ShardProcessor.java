package io.millrace.client;

import io.millrace.client.internal.group.HeldRecords;
import io.millrace.common.record.SequenceNumber;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Processes the records of one shard in batches. Applications implement this interface.
 *
 * <p>The group creates one processor for each shard that the worker acquires. It calls the methods of a processor one
 * at a time, though not always on the same thread: first {@code resumesAfter} and {@code started}, then {@code process} any number of times, and
 * finally at most one of {@code shardEnded}, {@code handOver} and {@code leaseLost}. If {@code shardEnded} throws, one of
 * the other two follows.
 */
public interface ShardProcessor {

    /** Creates the processors of a worker. */
    @FunctionalInterface
    interface Factory {

        /**
         * Creates a processor.
         *
         * @return a processor for one shard
         */
        ShardProcessor create();
    }

    /**
     * Stores how far a shard has been processed. After a failure or a handover, processing resumes after the
     * checkpointed record. A checkpointer is valid until the worker releases the shard. The checkpoints of one worker
     * are stored together.
     */
    interface Checkpointer {

        /**
         * Marks all records delivered so far as processed, and waits until the checkpoint is on disk on a majority of
         * replicas. This covers the calls of {@code process} that have returned and the current one, but not a call that
         * has thrown.
         *
         * @throws io.millrace.common.error.MillraceException with LEASE_LOST if the worker no longer holds the shard,
         *     or TIMEOUT if the checkpoint was not confirmed in time
         */
        void checkpoint();

        /**
         * Marks all records up to and including the given one as processed. The record may be one of several user
         * records in an aggregate.
         *
         * @param record the last processed record, from the current batch or an earlier one
         * @throws IllegalArgumentException if this shard has not yet delivered the record
         * @throws io.millrace.common.error.MillraceException under the same conditions as {@link #checkpoint()}
         */
        void checkpoint(ConsumerRecord record);

        /**
         * Writes records and marks all records delivered so far as processed, both or neither. When this method returns,
         * readers can see the output. Whatever fails, readers get the output of each input record exactly once. Like
         * {@link #checkpoint()}, it does not cover a call of {@code process} that has thrown, so discard that call's output.
         *
         * <p>Records that were committed are not delivered again, even if {@code process} throws afterward. A processor
         * that collects output over several batches needs {@link ConsumerGroup.Builder#manualCheckpoints}. Let an
         * exception of this method leave {@code process}, because the records count as processed otherwise.
         *
         * @param output records for any streams, which keep their order within each key
         * @throws IllegalStateException if there is output, but no record that it could cover
         * @throws io.millrace.common.error.MillraceException with LEASE_LOST if the worker no longer holds the shard, whose
         *     next holder resumes after the last commit that took effect. Any other code, such as ACCESS_DENIED or
         *     RESOURCE_NOT_FOUND for an output stream, means that none of the output was committed.
         */
        void commit(List<OutputRecord> output);

        /**
         * As {@link #commit(List)}, but marks only the records up to and including the given one as processed.
         *
         * @param record the last processed record, from the current batch or an earlier one
         * @param output records for any streams, which keep their order within each key
         * @throws IllegalArgumentException if this shard has not yet delivered the record
         * @throws io.millrace.common.error.MillraceException under the same conditions as {@link #commit(List)}, or with
         *     INVALID_ARGUMENT if the record is before the last checkpoint
         */
        void commit(ConsumerRecord record, List<OutputRecord> output);

        /**
         * Records that the application is about to process a range of records as a unit, and waits until this is on
         * disk on a majority of replicas. The range extends from the record after the last checkpoint up to and
         * including the given record.
         *
         * <p>If another worker acquires the shard before a {@link #checkpoint(ConsumerRecord)} at or after this record,
         * that worker receives the range in {@link ShardProcessor#started(String, String, Optional)} and can reprocess
         * exactly the same records. As a result, an object whose name is derived from the range is written only once.
         *
         * <p>This method is intended for groups that use {@link ConsumerGroup.Builder#manualCheckpoints}. It replaces
         * any previously prepared range. Preparing the same range again has no cost.
         *
         * @param record the last record of the range, from the current batch or an earlier one
         * @param state the state to pass to the next holder of the shard, at most 4096 bytes
         * @throws IllegalArgumentException if this shard has not yet delivered the record, or the state is too large
         * @throws io.millrace.common.error.MillraceException under the same conditions as {@link #checkpoint()}
         */
        void prepare(ConsumerRecord record, byte[] state);
    }

    /**
     * Called before {@code started} if the shard has a checkpoint, so that the application can compare it with what it has
     * stored elsewhere.
     *
     * @param record the sequence number of the last processed record
     * @param subSequenceNumber the last processed user record in it, or empty if it was processed as a whole
     */
    default void resumesAfter(SequenceNumber record, OptionalInt subSequenceNumber) {}

    /**
     * Called when the worker has acquired the shard.
     *
     * @param stream the name of the stream
     * @param shardId the ID of the shard
     * @throws Exception if the processor cannot start; the shard then restarts or stops, as the {@link FailurePolicy} says
     */
    default void started(String stream, String shardId) throws Exception {}

    /**
     * Called when the worker has acquired the shard. Override this method if the application needs the prepared range.
     * The default implementation calls {@link #started(String, String)}.
     *
     * @param stream the name of the stream
     * @param shardId the ID of the shard
     * @param prepared the range that a previous holder prepared but did not checkpoint, if any
     * @throws Exception under the same conditions as {@link #started(String, String)}
     */
    default void started(String stream, String shardId, Optional<PreparedRange> prepared) throws Exception {
        started(stream, shardId);
    }

    /**
     * Processes a batch of records from the shard, in order. Unless the group uses
     * {@link ConsumerGroup.Builder#manualCheckpoints}, the records count as processed when this method returns.
     *
     * @param records the records, at least one
     * @param checkpointer the checkpointer for storing progress before this method returns; it may be retained until
     *     the shard is released
     * @throws Exception if processing fails; the {@link FailurePolicy} of the group determines what happens next
     */
    void process(List<ConsumerRecord> records, Checkpointer checkpointer) throws Exception;

    /**
     * Called when all records of a closed shard have been processed. When this method returns, the shard is complete
     * and the servers assign its children. Its records are not delivered again, so write whatever the processor holds.
     *
     * <p>The default implementation calls {@link #handOver} if the group uses
     * {@link ConsumerGroup.Builder#manualCheckpoints} and records lie beyond the last checkpoint. If some still do
     * afterward, it stops the shard, which remains incomplete.
     *
     * @param checkpointer the checkpointer for storing progress
     * @throws Exception if the processor cannot finish; the shard then remains incomplete, and stops or restarts as in
     *     {@link #started(String, String)}
     */
    default void shardEnded(Checkpointer checkpointer) throws Exception {
        if (checkpointer instanceof HeldRecords held && held.mayHoldRecords()) {
            handOver(checkpointer);
            held.requireNoneHeld();
        }
    }

    /**
     * Called when the shard is about to move to another worker, or when the group is being closed. No further records
     * are delivered. Store a final checkpoint here, because the next holder reprocesses all records after the last
     * checkpoint.
     *
     * @param checkpointer the checkpointer for storing progress
     * @throws Exception if the handover fails; the exception is logged, and the shard moves regardless
     */
    default void handOver(Checkpointer checkpointer) throws Exception {}

    /**
     * Called when another worker has already taken over the shard. Checkpoints can no longer be stored.
     *
     * @throws Exception if the processor fails; the exception is logged
     */
    default void leaseLost() throws Exception {}
}
