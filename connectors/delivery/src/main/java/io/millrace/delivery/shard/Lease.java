package io.millrace.delivery.shard;

import io.millrace.client.ConsumerRecord;

/** What the group stores for the holder of a shard. Calls wait until it is stored; they fail with LEASE_LOST when the shard has another holder. */
interface Lease {

    /** Says up to where the next range goes, and how its objects are made. */
    void prepare(ConsumerRecord last, byte[] plan);

    /** Says that everything up to the record is written. What was prepared up to there is over. */
    void checkpoint(ConsumerRecord last);

    /** Returns what compares the shard's progress with that of the destination. */
    default Continuity continuity() {
        return Continuity.UNCHECKED;
    }
}
