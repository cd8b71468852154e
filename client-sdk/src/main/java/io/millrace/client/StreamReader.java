package io.millrace.client;

import io.millrace.common.record.SequenceNumber;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Reads a stream or one of its shards. The records of a shard are delivered in order, each exactly once. The records of
 * a child shard follow those of all its parents, so the order of each partition key is preserved across splits and
 * merges. If a server fails, the reader resumes on another replica after the last record, without gaps or duplicates.
 * It verifies the checksum of each block and rereads a corrupt block from another replica. Create instances with
 * {@link MillraceClient#reader}.
 *
 * <p>If the stream is deleted, the reader fails with RESOURCE_NOT_FOUND, even if a new stream has the same name. Create
 * a new reader to read the new stream.
 *
 * <p>Use either {@link #poll}, from a single thread, or {@link #forEach}. Any thread may call {@link #close}.
 */
public interface StreamReader extends AutoCloseable {

    /**
     * Returns the next records, in order. All returned records belong to the same shard.
     *
     * @param wait the maximum time to wait for the first record
     * @return the records; empty if none arrived in time, all records have been read, or the reader is closed
     * @throws io.millrace.common.error.MillraceException if reading cannot continue, for example with
     *     RESOURCE_NOT_FOUND after the stream is deleted
     */
    List<ReadRecord> poll(Duration wait);

    /**
     * Passes each record to the consumer, on the calling thread, until all records have been read or the reader is
     * closed.
     *
     * @param consumer the action to perform for each record
     * @throws io.millrace.common.error.MillraceException under the same conditions as {@link #poll}
     */
    void forEach(Consumer<? super ReadRecord> consumer);

    /**
     * {@return {@code true} if all shards have been read to their end and no more records can arrive, or if the reader
     * is closed}
     */
    boolean isFinished();

    /** {@return the sequence number of the last delivered record of each shard, by shard ID} */
    Map<String, SequenceNumber> positions();

    /**
     * {@return the most recently reported lag of the slowest shard, in milliseconds} The lag is 0 only if the reader
     * has delivered every available record. It is at least 1 while records are waiting for {@link #poll}.
     */
    long millisBehindLatest();

    /** {@return the number of records that retention removed before this reader reached them} */
    long trimmedRecords();

    /**
     * {@return the number of aggregated user records whose hash key is outside the range of the shard that contains
     * them} {@link ReaderOptions.Aggregates} determines whether these records are delivered or dropped.
     */
    long outOfRangeRecords();

    /**
     * Stops fetching the records of one shard, and goes on as if it had ended. Records that were already fetched may still be delivered.
     *
     * @param shardId the ID of a shard from which a record has been delivered
     */
    void skipRest(String shardId);

    /** Stops reading and releases the resources of the reader. */
    @Override
    void close();
}
