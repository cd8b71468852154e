package io.millrace.node.queue.leader;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.proto.api.v1.MoveTaskStatus;
import io.millrace.proto.api.v1.NewMessage;
import io.millrace.proto.api.v1.QueueSpec;
import io.millrace.proto.api.v1.ReceiveMessagesRequest;
import io.millrace.proto.api.v1.StartMoveTaskRequest;
import io.millrace.proto.internal.v1.TransferMessagesRequest;
import io.millrace.testkit.SeedSearch;
import io.millrace.testkit.Seeds;
import io.millrace.testkit.SimulatedEnvironment;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The real leader code and state machine in simulated time. {@code -Dqueue-sim.seeds=5000} searches longer. */
class QueueSimTest {

    private static final int SEEDS = Seeds.count("queue-sim.seeds", 10, 100);

    @ParameterizedTest
    @EnumSource
    void keepsItsPromises(QueueWorld.Kind kind) {
        assertThat(SeedSearch.firstFailure(
                        Seeds.shifted(0),
                        SEEDS,
                        seed -> new QueueWorld(seed, kind, PlantedBug.NONE)
                                .run().stream().findFirst().map(violation -> "seed " + seed + ": " + violation)))
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "SEND_ANSWERED_BEFORE_COMMIT, FIFO, lost",
        "DELETE_ANSWERED_BEFORE_COMMIT, FIFO, returned after its delete",
        "NEW_LEADER_FORGETS_RECEIVES, FIFO, a message had two holders",
        "GROUPS_ARE_IGNORED, FIFO, a group had two holders",
        "DEDUPLICATION_IS_IGNORED, FIFO, stored twice",
        "DEDUPLICATION_IS_IGNORED, WITH_A_DEAD_LETTER_QUEUE, returned after its delete",
        "LINEAGE_IS_IGNORED, ORDERED_OVER_A_STREAM, out of order",
        "FAILED_MOVE_COUNTS_AS_DONE, WITH_A_DEAD_LETTER_QUEUE, lost"
    })
    @Tag("planted-bugs")
    void findsAPlantedBug(PlantedBug bug, QueueWorld.Kind kind, String symptom) {
        assertThat(SeedSearch.firstFailure(
                        0,
                        200,
                        seed -> new QueueWorld(seed, kind, bug)
                                .run().stream()
                                        .filter(violation -> violation.startsWith(symptom))
                                        .findFirst()))
                .isPresent();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "stream"})
    void emptyReceivesAndIdleTimeWriteNothing(String stream) {
        SimulatedEnvironment env = new SimulatedEnvironment(1);
        SimulatedQueue queue =
                queue(env, "idle", QueueWorld.STANDARD.toBuilder().setStreamName(stream), new HashMap<>());
        for (int wait : List.of(0, 20_000)) {
            long start = env.time().monotonicNanos();
            assertThat(await(env, queue.leader().receive(waiting(wait), () -> false))
                            .getMessagesList())
                    .isEmpty();
            assertThat(Duration.ofNanos(env.time().monotonicNanos() - start).toMillis())
                    .isBetween((long) wait, wait + 100L);
        }
        assertThat(queue.steps()).isZero();
    }

    @Test
    void aMessageWakesOneReceiverAndNoneThatHasGone() {
        SimulatedEnvironment env = new SimulatedEnvironment(1);
        SimulatedQueue queue =
                queue(env, "wake", QueueWorld.STANDARD.toBuilder().setVisibilityTimeoutSeconds(60), new HashMap<>());
        var gone = queue.leader().receive(waiting(20_000), () -> true);
        var receives = IntStream.range(0, 50)
                .mapToObj(i -> queue.leader().receive(waiting(20_000), () -> false))
                .toList();
        env.runFor(Duration.ofSeconds(1));
        await(env, queue.leader().send(messages(1), ""));
        env.runFor(Duration.ofMillis(100));

        assertThat(gone.join().getMessagesCount()).isZero();
        assertThat(receives.stream()
                        .filter(CompletableFuture::isDone)
                        .map(it -> it.join().getMessagesCount()))
                .containsExactly(1);
        assertThat(queue.steps()).as("one send and one take").isEqualTo(2);
    }

    @Test
    void aMoveTaskKeepsItsRateAndSurvivesItsLeaders() {
        SimulatedEnvironment env = new SimulatedEnvironment(1);
        Map<String, SimulatedQueue> cluster = new HashMap<>();
        SimulatedQueue source = queue(env, "source", QueueWorld.STANDARD.toBuilder(), cluster);
        SimulatedQueue target = queue(env, "to", QueueWorld.STANDARD.toBuilder(), cluster);
        await(env, source.leader().send(messages(100), ""));
        await(
                env,
                source.leader()
                        .startMove(StartMoveTaskRequest.newBuilder()
                                .setDestination("to")
                                .setMaxPerSecond(5)
                                .build()));
        env.runFor(Duration.ofMillis(4500));
        assertThat(await(env, target.leader().stats()).getAvailable()).isBetween(15L, 25L);

        for (int i = 0; i < 100; i++) {
            env.runFor(Duration.ofMillis(1013));
            (i % 2 == 0 ? source : target).failOver();
        }
        env.runFor(Duration.ofMinutes(1));
        var task = await(env, source.leader().moveTasks()).getTasks(0);
        assertThat(List.of(task.getStatus(), task.getMoved()))
                .containsExactly(MoveTaskStatus.MOVE_TASK_STATUS_COMPLETED, 100L);
        assertThat(await(env, target.leader().stats()).getAvailable()).isEqualTo(100);
    }

    @Test
    void aTaskWithoutADestinationDoesNotSendToAQueueThatNoLongerUsesThisOne() {
        SimulatedEnvironment env = new SimulatedEnvironment(1);
        Map<String, SimulatedQueue> cluster = new HashMap<>();
        SimulatedQueue failed = queue(env, "failed", QueueWorld.STANDARD.toBuilder(), cluster);
        SimulatedQueue former = queue(env, "work", QueueWorld.STANDARD.toBuilder(), cluster);
        TransferMessagesRequest.Builder deadLetter = TransferMessagesRequest.newBuilder();
        deadLetter.addMessagesBuilder().getEnvelopeBuilder().setDeadLetterSource("work");
        await(env, failed.leader().accept(deadLetter.build()));
        await(env, failed.leader().startMove(StartMoveTaskRequest.getDefaultInstance()));
        env.runFor(Duration.ofMinutes(1));

        assertThat(await(env, failed.leader().moveTasks()).getTasks(0).getFailureReason())
                .contains("no longer uses");
        assertThat(await(env, former.leader().stats()).getAvailable()).isZero();
        assertThat(await(env, failed.leader().stats()).getAvailable()).isEqualTo(1);
    }

    @Test
    void aPurgeClearsDeduplicationIds() {
        QueueCalls calls = new QueueCalls(1, PlantedBug.NONE);
        SimulatedQueue queue = calls.create("fifo", QueueCalls.standard().setOrdered(true));
        calls.sendOrdered(queue, "a1");
        calls.await(queue.leader().purge());
        assertThat(calls.sendOrdered(queue, "a1").getDuplicate()).isFalse();
    }

    @Test
    void aPoisonMessageDoesNotTakeItsGroupWithIt() {
        QueueCalls calls = new QueueCalls(1, PlantedBug.NONE);
        SimulatedQueue queue = calls.create(
                "fifo",
                QueueWorld.STANDARD.toBuilder()
                        .setOrdered(true)
                        .setMaxReceiveCount(2)
                        .setVisibilityTimeoutSeconds(0));
        List.of("a1", "a2").forEach(body -> calls.sendOrdered(queue, body));
        assertThat(IntStream.range(0, 3).mapToObj(i -> QueueCalls.bodies(calls.receive(queue, QueueCalls.upTo(10)))))
                .containsExactly(List.of("a1", "a2"), List.of("a1"), List.of("a2"));
    }

    @Test
    void messagesExpireWithoutAReceiver() {
        SimulatedEnvironment env = new SimulatedEnvironment(1);
        SimulatedQueue queue =
                queue(env, "short", QueueWorld.STANDARD.toBuilder().setRetentionSeconds(60), new HashMap<>());
        for (int i = 0; i < 50; i++) {
            await(env, queue.leader().send(messages(100), ""));
        }
        env.runFor(Duration.ofSeconds(55));
        assertThat(await(env, queue.leader().stats()).getAvailable()).isEqualTo(5000);
        env.runFor(Duration.ofSeconds(11));
        assertThat(await(env, queue.leader().stats()).getAvailable()).isZero();
    }

    private static SimulatedQueue queue(
            SimulatedEnvironment env, String name, QueueSpec.Builder spec, Map<String, SimulatedQueue> cluster) {
        return new SimulatedQueue(env, PlantedBug.NONE, name, spec.build(), cluster);
    }

    private static ReceiveMessagesRequest waiting(int millis) {
        return ReceiveMessagesRequest.newBuilder()
                .setMaxMessages(10)
                .setWaitMillis(millis)
                .build();
    }

    private static List<NewMessage> messages(int count) {
        return Collections.nCopies(
                count,
                NewMessage.newBuilder().setBody(ByteString.copyFromUtf8("x")).build());
    }

    private static <T> T await(SimulatedEnvironment env, CompletableFuture<T> call) {
        env.runUntil("a call returns", call::isDone);
        return call.join();
    }
}
