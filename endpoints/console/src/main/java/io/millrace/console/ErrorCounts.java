package io.millrace.console;

import io.millrace.common.env.TimeSource;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.ListErrorsResponse;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * How many records the error outputs of deliveries have. A count reads the bucket, so it is made in the background, for one delivery at a
 * time, and only while a page asks for it. Thread-safe; calls do not block.
 */
final class ErrorCounts {

    private static final Duration SHORTEST_REST = Duration.ofSeconds(4);
    private static final Duration LONGEST_REST = Duration.ofMinutes(2);

    /** A slow count is repeated only after so many times its duration. */
    private static final int REST = 20;

    /** A count that nobody has renewed for so long is not shown any more. */
    private static final Duration LIFETIME = Duration.ofMinutes(5);

    private static final int MAX_DELIVERIES = 10_000;

    /** @param isLowerBound whether there may be more records */
    record Count(long records, boolean isLowerBound) {

        /** Returns whether it tells if any record has failed. */
        boolean isConclusive() {
            return records > 0 || !isLowerBound;
        }
    }

    private record Known(Optional<Count> count, long countedNanos, long restNanos) {}

    private final Function<String, CompletableFuture<ListErrorsResponse>> lister;
    private final TimeSource time;

    // All guarded by this. The keys are the IDs of deliveries, because a name can be used again.

    private final Map<String, Known> known = new LinkedHashMap<>();

    /** The names of those that wait for a count. The first one is being counted. */
    private final LinkedHashMap<String, String> due = new LinkedHashMap<>();

    /** @param lister lists the errors of the delivery with a name */
    ErrorCounts(Function<String, CompletableFuture<ListErrorsResponse>> lister, TimeSource time) {
        this.lister = lister;
        this.time = time;
    }

    /** Returns the latest count, or empty if there is none yet or the bucket cannot be read. */
    synchronized Optional<Count> of(Delivery delivery) {
        Known last = known.get(delivery.getId());
        long age = last == null ? Long.MAX_VALUE : time.monotonicNanos() - last.countedNanos();
        if ((last == null || age >= last.restNanos()) && due.size() < MAX_DELIVERIES) {
            boolean isIdle = due.isEmpty();
            due.putIfAbsent(delivery.getId(), delivery.getName());
            if (isIdle) {
                countNext();
            }
        }
        return last == null || age > LIFETIME.toNanos() ? Optional.empty() : last.count();
    }

    /** Returns whether a delivery without a recent count will get one in a moment. */
    synchronized boolean awaitsFirstCount() {
        return due.keySet().stream()
                .map(known::get)
                .anyMatch(last -> last == null || time.monotonicNanos() - last.countedNanos() > LIFETIME.toNanos());
    }

    /** Counts that end at once are taken in a loop, because thousands of nested callbacks would overflow the stack. */
    private void countNext() {
        while (!due.isEmpty()) {
            Map.Entry<String, String> next = due.firstEntry();
            long begunNanos = time.monotonicNanos();
            CompletableFuture<ListErrorsResponse> count =
                    CompletableFuture.completedFuture(next.getValue()).thenCompose(lister);
            if (!count.isDone()) {
                var unused = count.whenComplete((listing, failure) -> {
                    synchronized (this) {
                        counted(next.getKey(), begunNanos, listing);
                        countNext();
                    }
                });
                return;
            }
            counted(next.getKey(), begunNanos, count.isCompletedExceptionally() ? null : count.join());
        }
    }

    private void counted(String id, long begunNanos, @Nullable ListErrorsResponse listing) {
        long now = time.monotonicNanos();
        known.remove(id);
        if (known.size() >= MAX_DELIVERIES) {
            known.remove(known.keySet().iterator().next());
        }
        known.put(
                id,
                new Known(
                        Optional.ofNullable(listing).map(it -> new Count(it.getRecordCount(), it.getMoreRecords())),
                        now,
                        Math.clamp(REST * (now - begunNanos), SHORTEST_REST.toNanos(), LONGEST_REST.toNanos())));
        due.remove(id);
    }
}
