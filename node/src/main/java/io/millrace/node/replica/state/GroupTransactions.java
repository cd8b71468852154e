package io.millrace.node.replica.state;

import io.millrace.common.error.ErrorCode;
import io.millrace.node.shard.AppendOutcome;
import io.millrace.node.shard.OpenTransaction;
import io.millrace.node.shard.Shard;
import io.millrace.node.shard.ShardTransactions;
import io.millrace.node.shard.TransactionId;
import io.millrace.proto.storage.v1.EndTransactions;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The transactions of one group: the shards in which each is open, and those that have ended recently (ADR 0093). The thread
 * that applies the log owns it, but any thread may call {@link #of}.
 */
public final class GroupTransactions {

    /**
     * How many ended transactions the group remembers. A block gets its transaction's number just before it is proposed, so
     * these need to cover only seconds.
     */
    static final int MAX_ENDED = 1 << 15;

    private final Map<Long, Set<Shard>> openShards = new HashMap<>();
    private final Map<Long, TransactionId> byProducer = new ConcurrentHashMap<>();
    private final Set<Long> ended = new HashSet<>();
    private final Deque<Ends> endsInOrder = new ArrayDeque<>();

    /** The transactions that one log entry has ended. */
    private record Ends(long logIndex, List<Long> numbers) {}

    /** Restores the open transactions of a shard. */
    void restore(Shard shard) {
        shard.transactions().open().forEach(open -> opened(shard, open.id()));
    }

    /** Remembers that a log entry has ended transactions. Entries must come in order. */
    void remember(long logIndex, List<Long> numbers) {
        ended.addAll(numbers);
        endsInOrder.add(new Ends(logIndex, numbers));
    }

    /** Returns the latest open transaction of a producer. */
    public Optional<TransactionId> of(long producerId) {
        return Optional.ofNullable(byProducer.get(producerId));
    }

    /** Returns why a shard must not take a block of a transaction, if there is a reason. */
    Optional<AppendOutcome> refusal(Shard shard, TransactionId id) {
        if (ended.contains(id.number())) {
            return Optional.of(new AppendOutcome.Refused(
                    ErrorCode.INVALID_TRANSACTION_STATE,
                    "The transaction of producer " + id.producerId() + " ended before these records arrived."));
        }
        return shard.transactions().hasRoomFor(id.number())
                ? Optional.empty()
                : Optional.of(new AppendOutcome.Refused(
                        ErrorCode.OVERLOADED,
                        "Shard " + shard.spec().number() + " already has " + ShardTransactions.MAX_OPEN
                                + " open transactions. Try again when one has ended."));
    }

    /** Makes the block that a shard has just stored a part of a transaction. */
    void stored(Shard shard, TransactionId id, long baseOffset, Changes changes) {
        changes.transactional(shard, shard.addToTransaction(id, baseOffset), id.number());
        opened(shard, id);
    }

    void end(EndTransactions command, long logIndex, Changes changes) {
        command.getCommittedList().forEach(number -> end(number, false, changes));
        command.getAbortedList().forEach(number -> end(number, true, changes));

        Set<Long> numbers = new LinkedHashSet<>(command.getCommittedList());
        numbers.addAll(command.getAbortedList());
        numbers.removeIf(ended::contains);
        if (!numbers.isEmpty()) {
            List<Long> list = new ArrayList<>(numbers);
            remember(logIndex, list);
            changes.edit(batch -> batch.transactions().putEnded(logIndex, list));
        }
        while (ended.size() > MAX_ENDED && endsInOrder.size() > 1) {
            Ends oldest = endsInOrder.remove();
            oldest.numbers().forEach(ended::remove);
            changes.edit(batch -> batch.transactions().deleteEnded(oldest.logIndex()));
        }
    }

    /** Forgets a shard that has left the group. */
    void dropped(Shard shard) {
        for (OpenTransaction open : shard.transactions().open()) {
            Set<Shard> shards = Objects.requireNonNull(openShards.get(open.id().number()));
            shards.remove(shard);
            if (shards.isEmpty()) {
                openShards.remove(open.id().number());
                byProducer.remove(open.id().producerId(), open.id());
            }
        }
    }

    private void opened(Shard shard, TransactionId id) {
        if (openShards
                .computeIfAbsent(id.number(), number -> new LinkedHashSet<>())
                .add(shard)) {
            byProducer.merge(id.producerId(), id, (one, other) -> one.number() > other.number() ? one : other);
        }
    }

    private void end(long number, boolean aborts, Changes changes) {
        for (Shard shard : Objects.requireNonNullElse(openShards.remove(number), Set.<Shard>of())) {
            OpenTransaction open = shard.transactions().find(number).orElseThrow();
            if (aborts) {
                changes.aborted(shard, shard.hideAborted(open.firstOffset()), owner -> owner == number);
            }
            shard.endTransaction(number);
            byProducer.remove(open.id().producerId(), open.id());
            changes.shard(shard);
        }
    }
}
