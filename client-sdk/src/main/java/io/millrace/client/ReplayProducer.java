package io.millrace.client;

import io.millrace.common.record.UserRecord;
import java.util.List;

/**
 * Writes a series of batches that may be replayed from any earlier batch, such as those in the last checkpoint of a
 * stream processor. Each record is stored once and the order of each key is kept, even if the stream is resharded
 * between two attempts. Create instances with {@link MillraceClient#replayProducer}.
 *
 * <p>Any number of batches may be prepared in advance. Persist a batch before committing it, and commit all batches of
 * a producer one at a time in the order in which they were prepared. Another instance or process may commit them.
 *
 * <p>Call the methods from a single thread.
 */
public interface ReplayProducer extends AutoCloseable {
    /**
     * Builds a batch and sends nothing. Blocks while resharding leaves the first record without an open shard.
     *
     * @param records at least one record, in order
     * @return a batch of as many leading records as fit, which is at least one
     * @throws InterruptedException if the thread is interrupted while it waits
     * @throws io.millrace.common.error.MillraceException with VALIDATION if a partition key is invalid, or
     *     RESOURCE_NOT_FOUND if the stream was deleted
     */
    PreparedBatch prepare(List<UserRecord> records) throws InterruptedException;

    /**
     * Builds a batch like {@link #prepare}, in which a record without data is a tombstone: readers get a null value.
     * Explicit hash keys select the shard but are not stored, and only a stream with fixed shards accepts them.
     *
     * @param records at least one record, in order
     * @return a batch of as many leading records as fit, which is at least one
     * @throws InterruptedException if the thread is interrupted while it waits
     */
    PreparedBatch prepareKeyed(List<UserRecord> records) throws InterruptedException;

    /**
     * Stores a batch, retrying with no time limit.
     *
     * @param batch the result of {@link PreparedBatch#bytes()}
     * @param replayed false only if this is certainly the first attempt to commit the batch
     * @return the records whose outcome cannot be determined, which is normally none: since the batch was prepared,
     *     their shard has expired, or has forgotten the producer. It forgets one if very many others write to it, or after a day
     *     if very many write to the cluster.
     * @throws InterruptedException if the thread is interrupted; the batch may then be replayed
     * @throws io.millrace.common.error.MillraceException if the servers reject the batch with a non-retriable error;
     *     some of its records may be stored even then, so replay it afterward
     */
    List<UserRecord> commit(byte[] batch, boolean replayed) throws InterruptedException;

    /** Releases the resources of the producer. */
    @Override
    void close();
}
