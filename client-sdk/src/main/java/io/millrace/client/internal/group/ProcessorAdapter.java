package io.millrace.client.internal.group;

import io.millrace.client.ConsumerRecord;
import io.millrace.client.internal.lease.Lease;
import io.millrace.client.internal.lease.Position;
import java.util.List;

/** The application's processor of one shard, of either kind. Called from the worker's processing threads. */
interface ProcessorAdapter {

    /** Makes adapters. */
    @FunctionalInterface
    interface Factory {
        ProcessorAdapter create(Parts parts);
    }

    /**
     * What an adapter works with.
     *
     * @param lease the shard
     * @param checkpoints stores checkpoints and waits for them
     * @param output commits records together with a checkpoint
     * @param isManual whether only the application stores checkpoints
     */
    record Parts(Lease lease, PendingCheckpoints checkpoints, ShardOutput output, boolean isManual) {}

    /** Records and the position behind each of them. */
    record Given(List<ConsumerRecord> records, List<Position> positions) {}

    /** Returns whether each lease gets a new processor of the application. */
    default boolean isPerLease() {
        return false;
    }

    void started() throws Exception;

    void process(Given given) throws Exception;

    /** Notes that the record before a position was parked or skipped. */
    default void givenUp(Position end) {}

    void shardEnded() throws Exception;

    void handOver() throws Exception;

    void leaseLost() throws Exception;
}
