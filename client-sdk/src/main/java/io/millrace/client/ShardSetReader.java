package io.millrace.client;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Reads a changing set of shards of one stream through one bounded buffer, without blocking. It is meant for
 * frameworks that assign shards and store positions themselves; it does not follow child shards. Create instances with
 * {@link MillraceClient#shardSetReader}.
 *
 * <p>Call the methods from a single thread. Futures complete on the client's threads, which must not be blocked.
 */
public interface ShardSetReader extends AutoCloseable {
    /** {@return the number that identifies the stream; a re-created stream has a different number} */
    long streamUid();

    /**
     * Starts to read a shard for the first time.
     *
     * @param shardId the ID of the shard
     * @param start the position at which to start
     */
    void add(String shardId, StartPosition start);

    /**
     * Starts to read a shard at a known offset. If records from that offset on have expired, an event reports them.
     *
     * @param shardId the ID of the shard
     * @param offset a {@link ShardEvent#nextOffset()}, or 0 for the first record that the shard ever stored
     */
    void add(String shardId, long offset);

    /**
     * Stops reading a shard and discards its buffered records.
     *
     * @param shardId the ID of the shard; unknown IDs are ignored
     */
    void remove(String shardId);

    /**
     * Holds back the events of a shard, or releases them again.
     *
     * @param shardId the ID of the shard; unknown IDs are ignored
     * @param paused whether to hold them back
     */
    void setPaused(String shardId, boolean paused);

    /**
     * Returns the next event. Among the buffered records of all shards, the oldest come first.
     *
     * @return the event, or empty if none is buffered
     * @throws io.millrace.common.error.MillraceException if reading cannot continue
     */
    Optional<ShardEvent> poll();

    /** {@return a future that completes when {@link #poll} has an event or a failure} */
    CompletableFuture<Void> available();

    /** {@return the lag of the slowest shard in milliseconds, which includes the records that wait for {@link #poll}} Any thread may call this. */
    long millisBehindLatest();

    /** Stops reading all shards. */
    @Override
    void close();
}
