package io.millrace.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.console.ErrorCounts.Count;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.ListErrorsResponse;
import io.millrace.testkit.SimulatedEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ErrorCountsTest {

    private static final Delivery LAKE =
            Delivery.newBuilder().setName("lake").setId("1").build();

    private final SimulatedEnvironment env = new SimulatedEnvironment(1);
    private final List<CompletableFuture<ListErrorsResponse>> calls = new ArrayList<>();
    private final ErrorCounts counts = new ErrorCounts(
            name -> {
                calls.add(new CompletableFuture<>());
                return calls.getLast();
            },
            env.time());

    private void respond(long records) {
        calls.getLast()
                .complete(
                        ListErrorsResponse.newBuilder().setRecordCount(records).build());
    }

    @Test
    void oneBucketIsReadAtATimeAndAReusedNameHasItsOwnCount() {
        Delivery successor = LAKE.toBuilder().setId("2").build();
        assertThat(counts.of(LAKE)).isEmpty();
        assertThat(counts.of(successor)).isEmpty();
        assertThat(calls).hasSize(1);

        respond(3);
        assertThat(counts.of(LAKE)).contains(new Count(3, false));
        assertThat(counts.of(successor)).isEmpty();
        assertThat(counts.awaitsFirstCount()).isTrue();

        respond(0);
        assertThat(counts.of(successor)).contains(new Count(0, false));
        assertThat(calls).hasSize(2);
    }

    @Test
    void listersThatThrowDoNotStopTheCounting() {
        CompletableFuture<ListErrorsResponse> first = new CompletableFuture<>();
        ErrorCounts failing = new ErrorCounts(
                name -> switch (name) {
                    case "first" -> first;
                    case "lake" -> CompletableFuture.completedFuture(ListErrorsResponse.getDefaultInstance());
                    default -> throw new IllegalStateException("down");
                },
                env.time());
        assertThat(failing.of(Delivery.newBuilder().setName("first").build())).isEmpty();
        for (int i = 0; i < 9000; i++) {
            assertThat(failing.of(Delivery.newBuilder().setId("down-" + i).build()))
                    .isEmpty();
        }
        assertThat(failing.of(LAKE)).isEmpty();

        first.complete(ListErrorsResponse.getDefaultInstance());

        assertThat(failing.of(LAKE)).contains(new Count(0, false));
    }

    @Test
    void noRecordInAPartOfTheOutputProvesNothing() {
        assertThat(new Count(0, true).isConclusive()).isFalse();
        assertThat(List.of(new Count(0, false), new Count(1, true))).allMatch(Count::isConclusive);
    }

    @Test
    void aBucketThatCannotBeReadHasNoCount() {
        assertThat(counts.of(LAKE)).isEmpty();
        respond(0);
        env.runFor(Duration.ofSeconds(5));
        assertThat(counts.of(LAKE)).isPresent();

        calls.getLast().completeExceptionally(new IllegalStateException("down"));

        assertThat(counts.of(LAKE)).isEmpty();
    }
}
