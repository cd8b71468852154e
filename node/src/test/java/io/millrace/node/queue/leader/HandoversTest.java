package io.millrace.node.queue.leader;

import static io.millrace.node.queue.leader.QueueCalls.standard;
import static io.millrace.node.queue.leader.QueueCalls.upTo;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.proto.api.v1.QueueMessage;
import io.millrace.proto.api.v1.ReceiveMessagesRequest;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A receive counts only if its messages were handed to the caller. */
class HandoversTest {

    private final QueueCalls calls = new QueueCalls(1, PlantedBug.NONE);

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 600})
    void receivesThatFailForLackOfAKeyDoNotCount(int visibilitySeconds) {
        SimulatedQueue queue =
                calls.create("work", standard().setMaxReceiveCount(1).setVisibilityTimeoutSeconds(visibilitySeconds));
        IntStream.range(0, 6).forEach(i -> calls.send(queue, "m" + i));
        queue.setKeysAvailable(false);
        for (int round = 0; round < 4; round++) {
            var receives = IntStream.range(0, 3)
                    .mapToObj(i -> queue.leader().receive(upTo(2).build(), () -> false))
                    .toList();
            calls.env.runFor(Duration.ofSeconds(6));
            assertThat(receives).allMatch(it -> it.isCompletedExceptionally());
        }
        assertThat(calls.stats(queue).getProblem()).contains("the key service is down");

        queue.setKeysAvailable(true);
        assertThat(counts(calls.receive(queue, upTo(10)))).containsExactly(1, 1, 1, 1, 1, 1);
    }

    /** The leader looks for its caller before the take, after its commit, and after reading the bodies. */
    @ParameterizedTest
    @CsvSource({"1, ''", "2, ''", "1, attempt", "2, attempt"})
    void aReceiveWhoseCallerHasGoneDoesNotCount(int looksWhilePresent, String attempt) {
        SimulatedQueue queue = calls.create("work", standard().setOrdered(true).setMaxReceiveCount(1));
        calls.sendOrdered(queue, "a1");
        for (int round = 0; round < 3; round++) {
            abandon(queue, upTo(1).setAttemptId(attempt.isEmpty() ? "" : attempt + round), looksWhilePresent);
        }
        assertThat(counts(calls.receive(queue, upTo(1)))).containsExactly(1);
    }

    /** Each take is expected to get ten messages, so those of a hundred receives hold up the others until they are committed. */
    @Test
    void aReceiveThatOthersHoldUpIsThrottledAndNotToldThatTheQueueIsEmpty() {
        SimulatedQueue queue = calls.create("work", standard());
        IntStream.range(0, 1000).forEach(i -> calls.send(queue, "m" + i));
        queue.delayCommits(Duration.ofSeconds(5));

        var receives = IntStream.range(0, 120)
                .mapToObj(i -> queue.leader().receive(upTo(10).build(), () -> false))
                .toList();
        calls.env.runFor(Duration.ofSeconds(20));

        assertThat(receives.stream()
                        .map(it -> it.handle((response, failure) -> failure == null
                                        ? response.getMessagesCount()
                                        : GrpcErrors.fromStatus(failure).code())
                                .getNow(null))
                        .map(String::valueOf))
                .containsOnly("10", ErrorCode.OVERLOADED.toString());
    }

    @Test
    void anIdleWorkerOfAnOrderedQueueIsNotThrottledBecauseItsStreamIsBusy() {
        SimulatedQueue queue = calls.create("work", standard().setOrdered(true).setStreamName("busy"));
        queue.put("a", "first");
        assertThat(calls.receive(queue, upTo(1))).hasSize(1);
        queue.limitReads(1000);
        calls.env.timers().every(Duration.ofMillis(2), () -> queue.put("a", "later"));
        calls.env.runFor(Duration.ofMillis(100));

        assertThat(calls.receive(queue, upTo(1))).isEmpty();

        queue.put("b", "another key");
        assertThat(QueueCalls.bodies(calls.receive(queue, upTo(1)))).containsExactly("another key");
    }

    @Test
    void aReceiveThatFindsOnlyDeadMessagesDoesNotGoOnBeyondItsTime() {
        SimulatedQueue queue =
                calls.create("work", standard().setMaxReceiveCount(1).setVisibilityTimeoutSeconds(600));
        IntStream.range(0, 3000).forEach(i -> calls.send(queue, "m" + i));
        while (!calls.receive(queue, upTo(100)).isEmpty()) {
            calls.env.runFor(Duration.ofMillis(1));
        }
        calls.env.runFor(Duration.ofSeconds(601));
        queue.delayCommits(Duration.ofSeconds(3));

        var receive = queue.leader().receive(upTo(1).build(), () -> false);
        calls.env.runFor(Duration.ofSeconds(5));

        assertThat(receive).isCompletedExceptionally();
        assertThat(GrpcErrors.fromStatus(receive.exceptionNow()).code()).isEqualTo(ErrorCode.OVERLOADED);
    }

    @Test
    void aReleaseThatTheLogRejectsIsRepeated() {
        SimulatedQueue queue = calls.create("work", standard().setMaxReceiveCount(1));
        calls.send(queue, "m");
        queue.rejectSettlements(3);
        abandon(queue, upTo(1), 1);
        assertThat(counts(calls.receive(queue, upTo(1)))).containsExactly(1);
    }

    @Test
    void aReleaseOutlastsALongOverload() {
        SimulatedQueue queue = calls.create("work", standard().setMaxReceiveCount(1));
        calls.send(queue, "m");
        queue.rejectSettlements(200);
        abandon(queue, upTo(1), 1);
        calls.env.runFor(Duration.ofMinutes(1));
        assertThat(counts(calls.receive(queue, upTo(1)))).containsExactly(1);
    }

    @Test
    void anAbandonedRepetitionLeavesTheMessagesWithTheirFirstReceiver() {
        SimulatedQueue queue = calls.create("work", standard().setOrdered(true));
        calls.sendOrdered(queue, "a1");
        List<QueueMessage> held = calls.receive(queue, upTo(1).setAttemptId("attempt"));
        abandon(queue, upTo(1).setAttemptId("attempt"), 0);

        assertThat(calls.receive(queue, upTo(1))).isEmpty();
        calls.delete(queue, held);
        assertThat(calls.stats(queue).getInFlight()).isZero();
    }

    private void abandon(SimulatedQueue queue, ReceiveMessagesRequest.Builder request, int looksWhilePresent) {
        AtomicInteger looks = new AtomicInteger();
        BooleanSupplier abandoned = () -> looks.incrementAndGet() > looksWhilePresent;
        assertThat(calls.await(queue.leader().receive(request.build(), abandoned))
                        .getMessagesList())
                .isEmpty();
        calls.env.runFor(Duration.ofSeconds(2));
    }

    private static List<Integer> counts(List<QueueMessage> messages) {
        return messages.stream().map(QueueMessage::getReceiveCount).toList();
    }
}
