package io.millrace.controller.calls;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Context;
import io.millrace.common.auth.Callers;
import io.millrace.testkit.SimulatedEnvironment;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class ReadTurnsTest {

    private static final int READS_PER_SLICE = 5;

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private final Queue<Runnable> thread = new ArrayDeque<>();
    private final List<String> served = new ArrayList<>();
    private int pressures;
    private final ReadTurns turns = new ReadTurns(
            () -> CompletableFuture.completedFuture(null), thread::add, environment.time(), () -> pressures++);

    @Test
    void aFloodDelaysNeitherTheThreadNorOtherReads() {
        long rejected = 0;
        for (int i = 0; i < ReadTurns.MAX_WAITING; i++) {
            rejected += read("careless", "List").isCompletedExceptionally() ? 1 : 0;
        }
        assertThat(rejected).isEqualTo(ReadTurns.MAX_WAITING / 2).isEqualTo(pressures);
        assertThat(thread).hasSize(1);

        CompletableFuture<?> ofOther = read("other", "List");
        CompletableFuture<?> otherMethod = read("careless", "Describe");
        thread.remove().run();

        assertThat(ofOther).isCompleted();
        assertThat(otherMethod).isCompleted();
        assertThat(served).hasSize(READS_PER_SLICE);
        assertThat(thread).hasSize(1);
    }

    @Test
    void aBusyThreadServesManyShortReadsBetweenItsOwnTasks() {
        for (int i = 0; i < 2 * READS_PER_SLICE; i++) {
            assertThat(read("ann", "List")).isNotDone();
        }
        thread.add(() -> served.add("own task"));
        while (!thread.isEmpty()) {
            thread.remove().run();
        }

        assertThat(served).hasSize(2 * READS_PER_SLICE + 1);
        assertThat(served.indexOf("own task")).isEqualTo(READS_PER_SLICE);
    }

    @Test
    void aLongWaitCountsAsPressure() {
        CompletableFuture<?> read = read("ann", "List");
        environment.runFor(Duration.ofSeconds(3));
        thread.remove().run();

        assertThat(read).isCompleted();
        assertThat(pressures).isOne();
    }

    @Test
    void aCanceledCallCostsNoWork() throws Exception {
        Context.CancellableContext call = Context.current().withCancellation();
        CompletableFuture<?> read = call.call(() -> read("ann", "List"));
        call.close();
        thread.remove().run();

        assertThat(read).isCompletedExceptionally();
        assertThat(served).isEmpty();
    }

    @Test
    void aReadThatWaitsDoesNotKeepItsTurn() {
        CompletableFuture<?> waiting = turns.inTurn("Await", CompletableFuture::new);
        CompletableFuture<?> next = read("ann", "List");
        thread.remove().run();

        assertThat(waiting).isNotDone();
        assertThat(next).isCompleted();
    }

    private CompletableFuture<?> read(String user, String method) {
        AtomicReference<CompletableFuture<?>> result = new AtomicReference<>();
        Callers.contextOf(Callers.ANONYMOUS.toBuilder().setPrincipal(user).build())
                .run(() -> result.set(turns.inTurn(method, () -> {
                    environment.runFor(TimeSlices.SLICE.dividedBy(READS_PER_SLICE));
                    return CompletableFuture.completedFuture(served.add(user));
                })));
        return result.get();
    }
}
