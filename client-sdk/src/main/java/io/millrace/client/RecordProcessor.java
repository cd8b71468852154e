package io.millrace.client;

/**
 * Processes records one at a time. Applications implement this interface.
 *
 * <p>Records with the same partition key are delivered sequentially and in order. Records with different keys are
 * delivered concurrently on multiple threads, even within one shard (see {@link ConsumerGroup.Builder#keysInParallel}).
 * A record counts as processed when the method returns. The group tracks the progress of each shard automatically.
 */
@FunctionalInterface
public interface RecordProcessor {

    /**
     * Processes a record. This method is called at least once for every record in the streams.
     *
     * @param record the record
     * @throws Exception if processing fails; the {@link FailurePolicy} of the group determines what happens next
     */
    void process(ConsumerRecord record) throws Exception;
}
