package io.millrace.delivery.shard;

import io.millrace.client.ConsumerRecord;
import io.millrace.workers.Stall;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/** Takes the records of one shard while this server holds its lease. Implementations are thread-safe. */
interface ShardOutput {

    /**
     * Buffers the next record, or skips it if it is buffered already.
     *
     * @return false if there is no room or the shard was abandoned; the record must then be offered again
     */
    boolean take(ConsumerRecord record);

    /**
     * Writes all remaining records at the end of the shard, however long the destination is unavailable.
     *
     * @return false if the lease was lost, or the server is stopping while the destination is unavailable
     */
    boolean finish() throws InterruptedException;

    /** Begins to write the buffered records, without waiting for more. */
    void cutEarly();

    /** Signals that the server is stopping, so that {@link #finish} no longer waits for an unavailable destination. */
    void hurry();

    /** Hands the shard over: writes what the destination accepts within the timeout, and leaves the rest to the next holder. */
    void leave(Duration timeout) throws InterruptedException;

    /** Stops writing. The next holder delivers the unwritten records. */
    void abandon();

    /** Returns the arrival time of the oldest unwritten record, or empty if all are written. */
    OptionalLong oldestArrival();

    /** Returns whether there was no room for the last record. */
    boolean isFull();

    /** Returns what keeps the shard from making progress, or empty if nothing does. */
    Optional<Stall> stall();

    /** Returns why the shard must be read again from its checkpoint, or empty if it can continue. */
    Optional<String> broken();
}
