package io.millrace.node.queue.leader;

import static io.millrace.node.queue.leader.QueueCalls.bodies;
import static io.millrace.node.queue.leader.QueueCalls.standard;
import static io.millrace.node.queue.leader.QueueCalls.upTo;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.proto.api.v1.PeekMessagesRequest;
import io.millrace.proto.api.v1.QueueMessage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Large receives from an ordered queue whose groups each have a long backlog. */
class OrderedBacklogTest {

    private static final String GROUPS = "abcde";
    private static final int DEPTH = 60;

    /** A client with the default timeout gives up its first attempt after about this long. */
    private static final Duration CALLER_TIMEOUT = Duration.ofMillis(2500);

    private final QueueCalls calls = new QueueCalls(1, PlantedBug.NONE);
    private final SimulatedQueue queue = backlog();

    @Test
    void theGroupsTakeTurnsUntilTheReceiveIsFull() {
        assertThat(bodies(calls.receive(queue, upTo(75))))
                .isEqualTo(concat(
                        List.of(first('a', 20), first('b', 20), first('c', 15), first('d', 10), first('e', 10))));
    }

    private SimulatedQueue startingAt(long millis) {
        return calls.create(
                "late", standard().setOrdered(true).setStreamName("late").setStartMillis(millis));
    }

    @Test
    void aGroupContinuesInLaterShardsAlthoughTheTimeHasGoneBackBeforeTheStart() {
        long ahead = calls.env.time().wallMillis() + Duration.ofHours(1).toMillis();
        SimulatedQueue late = startingAt(ahead);
        late.put("a", "before the start", ahead - 1);
        late.put("a", "a1", ahead);
        late.reshard();
        late.reshard();
        late.put("a", "a2");

        assertThat(calls.peek(late)).startsWith("a1");
        calls.env.runFor(Duration.ofSeconds(1));
        assertThat(calls.peek(late)).containsExactly("a1", "a2");
    }

    @Test
    void aStartAtOffsetsIgnoresTheTimesOfTheRecords() {
        long ahead = calls.env.time().wallMillis() + Duration.ofHours(1).toMillis();
        SimulatedQueue late = startingAt(ahead);
        late.put("a", "in a closed shard", ahead);
        late.reshard();
        late.put("a", "before the start");
        late.startAtOffsets();
        late.failOver();
        late.put("a", "a1");
        late.reshard();
        late.put("a", "a2");

        assertThat(calls.peek(late)).startsWith("a1");
        calls.env.runFor(Duration.ofSeconds(1));
        assertThat(calls.peek(late)).containsExactly("a1", "a2");
    }

    @Test
    void aShardThatWasEmptyAtAStartAtOffsetsIsReadWhole() {
        long ahead = calls.env.time().wallMillis() + Duration.ofHours(1).toMillis();
        SimulatedQueue late = startingAt(ahead);
        late.startAtOffsets();
        late.failOver();
        late.put("a", "a1");

        assertThat(calls.peek(late)).containsExactly("a1");
    }

    @Test
    void aStartThatMovesBackAddsNoOlderRecordBehindANewerOne() {
        long now = calls.env.time().wallMillis();
        SimulatedQueue late = startingAt(now);
        late.put("a", "before the start", now - 1);
        late.reshard();
        late.reshard();
        late.put("a", "a1");
        calls.env.runFor(Duration.ofSeconds(1));
        assertThat(calls.peek(late)).containsExactly("a1");

        late.moveStart(now - 1000);
        late.failOver();
        calls.env.runFor(Duration.ofSeconds(5));

        assertThat(calls.stats(late).getAvailable()).isOne();
    }

    @Test
    void tenMessagesComeFromOneGroupHoweverSlowTheReadsAre() {
        queue.delayReads(Duration.ofSeconds(1));

        assertThat(bodies(calls.receive(queue, upTo(10)))).isEqualTo(first('a', 10));
    }

    /** Reading all messages of a receive would take longer than its caller waits. */
    @Test
    void slowReadsStillDeliverEveryMessageOnceAndInOrder() {
        queue.delayReads(Duration.ofMillis(100));
        List<QueueMessage> received = new ArrayList<>();
        while (received.size() < GROUPS.length() * DEPTH) {
            long end = calls.env.time().monotonicNanos() + CALLER_TIMEOUT.toNanos();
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

    /** Reading one shard's part of a receive takes up all the time. */
    @Test
    void slowReadsStarveNoShard() {
        SimulatedQueue overStream =
                calls.create("over-stream", standard().setOrdered(true).setStreamName("stream"));
        overStream.reshard();
        for (int i = 0; i < 2000; i++) {
            overStream.put("a", "a" + i);
            overStream.put("b", "b" + i);
        }
        // The receives that wait for these two have the whole backlog admitted.
        List<QueueMessage> held = new ArrayList<>(calls.receive(overStream, upTo(1).setWaitMillis(20_000)));
        held.addAll(calls.receive(overStream, upTo(1).setWaitMillis(20_000)));
        assertThat(calls.receive(overStream, upTo(1).setWaitMillis(20_000))).isEmpty();
        calls.delete(overStream, held);
        overStream.delayReads(Duration.ofMillis(100));

        List<String> received = new ArrayList<>();
        for (int round = 0; round < 3; round++) {
            List<QueueMessage> batch = calls.receive(overStream, upTo(1000));
            assertThat(batch).hasSizeLessThan(500);
            received.addAll(bodies(batch));
            calls.delete(overStream, batch);
        }

        assertThat(received).contains("a1", "b1");
    }

    /** The first ten messages of the last receive lie behind others of it, which must not count as expired. */
    @Test
    void olderMessagesBehindTheFirstTenAreDelivered() {
        List<QueueMessage> ahead = calls.receive(queue, upTo(50));
        calls.delete(queue, ahead);
        List<String> received = new ArrayList<>(bodies(ahead));
        List<QueueMessage> first = calls.receive(queue, upTo(10));
        calls.delete(queue, first);
        received.addAll(bodies(first));
        for (int group = 1; group < GROUPS.length(); group++) {
            List<QueueMessage> one = calls.receive(queue, upTo(1));
            calls.delete(queue, one);
            received.addAll(bodies(one));
        }
        List<String> rest = bodies(calls.receive(queue, upTo(1000)));
        received.addAll(rest);

        assertThat(rest).startsWith("a20").contains("b11");
        assertThat(received).doesNotHaveDuplicates().hasSize(GROUPS.length() * DEPTH);
    }

    @Test
    void aReceiveWithAnAttemptIdIsNeverDivided() {
        queue.delayReads(Duration.ofMillis(100));

        assertThat(calls.receive(queue, upTo(1000).setAttemptId("attempt"))).hasSize(GROUPS.length() * DEPTH);
    }

    /** A former leader could not release the messages that it leaves unread. */
    @Test
    void aFormerLeaderDoesNotDivideItsReceive() {
        queue.delayReads(Duration.ofMillis(100));
        var receive = queue.leader().receive(upTo(1000).build(), () -> false);
        calls.env.runFor(Duration.ofMillis(500));
        assertThat(receive).isNotDone();

        queue.leader().close(new MillraceException(ErrorCode.NOT_LEADER, "deposed"));

        assertThat(calls.await(receive).getMessagesList()).hasSize(GROUPS.length() * DEPTH);
    }

    @Test
    void unreadMessagesWithoutAKeyKeepTheirPlace() {
        SimulatedQueue overStream =
                calls.create("over-stream", standard().setOrdered(true).setStreamName("stream"));
        first('n', 20).forEach(body -> overStream.put("", body));
        first('k', 20).forEach(body -> overStream.put(body, body));
        // Each peek has at least one more record admitted.
        IntStream.range(0, 40).forEach(i -> calls.peek(overStream));
        assertThat(calls.peek(overStream)).hasSize(40);
        overStream.delayReads(Duration.ofSeconds(2));

        List<String> received = new ArrayList<>(bodies(calls.receive(overStream, upTo(1000))));
        calls.env.runFor(Duration.ofSeconds(1));
        received.addAll(bodies(calls.receive(overStream, upTo(1000))));

        assertThat(received).isEqualTo(first('n', 20));
    }

    @Test
    void aPeekReadsEverythingUnlessItsCallerHasGone() {
        queue.delayReads(Duration.ofMillis(100));
        PeekMessagesRequest request =
                PeekMessagesRequest.newBuilder().setMaxMessages(1000).build();

        assertThat(calls.peek(queue)).hasSize(GROUPS.length() * DEPTH);
        assertThat(calls.await(queue.leader().peek(request, () -> true)).getMessagesList())
                .hasSize(10);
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
