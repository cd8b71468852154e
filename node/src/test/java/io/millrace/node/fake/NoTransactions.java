package io.millrace.node.fake;

import io.millrace.common.id.ProducerId;
import io.millrace.node.replica.ReplicaTransactions;
import io.millrace.node.shard.OpenTransaction;
import io.millrace.node.shard.ProducerMemory;
import io.millrace.node.shard.TransactionId;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The transactions of a replica to which none writes. */
public final class NoTransactions implements ReplicaTransactions {

    @Override
    public Optional<TransactionId> of(long producerId) {
        return Optional.empty();
    }

    @Override
    public List<OpenTransaction> openIn(long shardUid) {
        return List.of();
    }

    @Override
    public boolean mayWaitForProducer(long shardUid, ProducerId producer) {
        return false;
    }

    @Override
    public Optional<ProducerMemory> kafkaProducer(long shardUid, ProducerId producer) {
        return Optional.empty();
    }

    @Override
    public Optional<Long> kafkaProducersFrom(long shardUid) {
        return Optional.empty();
    }

    @Override
    public Map<ProducerId, ProducerMemory> producers(long shardUid) {
        return Map.of();
    }
}
