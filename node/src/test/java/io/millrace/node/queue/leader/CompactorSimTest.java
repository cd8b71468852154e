package io.millrace.node.queue.leader;

import static io.millrace.node.queue.leader.QueueCalls.standard;
import static io.millrace.node.queue.leader.QueueCalls.upTo;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.common.env.RandomSource;
import io.millrace.proto.api.v1.NewMessage;
import io.millrace.proto.api.v1.QueueMessage;
import io.millrace.proto.api.v1.StartMoveTaskRequest;
import io.millrace.testkit.SeedSearch;
import io.millrace.testkit.Seeds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compaction frees the blocks of deleted messages, and no others. */
class CompactorSimTest {

    private static final int SEEDS = Seeds.count("queue-sim.seeds", 10, 100);
    private static final String PADDING = " ".repeat(1000);

    private final QueueCalls calls = new QueueCalls(1, PlantedBug.NONE);

    @Test
    void noMessageIsLostWhileLeadersFail() {
        assertThat(SeedSearch.firstFailure(Seeds.shifted(0), SEEDS, seed -> lost(seed, PlantedBug.NONE)))
                .isEmpty();
    }

    @Test
    @Tag("planted-bugs")
    void findsAReplacementThatDropsANeededBlock() {
        assertThat(SeedSearch.firstFailure(
                        Seeds.shifted(0), SEEDS, seed -> lost(seed, PlantedBug.COMPACTION_DROPS_A_BLOCK)))
                .isPresent();
    }

    /** The held messages of the second case need several log entries, and several pages of rows. */
    @ParameterizedTest
    @ValueSource(ints = {1, 1500})
    void messagesInFlightKeepNoDeletedOnes(int held) {
        SimulatedQueue queue = calls.create("work", standard().setVisibilityTimeoutSeconds(3600));
        for (int i = 0; i < held; i++) {
            calls.send(queue, PADDING);
            calls.receive(queue, upTo(1));
        }
        long needed = queue.storedBytes();
        for (int i = 0; i < 2 * held + 20; i++) {
            calls.send(queue, PADDING);
            calls.delete(queue, calls.receive(queue, upTo(1)));
        }
        calls.env.runFor(Duration.ofMinutes(2));
        assertThat(queue.storedBytes()).isLessThan(2 * needed + 5000);

        long replacements = queue.generation();
        calls.env.runFor(Duration.ofHours(1));
        assertThat(queue.generation()).as("an idle queue writes nothing").isEqualTo(replacements);
        assertThat(calls.receive(queue, upTo(1000)).size()
                        + calls.receive(queue, upTo(1000)).size())
                .isEqualTo(held);
    }

    @Test
    void aBacklogIsNotCopiedToFreeLessThanItsSize() {
        SimulatedQueue queue = calls.create("work", standard());
        IntStream.range(0, 100).forEach(i -> calls.send(queue, PADDING));
        calls.delete(queue, calls.receive(queue, upTo(100)).subList(60, 100));
        calls.env.runFor(Duration.ofMinutes(2));
        assertThat(queue.generation()).isZero();
    }

    @Test
    void aMovedMessageSurvivesForABackup() {
        SimulatedQueue from = calls.create("from", standard());
        SimulatedQueue to = calls.create("to", standard());
        SimulatedQueue.Copy early = to.backUp();
        calls.send(from, "held");
        calls.receive(from, upTo(1));
        calls.send(from, "moved");
        calls.await(from.leader()
                .startMove(
                        StartMoveTaskRequest.newBuilder().setDestination("to").build()));
        calls.env.runFor(Duration.ofSeconds(1));
        for (int i = 0; i < 20; i++) {
            calls.send(from, PADDING);
            calls.delete(from, calls.receive(from, upTo(1)));
        }
        calls.env.runFor(Duration.ofMinutes(2));
        assertThat(from.generation()).isPositive();

        SimulatedQueue.Copy late = from.backUp();
        late.restore().accept(Map.of(early.shardUid(), early.end(), late.shardUid(), late.end()));
        assertThat(calls.peek(from)).containsExactly("moved");
    }

    private static Optional<String> lost(long seed, PlantedBug bug) {
        QueueCalls calls = new QueueCalls(seed, bug);
        RandomSource random = calls.env.random("compaction");
        SimulatedQueue queue = calls.create("work", standard().setVisibilityTimeoutSeconds(20));
        Set<String> kept = new TreeSet<>();
        for (int round = 0, number = 0; round < 40; round++) {
            List<NewMessage> batch = new ArrayList<>();
            for (int i = random.nextInt(4); i >= 0; i--) {
                String body = "m" + number++;
                kept.add(body);
                batch.add(NewMessage.newBuilder()
                        .setBody(ByteString.copyFromUtf8(body + PADDING))
                        .setDelaySeconds(random.nextInt(12) == 0 ? random.nextInt(200) : 0)
                        .build());
            }
            calls.await(queue.leader().send(batch, ""));
            List<QueueMessage> done = calls.receive(queue, upTo(1 + random.nextInt(8))).stream()
                    .filter(message -> random.nextInt(8) > 0)
                    .toList();
            if (!done.isEmpty()) {
                calls.delete(queue, done);
                QueueCalls.bodies(done).forEach(body -> kept.remove(body.strip()));
            }
            if (random.nextInt(6) == 0) {
                var unused = queue.leader().maintain();
                calls.env.runFor(Duration.ofMillis(random.nextInt(20)));
                queue.failOver();
            }
            calls.env.runFor(Duration.ofMillis(random.nextInt(5000)));
        }
        calls.env.runFor(Duration.ofMinutes(5));
        calls.peek(queue).forEach(body -> kept.remove(body.strip()));
        return kept.isEmpty() ? Optional.empty() : Optional.of("seed " + seed + " lost " + kept);
    }
}
