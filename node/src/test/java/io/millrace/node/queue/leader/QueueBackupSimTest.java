package io.millrace.node.queue.leader;

import static io.millrace.node.queue.leader.QueueCalls.standard;
import static io.millrace.node.queue.leader.QueueCalls.upTo;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.env.RandomSource;
import io.millrace.proto.api.v1.StartMoveTaskRequest;
import io.millrace.testkit.SeedSearch;
import io.millrace.testkit.Seeds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A backup copies two queues at different moments, while messages move back and forth between them and leaders fail. */
class QueueBackupSimTest {

    private static final int SEEDS = Seeds.count("queue-sim.seeds", 10, 100);

    @Test
    void everyMessageIsInOneOfTheRestoredQueues() {
        assertThat(SeedSearch.firstFailure(Seeds.shifted(0), SEEDS, seed -> lost(seed, PlantedBug.NONE)))
                .isEmpty();
    }

    @Test
    @Tag("planted-bugs")
    void findsAQueueThatForgetsItsMoves() {
        assertThat(SeedSearch.firstFailure(Seeds.shifted(0), SEEDS, seed -> lost(seed, PlantedBug.MOVES_ARE_FORGOTTEN)))
                .isPresent();
    }

    @Test
    void messagesReturnToTheStartOfTheirGroupsAndOnlyIfTheDestinationLacksThem() {
        QueueCalls calls = new QueueCalls(1, PlantedBug.NONE);
        SimulatedQueue from = calls.create("from", standard().setOrdered(true));
        SimulatedQueue to = calls.create("to", standard().setOrdered(true));
        IntStream.range(0, 6).forEach(i -> calls.sendOrdered(from, "a" + i));
        calls.await(from.leader().startMove(move("to", 1)));
        calls.env.runFor(Duration.ofMillis(1500));
        SimulatedQueue.Copy early = to.backUp();
        calls.env.runFor(Duration.ofSeconds(2));
        calls.await(from.leader()
                .cancelMove(calls.await(from.leader().moveTasks()).getTasks(0).getTaskId()));
        assertThat(calls.peek(from)).containsExactly("a4", "a5");

        restore(List.of(early, from.backUp()));
        assertThat(calls.peek(to)).containsExactly("a0", "a1");
        assertThat(QueueCalls.bodies(calls.receive(from, upTo(10)))).containsExactly("a2", "a3", "a4", "a5");
    }

    @Test
    void aMovedMessageIsForgottenAfterADay() {
        QueueCalls calls = new QueueCalls(1, PlantedBug.NONE);
        SimulatedQueue from = calls.create("from", standard().setRetentionSeconds(345_600));
        calls.create("to", standard());
        calls.send(from, "m");
        calls.await(from.leader().startMove(move("to", 0)));
        calls.env.runFor(Duration.ofHours(23));
        assertThat(from.view().oldestKept()).isPresent();
        calls.env.runFor(Duration.ofMinutes(61));
        assertThat(from.view().oldestKept()).isEmpty();
    }

    private static Optional<String> lost(long seed, PlantedBug bug) {
        QueueCalls calls = new QueueCalls(seed, bug);
        RandomSource random = calls.env.random("backup");
        SimulatedQueue failed = calls.create("failed", standard().setOrdered(true));
        SimulatedQueue work = calls.create(
                "work", standard().setOrdered(true).setMaxReceiveCount(1).setDeadLetterQueue("failed"));
        List<String> sent = IntStream.range(0, 30)
                .mapToObj(i -> "abc".charAt(i % 3) + "-" + i)
                .collect(Collectors.toCollection(ArrayList::new));
        sent.forEach(body -> calls.sendOrdered(work, body));

        List<SimulatedQueue.Copy> copies = new ArrayList<>();
        for (SimulatedQueue queue : seed % 2 == 0 ? List.of(work, failed) : List.of(failed, work)) {
            for (int step = random.nextInt(30); step > 0; step--) {
                int choice = random.nextInt(20);
                if (choice == 0) {
                    (random.nextInt(2) == 0 ? work : failed).failOver();
                } else if (choice < 4) {
                    var unused = failed.leader().startMove(move("", 0));
                } else {
                    var unused = work.leader()
                            .receive(upTo(4).setVisibilityTimeoutSeconds(0).build(), () -> false);
                }
                calls.env.runFor(Duration.ofMillis(random.nextInt(100)));
            }
            copies.add(queue.backUp());
        }
        calls.env.runFor(Duration.ofMinutes(1));
        restore(copies);
        calls.env.runFor(Duration.ofMinutes(1));
        sent.removeAll(calls.peek(work));
        sent.removeAll(calls.peek(failed));
        return sent.isEmpty() ? Optional.empty() : Optional.of("seed " + seed + " lost " + sent);
    }

    private static void restore(List<SimulatedQueue.Copy> copies) {
        Map<Long, Long> ends =
                copies.stream().collect(Collectors.toMap(SimulatedQueue.Copy::shardUid, SimulatedQueue.Copy::end));
        copies.forEach(copy -> copy.restore().accept(ends));
    }

    private static StartMoveTaskRequest move(String destination, int perSecond) {
        return StartMoveTaskRequest.newBuilder()
                .setDestination(destination)
                .setMaxPerSecond(perSecond)
                .build();
    }
}
