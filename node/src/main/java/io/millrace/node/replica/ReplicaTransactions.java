package io.millrace.node.replica;

import io.millrace.common.id.ProducerId;
import io.millrace.node.shard.OpenTransaction;
import io.millrace.node.shard.ProducerMemory;
import io.millrace.node.shard.TransactionId;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The open transactions and the producers of a replica. Thread-safe. */
public interface ReplicaTransactions {

    /** Returns the latest transaction of a producer that is open in any shard of the group. It never waits. */
    Optional<TransactionId> of(long producerId);

    /** Returns the transactions that are open in a shard, oldest first; none for an unknown shard. It never waits. */
    List<OpenTransaction> openIn(long shardUid);

    /** Returns what a shard remembers of a Kafka producer. */
    Optional<ProducerMemory> kafkaProducer(long shardUid, ProducerId producer);

    /** Returns whether {@link #kafkaProducer} may have to read from disk. It never waits. */
    boolean mayWaitForProducer(long shardUid, ProducerId producer);

    /** Returns the offset below which a shard disregards the batches of Kafka producers, or empty for an unknown shard. It never waits. */
    Optional<Long> kafkaProducersFrom(long shardUid);

    /** Returns the producers that a shard remembers. It waits for the entry that is being applied. */
    Map<ProducerId, ProducerMemory> producers(long shardUid);
}
