package io.millrace.controller.transaction.live;

import io.millrace.controller.transaction.state.TransactionLimits;
import io.millrace.controller.transaction.state.Transactions;
import io.millrace.proto.storage.v1.TransactionPhase;
import io.millrace.proto.storage.v1.TransactionState;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.stream.Stream;

/**
 * Chooses the transactional IDs to forget. Flink takes a new ID for each checkpoint, so when there are too many, the
 * largest family of IDs that differ only in digits loses its oldest ones, and idle producers of other applications keep
 * theirs. Pure.
 */
final class IdEviction {
    /** A smaller family is more likely a pool of running producers than a series of abandoned IDs. */
    private static final int MIN_FAMILY_SIZE = 1_000;

    private static final Comparator<TransactionState> OLDEST_FIRST =
            Comparator.comparingLong(TransactionState::getUpdatedMillis);

    private IdEviction() {}

    /** Returns up to {@code limit} IDs that have not been used for the retention period. */
    static List<TransactionState> expired(Transactions transactions, long nowMillis, int limit) {
        long before = nowMillis - TransactionLimits.ID_RETENTION.toMillis();
        return idle(transactions)
                .filter(it -> it.getUpdatedMillis() <= before)
                .limit(limit)
                .toList();
    }

    /** Returns {@code count} IDs without an unfinished transaction, or all if there are fewer. */
    static List<TransactionState> victims(Transactions transactions, int count) {
        Map<String, List<TransactionState>> families = new LinkedHashMap<>();
        idle(transactions)
                .forEach(it -> families.computeIfAbsent(family(it.getTransactionalId()), name -> new ArrayList<>())
                        .add(it));
        Queue<Queue<TransactionState>> large = new PriorityQueue<>(Comparator.comparingInt(it -> -it.size()));
        List<TransactionState> others = new ArrayList<>();
        for (List<TransactionState> family : families.values()) {
            if (family.size() > MIN_FAMILY_SIZE) {
                family.sort(OLDEST_FIRST);
                large.add(new ArrayDeque<>(family));
            } else {
                others.addAll(family);
            }
        }
        List<TransactionState> victims = new ArrayList<>();
        while (victims.size() < count && !large.isEmpty()) {
            Queue<TransactionState> largest = large.remove();
            victims.add(largest.remove());
            if (largest.size() > MIN_FAMILY_SIZE) {
                large.add(largest);
            } else {
                others.addAll(largest);
            }
        }
        if (victims.size() < count) {
            others.stream().sorted(OLDEST_FIRST).limit(count - victims.size()).forEach(victims::add);
        }
        return victims;
    }

    private static Stream<TransactionState> idle(Transactions transactions) {
        return transactions.byId().values().stream().filter(it -> it.getPhase() == TransactionPhase.TRANSACTION_IDLE);
    }

    private static String family(String id) {
        StringBuilder family = new StringBuilder(id.length());
        for (int i = 0; i < id.length(); i++) {
            if (!Character.isDigit(id.charAt(i))) {
                family.append(id.charAt(i));
            }
        }
        return family.toString();
    }
}
