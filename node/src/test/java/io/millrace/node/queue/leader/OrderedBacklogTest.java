package io.millrace.node.queue.leader;

import static io.millrace.node.queue.leader.QueueCalls.bodies;
import static io.millrace.node.queue.leader.QueueCalls.standard;
import static io.millrace.node.queue.leader.QueueCalls.upTo;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.proto.api.v1.QueueMessage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Large receives from an ordered queue whose groups each have a long backlog. */
class OrderedBacklogTest {

    private static final String GROUPS = "abcde";
    private static final int DEPTH = 60;

    /** A client with the default timeout gives up its first attempt after about this long. */
    private static final Duration PATIENCE = Duration.ofMillis(2500);

    private final QueueCalls calls = new QueueCalls(1, PlantedBug.NONE);
    private final SimulatedQueue queue = backlog();

    @Test
    void theGroupsTakeTurnsUntilTheReceiveIsFull() {
        assertThat(bodies(calls.receive(queue, upTo(75))))
                .isEqualTo(concat(
                        List.of(first('a', 20), first('b', 20), first('c', 15), first('d', 10), first('e', 10))));
    }

    @Test
    void tenMessagesComeFromOneGroupHoweverSlowTheReadsAre() {
        queue.delayReads(Duration.ofSeconds(1));

        assertThat(bodies(calls.receive(queue, upTo(10)))).isEqualTo(first('a', 10));
    }

    @Test
    void beforeTheUpgradeIsFinalizedEachGroupGivesAllItsMessages() {
        queue.setFeatureLevel(FeatureLevels.GROUPS_TAKE_TURNS - 1);

        assertThat(bodies(calls.receive(queue, upTo(75))))
                .isEqualTo(concat(List.of(first('a', DEPTH), first('b', 15))));
    }

    /** Reading all messages of a receive would take longer than its caller waits. */
    @ParameterizedTest
    @ValueSource(ints = {FeatureLevels.GROUPS_TAKE_TURNS - 1, FeatureLevels.GROUPS_TAKE_TURNS})
    void slowReadsStillDeliverEveryMessageOnceAndInOrder(int featureLevel) {
        queue.setFeatureLevel(featureLevel);
        queue.delayReads(Duration.ofMillis(100));
        List<QueueMessage> received = new ArrayList<>();
        while (received.size() < GROUPS.length() * DEPTH) {
            long end = calls.env.time().monotonicNanos() + PATIENCE.toNanos();
            List<QueueMessage> batch = calls.await(queue.leader()
                            .receive(
                                    upTo(1000).setWaitMillis(1000).build(),
                                    () -> calls.env.time().monotonicNanos() > end))
                    .getMessagesList();
            assertThat(batch).isNotEmpty().hasSizeLessThan(GROUPS.length() * DEPTH);
            received.addAll(batch);
            calls.delete(queue, batch);
        }

        assertThat(received).allMatch(message -> message.getReceiveCount() == 1);
        for (char group : GROUPS.toCharArray()) {
            assertThat(bodies(received))
                    .filteredOn(body -> body.charAt(0) == group)
                    .isEqualTo(first(group, DEPTH));
        }
    }

    @Test
    void aReceiveWithAnAttemptIdIsNeverDivided() {
        queue.delayReads(Duration.ofMillis(100));

        assertThat(calls.receive(queue, upTo(1000).setAttemptId("attempt"))).hasSize(GROUPS.length() * DEPTH);
    }

    private SimulatedQueue backlog() {
        SimulatedQueue created =
                calls.create("work", standard().setOrdered(true).setMaxReceiveCount(1));
        for (int i = 0; i < DEPTH; i++) {
            for (char group : GROUPS.toCharArray()) {
                calls.sendOrdered(created, group + String.valueOf(i));
            }
        }
        return created;
    }

    private static List<String> first(char group, int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> group + String.valueOf(i))
                .toList();
    }

    private static List<String> concat(List<List<String>> lists) {
        return lists.stream().flatMap(List::stream).toList();
    }
}
