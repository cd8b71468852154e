package io.millrace.delivery.retry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.delivery.retry.ErrorRetry.Outcome;
import io.millrace.proto.api.v1.DeliveryRetry;
import io.millrace.proto.api.v1.DeliveryRetry.State;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class RetryRunnerTest {

    private final RetryRunner runner = new RetryRunner(() -> 7);
    private final List<CompletableFuture<Optional<Outcome>>> steps = new ArrayList<>();
    private final List<String> afters = new ArrayList<>();

    private void start(String delivery, String id) {
        runner.start(
                delivery,
                id,
                after -> {
                    afters.add(after);
                    steps.add(new CompletableFuture<>());
                    return steps.getLast();
                },
                () -> false);
    }

    private void finish(String object, long delivered, long left, String reason) {
        steps.getLast().complete(Optional.of(new Outcome(object, delivered, left, reason)));
    }

    @Test
    void aSecondStartJoinsTheRunningRetry() {
        start("d", "1");
        start("d", "2");
        finish("a", 3, 1, "first");
        finish("b", 2, 1, "second");
        steps.getLast().complete(Optional.empty());

        assertThat(afters).containsExactly("", "a", "b");
        assertThat(runner.of("d"))
                .singleElement()
                .returns(State.STATE_COMPLETED, DeliveryRetry::getState)
                .returns(5L, DeliveryRetry::getDelivered)
                .returns(2L, DeliveryRetry::getLeft)
                .returns("first", DeliveryRetry::getReason);
    }

    @Test
    void aStoppedRetryRunsUntilItsObjectIsFinished() {
        start("d", "1");
        runner.stop("d", "");
        start("d", "2");
        assertThat(runner.of("d")).extracting(DeliveryRetry::getState).containsExactly(State.STATE_STOPPING);

        finish("a", 1, 0, "");

        assertThat(runner.of("d")).extracting(DeliveryRetry::getState).containsExactly(State.STATE_STOPPED);
        assertThat(afters).containsExactly("");
    }

    @Test
    void aFailureEndsTheRetryAndAllowsAnother() {
        runner.start(
                "d",
                "1",
                after -> {
                    throw new IllegalStateException("the delivery was deleted");
                },
                () -> false);
        start("d", "2");

        assertThat(runner.of("d"))
                .extracting(DeliveryRetry::getState)
                .containsExactly(State.STATE_INTERRUPTED, State.STATE_RUNNING);
        assertThat(runner.of("d").getFirst().getFailure()).isEqualTo("the delivery was deleted");
    }

    @Test
    void onlyAFewRunAtOnce() {
        for (int i = 0; i < RetryRunner.MAX_RUNNING; i++) {
            start("d" + i, "1");
        }

        assertThatThrownBy(() -> start("more", "1")).hasMessageContaining("already retrying");
    }
}
