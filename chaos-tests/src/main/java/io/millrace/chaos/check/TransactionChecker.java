package io.millrace.chaos.check;

import io.millrace.chaos.history.History;
import io.millrace.chaos.history.Item;
import io.millrace.chaos.history.Op;
import io.millrace.chaos.history.Outcome;
import java.math.BigInteger;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Checks transactions, after Jepsen's analyses of Redpanda and Bufstream. Values are unique in a history. A transaction
 * whose outcome is unknown counts as committed if anyone has read one of its records.
 *
 * <ul>
 *   <li>{@code aborted-read}: someone read a record of a transaction that was aborted, or reported as aborted
 *   <li>{@code lost-commit}: a reader reached the end without any record of a committed transaction
 *   <li>{@code torn}: a reader reached the end with only some records of a transaction
 *   <li>{@code circular}: transactions read each other's records, directly or through others
 *   <li>{@code stuck}: a reader never got the last record of a shard
 *   <li>{@code reprocessed}: two committed transactions consumed the same record, so the first one's offsets were lost
 *   <li>{@code unprocessed}: committed offsets passed a record that no committed transaction consumed
 * </ul>
 */
public final class TransactionChecker implements Checker {

    @Override
    public List<Finding> check(History history) {
        Run run = new Run(history);
        if (!run.transactions.isEmpty()) {
            run.abortedReads();
            run.readers.forEach(run::completeness);
            run.cycles();
            run.offsets();
        }
        return run.findings;
    }

    private static final class Run {

        private final History history;
        private final List<Finding> findings = new ArrayList<>();
        private final Map<String, Op> transactions = new LinkedHashMap<>();
        private final Map<String, Op> writers = new HashMap<>();
        private final List<Op> consumptions = new ArrayList<>();
        private final Map<String, Set<String>> readers = new TreeMap<>();
        private final Set<String> visible = new HashSet<>();
        private final Set<String> lastRecords = new TreeSet<>();

        Run(History history) {
            this.history = history;
            for (Op op : history.ops()) {
                if (op.function().equals(Op.TRANSACTION)) {
                    transactions.put(op.key(), op);
                    values(op).forEach(value -> writers.put(value, op));
                } else if (op.function().equals(Op.CONSUME)) {
                    consumptions.add(op);
                    visible.addAll(values(op));
                } else if (op.isRead() || op.function().equals(Op.RECEIVE)) {
                    readers.computeIfAbsent(op.process(), reader -> new HashSet<>())
                            .addAll(values(op));
                    visible.addAll(values(op));
                } else if (op.isSend() && op.isOk() && op.key().equals(Op.LAST_KEY)) {
                    lastRecords.add(op.value());
                }
            }
            if (!transactions.isEmpty() && lastRecords.isEmpty()) {
                found(
                        "unfinished",
                        "no record was written after the last transaction, so stuck readers cannot be told");
            }
        }

        private static List<String> values(Op op) {
            return op.items().stream().map(Item::value).toList();
        }

        private boolean isCommitted(@Nullable Op transaction) {
            return transaction != null
                    && (transaction.isOk()
                            || (transaction.outcome() == Outcome.INFO
                                    && values(transaction).stream().anyMatch(visible::contains)));
        }

        void abortedReads() {
            readers.forEach(this::abortedReads);
            consumptions.forEach(op -> abortedReads("transaction " + op.key(), values(op)));
        }

        private void abortedReads(String reader, Collection<String> values) {
            for (String value : new TreeSet<>(values)) {
                Op writer = writers.get(value);
                if (writer != null && writer.outcome() == Outcome.FAIL) {
                    found(
                            "aborted-read",
                            reader + " got " + value + " of the aborted transaction " + writer.key() + " ("
                                    + writer.note() + ")");
                }
            }
        }

        /** A stuck reader lacks everything after some point, so it says nothing about single transactions. */
        void completeness(String reader, Set<String> got) {
            List<String> notReached =
                    lastRecords.stream().filter(value -> !got.contains(value)).toList();
            if (!notReached.isEmpty()) {
                found("stuck", reader + " never reached the last records " + notReached);
                return;
            }
            for (Op transaction : transactions.values()) {
                List<String> missing = values(transaction).stream()
                        .filter(value -> !got.contains(value))
                        .toList();
                if (isCommitted(transaction) && !missing.isEmpty()) {
                    found(
                            missing.size() == transaction.items().size() ? "lost-commit" : "torn",
                            reader + " lacks " + missing + " of the committed transaction " + transaction.key());
                }
            }
        }

        /** Removes transactions that read from none of the remaining ones. What remains is in a cycle or depends on one. */
        void cycles() {
            Map<String, Set<String>> sources = new TreeMap<>();
            Map<String, Set<String>> dependents = new HashMap<>();
            for (Op consumption : consumptions) {
                for (String value : values(consumption)) {
                    Op writer = writers.get(value);
                    if (writer != null) {
                        sources.computeIfAbsent(consumption.key(), name -> new TreeSet<>())
                                .add(writer.key());
                        dependents
                                .computeIfAbsent(writer.key(), name -> new HashSet<>())
                                .add(consumption.key());
                    }
                }
            }
            Deque<String> free = new ArrayDeque<>();
            transactions.keySet().stream()
                    .filter(name -> !sources.containsKey(name))
                    .forEach(free::add);
            while (!free.isEmpty()) {
                String name = free.remove();
                for (String dependent : dependents.getOrDefault(name, Set.of())) {
                    Set<String> left = Objects.requireNonNull(sources.get(dependent));
                    left.remove(name);
                    if (left.isEmpty()) {
                        sources.remove(dependent);
                        free.add(dependent);
                    }
                }
            }
            if (!sources.isEmpty()) {
                found(
                        "circular",
                        "each of these transactions read from the next, and the last from the first: "
                                + cycle(sources));
            }
        }

        private static List<String> cycle(Map<String, Set<String>> sources) {
            List<String> path = new ArrayList<>();
            String name = sources.keySet().iterator().next();
            while (!path.contains(name)) {
                path.add(name);
                name = Objects.requireNonNull(sources.get(name)).iterator().next();
            }
            return path.subList(path.indexOf(name), path.size());
        }

        /** The committed transactions of a shard's consumer must have consumed a prefix of the shard, each record once. */
        void offsets() {
            Map<String, String> consumers = new HashMap<>();
            Map<String, BigInteger> positions = new HashMap<>();
            for (Op consumption : consumptions) {
                if (!isCommitted(transactions.get(consumption.key()))) {
                    continue;
                }
                for (Item item : consumption.items()) {
                    positions.merge(consumption.shard(), new BigInteger(item.sequence()), BigInteger::max);
                    String earlier = consumers.putIfAbsent(item.value(), consumption.key());
                    if (earlier != null) {
                        found(
                                "reprocessed",
                                item.value() + " was consumed by both " + earlier + " and " + consumption.key());
                    }
                }
            }
            Set<String> passed = new TreeSet<>();
            history.reads().forEach(read -> {
                BigInteger position = positions.get(read.shard());
                read.items().stream()
                        .filter(item -> position != null && new BigInteger(item.sequence()).compareTo(position) < 0)
                        .map(Item::value)
                        .filter(value -> !consumers.containsKey(value))
                        .forEach(passed::add);
            });
            passed.forEach(value ->
                    found("unprocessed", "the offsets passed " + value + ", which no committed transaction consumed"));
        }

        private void found(String kind, String detail) {
            findings.add(new Finding(kind, detail));
        }
    }
}
