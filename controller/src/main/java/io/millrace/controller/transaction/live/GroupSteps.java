package io.millrace.controller.transaction.live;

import io.millrace.common.id.GroupId;
import io.millrace.proto.storage.v1.EndTransactions;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Brings the outcomes of transactions to replica groups. Each group has at most two steps in flight, and the outcomes
 * that arrive meanwhile share the next one. A step that fails is repeated until it succeeds. One thread.
 */
final class GroupSteps {
    private static final int MAX_IN_FLIGHT = 2;
    private static final int MAX_TRANSACTIONS_PER_STEP = 5_000;

    private final TransactionEnder ender;
    private final Predicate<GroupId> exists;
    private final Consumer<String> warnings;
    private final Map<Integer, Lane> lanes = new TreeMap<>();

    private record End(boolean commit, CompletableFuture<Void> applied) {}

    GroupSteps(TransactionEnder ender, Predicate<GroupId> exists, Consumer<String> warnings) {
        this.ender = ender;
        this.exists = exists;
        this.warnings = warnings;
    }

    /** Ends a transaction in a group. The future completes when the group has applied that, and never fails. */
    CompletableFuture<Void> end(int group, long number, boolean commit) {
        Lane lane = lanes.computeIfAbsent(group, Lane::new);
        End end = lane.waiting.computeIfAbsent(number, it -> new End(commit, new CompletableFuture<>()));
        lane.send();
        return end.applied();
    }

    /** Returns whether a group's last step has failed. */
    boolean isFailing(int group) {
        Lane lane = lanes.get(group);
        return lane != null && lane.failing;
    }

    /** Repeats the steps that have failed. */
    void retry() {
        for (Lane lane : List.copyOf(lanes.values())) {
            lane.paused = false;
            lane.send();
        }
    }

    /** Forgets all steps, and ignores the responses to those in flight. */
    void clear() {
        lanes.values().forEach(lane -> lane.abandoned = true);
        lanes.clear();
    }

    private final class Lane {
        private final GroupId group;
        private final NavigableMap<Long, End> waiting = new TreeMap<>();
        private int inFlight;
        private boolean paused;
        private boolean failing;
        private boolean abandoned;

        Lane(int group) {
            this.group = new GroupId(group);
        }

        void send() {
            if (abandoned || paused || waiting.isEmpty() || inFlight >= (failing ? 1 : MAX_IN_FLIGHT)) {
                return;
            }
            Map<Long, End> ends = new TreeMap<>();
            EndTransactions.Builder step = EndTransactions.newBuilder();
            while (!waiting.isEmpty() && ends.size() < MAX_TRANSACTIONS_PER_STEP) {
                Map.Entry<Long, End> next = waiting.pollFirstEntry();
                ends.put(next.getKey(), next.getValue());
                if (next.getValue().commit()) {
                    step.addCommitted(next.getKey());
                } else {
                    step.addAborted(next.getKey());
                }
            }
            inFlight++;
            CompletableFuture<Void> applied =
                    exists.test(group) ? ender.end(group, step.build()) : CompletableFuture.completedFuture(null);
            var unused = applied.whenComplete((done, failure) -> answered(ends, failure));
        }

        private void answered(Map<Long, End> ends, @Nullable Throwable failure) {
            inFlight--;
            if (abandoned) {
                return;
            }
            if (failure != null) {
                if (!failing) {
                    warnings.accept("Transactions cannot end in " + group + ", and the step is being repeated: "
                            + (failure instanceof CompletionException ? failure.getCause() : failure));
                }
                waiting.putAll(ends);
                failing = true;
                paused = true;
                return;
            }
            failing = false;
            ends.values().forEach(end -> end.applied().complete(null));
            send();
        }
    }
}
