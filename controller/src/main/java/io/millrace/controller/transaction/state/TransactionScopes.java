package io.millrace.controller.transaction.state;

import io.millrace.proto.storage.v1.RequestPosition;
import io.millrace.proto.storage.v1.TransactionOutcome;
import io.millrace.proto.storage.v1.TransactionPhase;
import io.millrace.proto.storage.v1.TransactionScope;
import io.millrace.proto.storage.v1.TransactionState;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.stream.Stream;

/**
 * Decides which writes belong to a transaction of the older protocol (ADR 0094). Its producer keeps the epoch after an abort, so a
 * late write of the aborted transaction looks like one of the next. Two rules tell them apart:
 *
 * <ul>
 *   <li>A write must be within the transaction's <i>scope</i>, the partitions and groups that the producer has added.
 *   <li>After an abort, a connection must show that its requests are newer than the abort. It does so by repeating a request that
 *       was rejected after the abort. Nobody repeats a late request, because its producer has given it up.
 * </ul>
 *
 * <p>Pure.
 */
public final class TransactionScopes {
    /** A larger scope is dropped, which leaves its transaction with the second rule. */
    static final int MAX_SCOPE_BYTES = 32 << 10;

    private TransactionScopes() {}

    /** Returns the union of two scopes in its sorted form, or empty if that is too large to keep. */
    public static Optional<TransactionScope> union(TransactionScope first, TransactionScope second) {
        TransactionScope.Builder union = TransactionScope.newBuilder();
        new TreeMap<>(partitions(first, second))
                .forEach((name, partitions) ->
                        union.addTopicsBuilder().setName(name).addAllPartitions(partitions));
        Set<String> groups = new TreeSet<>(first.getGroupsList());
        groups.addAll(second.getGroupsList());
        return Optional.of(union.addAllGroups(groups).build())
                .filter(scope -> scope.getSerializedSize() <= MAX_SCOPE_BYTES);
    }

    private static Map<String, Set<Integer>> partitions(TransactionScope... scopes) {
        Map<String, Set<Integer>> byTopic = new HashMap<>();
        Stream.of(scopes)
                .flatMap(scope -> scope.getTopicsList().stream())
                .forEach(topic -> byTopic.computeIfAbsent(topic.getName(), name -> new TreeSet<>())
                        .addAll(topic.getPartitionsList()));
        return byTopic;
    }

    /** Returns a test of whether a transaction may write to a topic's partition. */
    public static BiPredicate<String, Integer> allowedPartitions(TransactionState state) {
        Map<String, Set<Integer>> added = partitions(state.getScope());
        return (topic, partition) ->
                !state.hasScope() || added.getOrDefault(topic, Set.of()).contains(partition);
    }

    /** Returns whether a transaction may hold offsets of a Kafka group. */
    public static boolean allowsGroup(TransactionState state, String group) {
        return !state.hasScope() || state.getScope().getGroupsList().contains(group);
    }

    /**
     * Returns the abort before which a request may have been sent, or 0 if there is none. Later aborts have higher numbers.
     *
     * @param position that of the request, or of the last transaction request before it on its connection
     */
    public static long unconfirmedAbort(TransactionState state, RequestPosition position) {
        RequestPosition latest = state.getPosition();
        if (position.getConnectionMicros() == latest.getConnectionMicros()
                && position.getSequence() >= latest.getSequence()) {
            // It has followed the abort, or an even later request, on the same connection.
            return 0;
        }
        // Below feature level 10, only the outcome of the previous transaction is known, and not its number.
        if (state.getLastAbort() == 0 && state.getOutcome() == TransactionOutcome.TRANSACTION_ABORTED) {
            return state.getPhase() == TransactionPhase.TRANSACTION_OPEN ? state.getNumber() - 1 : state.getNumber();
        }
        return state.getLastAbort();
    }
}
