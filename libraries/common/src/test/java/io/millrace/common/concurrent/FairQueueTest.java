package io.millrace.common.concurrent;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.env.TimeSource;
import io.millrace.common.limits.Lane;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

class FairQueueTest {

    private final Queue<Runnable> threads = new ArrayDeque<>();
    private final List<String> ran = new ArrayList<>();
    private long nanos;
    private int pressure;

    private final TimeSource time = new TimeSource() {
        @Override
        public long wallMillis() {
            return 0;
        }

        @Override
        public long monotonicNanos() {
            return nanos;
        }
    };

    @Test
    void clientsTakeTurnsAndSoDoTheirTargets() {
        FairQueue queue = queue(1, 100);
        List.of("ax", "ax", "ax", "ay", "az", "bx", "bx")
                .forEach(name -> assertThat(add(queue, name)).isNotDone());

        runAll();

        assertThat(ran).containsExactly("ax", "bx", "ay", "bx", "az", "ax", "ax");
        assertThat(pressure).isZero();
    }

    @Test
    void aLaneGetsHalfOfTheSlots() {
        FairQueue queue = queue(4, 100);
        List.of("ax", "ax", "ax", "ax")
                .forEach(name -> assertThat(add(queue, name)).isNotDone());
        assertThat(threads).hasSize(2);

        List.of("ay", "bx", "cx").forEach(name -> assertThat(add(queue, name)).isNotDone());
        assertThat(threads).hasSize(4);

        runAll();
        assertThat(ran).hasSize(7);
    }

    @Test
    void aFloodLeavesRoomForOtherTargetsAndClients() {
        FairQueue queue = queue(1, 30);
        int accepted = 0;
        while (!add(queue, "ax").isDone()) {
            accepted++;
        }
        assertThat(accepted).isEqualTo(15);
        assertThat(add(queue, "ax").exceptionNow()).hasMessage("full");
        while (!add(queue, "a" + accepted).isDone()) {
            accepted++;
        }
        assertThat(accepted).isEqualTo(20);
        assertThat(pressure).isEqualTo(3);

        CompletableFuture<Boolean> other = add(queue, "bx");
        runAll();

        assertThat(other).isCompletedWithValue(true);
        assertThat(add(queue, "ax")).isNotDone();
    }

    @Test
    void aTaskKeepsItsSlotUntilItEndsAndALongWaitIsPressure() {
        FairQueue queue = queue(1, 100);
        CompletableFuture<String> slow = new CompletableFuture<>();
        CompletableFuture<String> first = queue.submit(new Lane("a", ""), 1, () -> slow);
        CompletableFuture<String> thrown = queue.supply(new Lane("a", ""), 1, () -> {
            throw new IllegalStateException("thrown");
        });
        CompletableFuture<Boolean> last = add(queue, "a");
        runAll();
        assertThat(thrown).isNotDone();

        nanos = FairQueue.LONG_WAIT.toNanos() + 1;
        slow.completeExceptionally(new IllegalStateException("failed"));
        runAll();

        assertThat(first.exceptionNow()).hasMessage("failed");
        assertThat(thrown.exceptionNow()).hasMessage("thrown");
        assertThat(last).isCompletedWithValue(true);
        assertThat(pressure).isEqualTo(2);
    }

    @Test
    void tasksFailWhenTheThreadsHaveEnded() {
        FairQueue queue = new FairQueue(
                new FairQueue.Size(1, 10, "full"),
                task -> {
                    throw new RejectedExecutionException();
                },
                time,
                () -> pressure++);

        assertThat(List.of(add(queue, "a"), add(queue, "a")))
                .allSatisfy(task -> assertThat(task.exceptionNow()).hasMessageContaining("stopping"));
    }

    private FairQueue queue(int slots, int budget) {
        return new FairQueue(new FairQueue.Size(slots, budget, "full"), threads::add, time, () -> pressure++);
    }

    /** The first letter is the client. */
    private CompletableFuture<Boolean> add(FairQueue queue, String name) {
        return queue.supply(new Lane(name.substring(0, 1), name.substring(1)), 1, () -> ran.add(name));
    }

    private void runAll() {
        while (!threads.isEmpty()) {
            threads.remove().run();
        }
    }
}
