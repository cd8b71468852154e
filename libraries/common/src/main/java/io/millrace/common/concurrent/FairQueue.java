package io.millrace.common.concurrent;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.limits.Lane;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;

/**
 * Runs tasks so that no lane can hold up the others. Clients take turns, and so do the lanes of a client. A lane's tasks begin in their
 * order. It gets half of the slots, or the only one, and its {@linkplain FairBudget share} of the queue. Thread-safe.
 */
public final class FairQueue {

    /** A task that waits for longer counts as pressure. */
    static final Duration LONG_WAIT = Duration.ofSeconds(2);

    /**
     * The size of a queue.
     *
     * @param slots how many tasks run at once
     * @param budget the sum of the costs of all tasks that wait or run
     * @param whenFull the message of a rejection
     */
    public record Size(int slots, long budget, String whenFull) {}

    private record Task<A>(
            Lane lane,
            long cost,
            long arrivalNanos,
            Supplier<CompletableFuture<A>> work,
            CompletableFuture<A> result) {}

    private record Begun<A>(CompletableFuture<A> result) {}

    private final Size size;
    private final Executor threads;
    private final TimeSource time;
    private final Runnable onPressure;
    private final FairBudget budget;

    // All guarded by this. The first client, and its first lane, have the next turn. Nothing in the maps is empty or
    // zero.
    private final SequencedMap<String, SequencedMap<Lane, Deque<Task<?>>>> waiting = new LinkedHashMap<>();
    private final Map<Lane, Integer> running = new HashMap<>();
    private int usedSlots;

    /**
     * Creates an empty queue.
     *
     * @param size its limits
     * @param threads has a thread for each slot
     * @param time measures how long tasks wait
     * @param onPressure called for each task that is rejected or has waited long
     */
    public FairQueue(Size size, Executor threads, TimeSource time, Runnable onPressure) {
        this.size = size;
        this.threads = threads;
        this.time = time;
        this.onPressure = onPressure;
        budget = new FairBudget(size.budget());
    }

    /**
     * Adds a task that is done when it returns.
     *
     * @param <A> the type of the result
     * @param lane whose task it is
     * @param cost its part of the budget, which is positive
     * @param work may block
     * @return the result, which fails with OVERLOADED if the lane's share of the queue is full
     */
    public <A> CompletableFuture<A> supply(Lane lane, long cost, Supplier<A> work) {
        return submit(lane, cost, () -> CompletableFuture.completedFuture(work.get()));
    }

    /**
     * Adds a task that gives up its slot when it returns, so that its future may wait for anything.
     *
     * @param <A> the type of the result
     * @param lane whose task it is
     * @param cost its part of the budget, which is positive
     * @param work may block
     * @return the result, which fails with OVERLOADED if the lane's share of the queue is full
     */
    public <A> CompletableFuture<A> begin(Lane lane, long cost, Supplier<CompletableFuture<A>> work) {
        return supply(lane, cost, () -> new Begun<>(work.get())).thenCompose(Begun::result);
    }

    /**
     * Adds a task that keeps its slot until its future completes.
     *
     * @param <A> the type of the result
     * @param lane whose task it is
     * @param cost its part of the budget, which is positive
     * @param work may block
     * @return the result, which fails with OVERLOADED if the lane's share of the queue is full
     */
    public <A> CompletableFuture<A> submit(Lane lane, long cost, Supplier<CompletableFuture<A>> work) {
        if (!budget.tryTake(lane, cost)) {
            onPressure.run();
            return CompletableFuture.failedFuture(new MillraceException(ErrorCode.OVERLOADED, size.whenFull()));
        }
        Task<A> task = new Task<>(lane, cost, time.monotonicNanos(), work, new CompletableFuture<>());
        synchronized (this) {
            waiting.computeIfAbsent(lane.client(), _ -> new LinkedHashMap<>())
                    .computeIfAbsent(lane, _ -> new ArrayDeque<>())
                    .add(task);
        }
        startTasks();
        return task.result();
    }

    private void startTasks() {
        for (Optional<Task<?>> next = take(); next.isPresent(); next = take()) {
            Task<?> task = next.get();
            try {
                threads.execute(() -> run(task));
            } catch (RejectedExecutionException stopped) {
                release(task);
                task.result()
                        .completeExceptionally(new MillraceException(
                                ErrorCode.UNAVAILABLE, "This server is stopping. Try again.", stopped));
            }
        }
    }

    private <A> void run(Task<A> task) {
        if (time.monotonicNanos() - task.arrivalNanos() > LONG_WAIT.toNanos()) {
            onPressure.run();
        }
        var unused = CompletableFuture.completedFuture(task.work())
                .thenCompose(Supplier::get)
                .whenComplete((value, failure) -> {
                    release(task);
                    startTasks();
                    if (failure == null) {
                        task.result().complete(value);
                    } else {
                        task.result().completeExceptionally(failure);
                    }
                });
    }

    private synchronized Optional<Task<?>> take() {
        if (usedSlots == size.slots()) {
            return Optional.empty();
        }
        for (SequencedMap<Lane, Deque<Task<?>>> lanes : waiting.values()) {
            for (Map.Entry<Lane, Deque<Task<?>>> lane : lanes.entrySet()) {
                if (2 * running.getOrDefault(lane.getKey(), 0) < size.slots()) {
                    Task<?> task = lane.getValue().remove();
                    usedSlots++;
                    running.merge(task.lane(), 1, Integer::sum);
                    endTurn(task.lane());
                    return Optional.of(task);
                }
            }
        }
        return Optional.empty();
    }

    private synchronized void release(Task<?> task) {
        budget.release(task.lane(), task.cost());
        usedSlots--;
        running.merge(task.lane(), -1, Integer::sum);
        running.remove(task.lane(), 0);
        // Whoever has arrived meanwhile goes first.
        endTurn(task.lane());
    }

    private void endTurn(Lane lane) {
        SequencedMap<Lane, Deque<Task<?>>> lanes = waiting.remove(lane.client());
        if (lanes == null) {
            return;
        }
        Deque<Task<?>> tasks = lanes.remove(lane);
        if (tasks != null && !tasks.isEmpty()) {
            lanes.put(lane, tasks);
        }
        if (!lanes.isEmpty()) {
            waiting.put(lane.client(), lanes);
        }
    }
}
