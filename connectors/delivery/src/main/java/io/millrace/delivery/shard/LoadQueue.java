package io.millrace.delivery.shard;

import io.millrace.common.env.Timers;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;

/**
 * The ranges of one worker that wait for a warehouse. A load takes much the same time for one object as for many, and a warehouse runs one
 * at a time, so the range whose turn it is takes the others along. Thread-safe.
 */
final class LoadQueue {
    /** Shards that get records at the same time end their ranges within about this long. */
    static final Duration LINGER = Duration.ofSeconds(1);

    private static final int MAX_COMPANIONS = 99;

    private final Executor tasks;
    private final Timers timers;
    private final Duration linger;

    /** Guarded by itself. There is at most one range a shard, each with the check that its shard is still held. */
    private final Map<Range, BooleanSupplier> waiting = new LinkedHashMap<>();

    /** @param tasks runs one task at a time, which is all that guards a waiting range */
    LoadQueue(Executor tasks, Timers timers, Duration linger) {
        this.tasks = tasks;
        this.timers = timers;
        this.linger = linger;
    }

    /**
     * Adds a range whose manifest is written.
     *
     * @param isUrgent whether its shard is about to stop, so that it must not wait for others
     * @param task loads the range unless another one has taken it along
     */
    void add(Range range, BooleanSupplier isHeld, boolean isUrgent, Runnable task) {
        synchronized (waiting) {
            waiting.put(range, isHeld);
        }
        Runnable turn = () -> tasks.execute(() -> {
            synchronized (waiting) {
                waiting.remove(range);
            }
            task.run();
        });
        if (isUrgent || linger.isZero()) {
            turn.run();
        } else {
            timers.after(linger, turn);
        }
    }

    /** Runs another attempt for a range, which no other range takes along, because it may be what has failed. */
    void retry(Runnable task) {
        tasks.execute(task);
    }

    /** Returns the waiting ranges that one statement can load together with a range. Only a task may call this. */
    List<Range> companions(Range range) {
        Map<Range, BooleanSupplier> all;
        synchronized (waiting) {
            all = new LinkedHashMap<>(waiting);
        }
        return all.entrySet().stream()
                .filter(other -> other.getKey().awaitsLoad()
                        && other.getKey().plan().bucket().equals(range.plan().bucket())
                        && other.getKey().plan().compression() == range.plan().compression())
                .limit(MAX_COMPANIONS)
                .filter(other -> other.getValue().getAsBoolean())
                .map(Map.Entry::getKey)
                .toList();
    }
}
