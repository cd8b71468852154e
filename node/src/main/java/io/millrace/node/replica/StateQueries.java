package io.millrace.node.replica;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.ProducerId;
import io.millrace.node.queuestate.QueueStates;
import io.millrace.node.queuestate.QueueView;
import io.millrace.node.replica.read.PublishedShard;
import io.millrace.node.replica.read.PublishedShards;
import io.millrace.node.replica.state.GroupState;
import io.millrace.node.shard.OpenTransaction;
import io.millrace.node.shard.ProducerMemory;
import io.millrace.node.shard.Shard;
import io.millrace.node.shard.TransactionId;
import io.millrace.node.store.index.ApplyLock;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;

/** Answers questions about a replica's queues and transactions between two log entries. Thread-safe. */
final class StateQueries implements ReplicaQueues, ReplicaTransactions {

    private final GroupId group;
    private final Supplier<GroupState> state;
    private final PublishedShards published;
    private final ApplyLock applying;

    /** Guarded by {@link #applying}. */
    private boolean closed;

    StateQueries(GroupId group, Supplier<GroupState> state, PublishedShards published, ApplyLock applying) {
        this.group = group;
        this.state = state;
        this.published = published;
        this.applying = applying;
    }

    /** Rejects the questions that need the store from now on. The caller holds the lock. */
    void close() {
        closed = true;
    }

    @Override
    public <T> T ask(long queueUid, Function<QueueView, T> question) {
        return withQueues(queues -> question.apply(queues.view(queueUid)));
    }

    @Override
    public Set<Long> uids() {
        return withQueues(QueueStates::uids);
    }

    private <T> T withQueues(Function<QueueStates, T> question) {
        return withState(open -> question.apply(open.queues()));
    }

    private <T> T withState(Function<GroupState, T> question) {
        return applying.call(() -> {
            if (closed) {
                throw new MillraceException(ErrorCode.UNAVAILABLE, group + " is closed on this server");
            }
            return question.apply(state.get());
        });
    }

    @Override
    public Optional<TransactionId> of(long producerId) {
        return state.get().transactions().of(producerId);
    }

    @Override
    public List<OpenTransaction> openIn(long shardUid) {
        return published
                .find(shardUid)
                .map(shard -> shard.transactions().open())
                .orElse(List.of());
    }

    @Override
    public Optional<ProducerMemory> kafkaProducer(long shardUid, ProducerId producer) {
        return published.find(shardUid).flatMap(shard -> shard.kafkaProducer(producer));
    }

    @Override
    public boolean mayWaitForProducer(long shardUid, ProducerId producer) {
        return published
                .find(shardUid)
                .filter(shard -> !shard.hasProducerOnHeap(producer))
                .isPresent();
    }

    @Override
    public Optional<Long> kafkaProducersFrom(long shardUid) {
        return published.find(shardUid).map(PublishedShard::kafkaProducersFrom);
    }

    @Override
    public Map<ProducerId, ProducerMemory> producers(long shardUid) {
        return withState(
                open -> open.shard(shardUid).map(Shard::producerMemories).orElse(Map.of()));
    }
}
