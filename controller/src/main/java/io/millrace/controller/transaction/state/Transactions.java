package io.millrace.controller.transaction.state;

import io.millrace.controller.kafkagroup.state.KafkaGroups;
import io.millrace.controller.kafkagroup.state.StreamPartition;
import io.millrace.proto.storage.v1.CoordinationRecord;
import io.millrace.proto.storage.v1.KafkaOffsetState;
import io.millrace.proto.storage.v1.PendingOffsets;
import io.millrace.proto.storage.v1.TransactionOutcome;
import io.millrace.proto.storage.v1.TransactionPhase;
import io.millrace.proto.storage.v1.TransactionRecord;
import io.millrace.proto.storage.v1.TransactionState;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/**
 * All transactional IDs. Immutable.
 *
 * @param nextNumber the number of the next transaction; producer IDs use up numbers too
 * @param unfinished the IDs whose transaction is open or ending, by its number and thus oldest first
 * @param offsetBytes the approximate memory that the offsets of open transactions use
 */
public record Transactions(
        long nextNumber,
        TreePMap<String, TransactionState> byId,
        TreePMap<Long, TransactionState> unfinished,
        long offsetBytes) {
    public static final Transactions EMPTY = new Transactions(1, TreePMap.empty(), TreePMap.empty(), 0);

    /** Returns the ID whose unfinished transaction has this number. */
    public Optional<String> unfinishedId(long number) {
        return Optional.ofNullable(unfinished.get(number)).map(TransactionState::getTransactionalId);
    }

    public Optional<TransactionState> find(String id) {
        return Optional.ofNullable(byId.get(id));
    }

    /**
     * Returns the transactions after a change.
     *
     * @throws IllegalArgumentException for a record of a newer version
     */
    public Transactions with(TransactionRecord change) {
        return switch (change.getRecordCase()) {
            case NEXT_NUMBER -> withNumbersFrom(change.getNextNumber());
            case STATE -> with(change.getState());
            case GONE -> replace(change.getGone(), null);
            case RECORD_NOT_SET ->
                throw new IllegalArgumentException(
                        "a transaction record was written by a newer version; upgrade this server");
        };
    }

    public Transactions with(TransactionState state) {
        return replace(state.getTransactionalId(), state);
    }

    /** Returns transactions that give out no number below {@code first}. */
    public Transactions withNumbersFrom(long first) {
        return new Transactions(Math.max(nextNumber, first), byId, unfinished, offsetBytes);
    }

    private Transactions replace(String id, @Nullable TransactionState after) {
        TransactionState before = byId.get(id);
        TreePMap<Long, TransactionState> open = before == null ? unfinished : unfinished.minus(before.getNumber());
        if (after != null && after.getPhase() != TransactionPhase.TRANSACTION_IDLE) {
            open = open.plus(after.getNumber(), after);
        }
        // The map may keep its old key, so removing it first lets the key and the state share one string.
        TreePMap<String, TransactionState> others = byId.minus(id);
        return new Transactions(
                nextNumber,
                after == null ? others : others.plus(id, after),
                open,
                offsetBytes + offsetBytes(after) - offsetBytes(before));
    }

    /** Returns the approximate memory that the offsets of a transaction use. */
    public static long offsetBytes(@Nullable TransactionState state) {
        long bytes = 0;
        if (state != null) {
            for (PendingOffsets pending : state.getOffsetsList()) {
                for (KafkaOffsetState offset : pending.getOffsetsList()) {
                    bytes += KafkaGroups.bytes(offset);
                }
            }
        }
        return bytes;
    }

    /** Returns the partitions for which an open transaction holds an offset of a Kafka group. */
    public NavigableSet<StreamPartition> unstablePartitions(String group) {
        return unfinished.values().stream()
                .flatMap(state -> state.getOffsetsList().stream())
                .filter(pending -> pending.getGroup().equals(group))
                .flatMap(pending -> pending.getOffsetsList().stream())
                .map(StreamPartition::of)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns the state of an ID after all replica groups have ended its transaction. */
    public static TransactionState completed(TransactionState state) {
        return state.toBuilder()
                .setPhase(TransactionPhase.TRANSACTION_IDLE)
                .clearStartedMillis()
                .clearReplicaGroups()
                .clearScope()
                .build();
    }

    /**
     * Returns the transactions with which a restored cluster begins. Those that were open are aborted.
     * Producers may have got any later epoch from the lost cluster, so each ID gets one that no producer can have.
     */
    public Transactions restored() {
        Transactions result = this;
        for (TransactionState state : byId.values()) {
            TransactionState.Builder fenced =
                    state.toBuilder().setEpoch(TransactionLimits.RESTORED_EPOCH).clearOffsets();
            if (state.getPhase() == TransactionPhase.TRANSACTION_OPEN) {
                fenced.setPhase(TransactionPhase.TRANSACTION_ENDING)
                        .setOutcome(TransactionOutcome.TRANSACTION_ABORTED_BY_RESTORE);
            }
            result = result.with(fenced.build());
        }
        return result;
    }

    /** Builds the records from which {@link #with(TransactionRecord)} rebuilds an equal value. */
    public void forEachRecord(Consumer<CoordinationRecord> action) {
        if (nextNumber != EMPTY.nextNumber()) {
            action.accept(recordOf(TransactionRecord.newBuilder().setNextNumber(nextNumber)));
        }
        byId.values()
                .forEach(state ->
                        action.accept(recordOf(TransactionRecord.newBuilder().setState(state))));
    }

    public static CoordinationRecord recordOf(TransactionRecord.Builder change) {
        return CoordinationRecord.newBuilder().setTransaction(change).build();
    }
}
