package io.millrace.node.queue.leader;

import static io.millrace.node.queue.leader.QueueCalls.bodies;
import static io.millrace.node.queue.leader.QueueCalls.standard;
import static io.millrace.node.queue.leader.QueueCalls.upTo;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.millrace.proto.api.v1.NewMessage;
import io.millrace.proto.api.v1.QueueMessage;
import io.millrace.proto.api.v1.StartMoveTaskRequest;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the rows of encrypted queues reveal, and where their messages go. */
class EncryptedQueueTest {

    private final QueueCalls calls = new QueueCalls(1, PlantedBug.NONE);

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyAPlainQueueHasHashesThatAGuessCanBeTestedAgainst(boolean encrypted) {
        SimulatedQueue fifo = calls.create("fifo", standard().setOrdered(true));
        SimulatedQueue stream =
                calls.create("stream", standard().setOrdered(true).setStreamName("stream"));
        List.of(fifo, stream).forEach(queue -> queue.setEncrypted(encrypted));
        calls.sendOrdered(fifo, "a1");
        stream.put("a", "a1");
        assertThat(calls.peek(stream)).containsExactly("a1");

        ByteString id = fifo.definition().hash('d', QueueDefinition.utf8(""), QueueDefinition.utf8("a1"));
        assertThat(List.of(fifo.hasKeyWith(id), fifo.hasKeyWith(guess(fifo)), stream.hasKeyWith(guess(stream))))
                .containsOnly(!encrypted);
    }

    private static ByteString guess(SimulatedQueue queue) {
        return queue.definition().hash('g', QueueDefinition.utf8("a")).substring(0, 7);
    }

    @ParameterizedTest
    @ValueSource(strings = {"start", "stop", "rotate"})
    void orderAndDeduplicationHoldAcrossAChangeOfEncryption(String change) {
        SimulatedQueue queue = calls.create("fifo", standard().setOrdered(true));
        queue.setEncrypted(!change.equals("start"));
        calls.sendOrdered(queue, "a1");
        List<QueueMessage> held = calls.receive(queue, upTo(1));

        queue.setEncrypted(!change.equals("stop"));
        if (change.equals("rotate")) {
            calls.env.runFor(Duration.ofSeconds(6));
            queue.loseOldKeys();
        }
        queue.failOver();
        assertThat(calls.sendOrdered(queue, "a1").getDuplicate()).isTrue();
        calls.sendOrdered(queue, "a2");
        calls.sendOrdered(queue, "b1");
        assertThat(bodies(calls.receive(queue, upTo(10)))).containsExactly("b1");
        calls.delete(queue, held);
        assertThat(bodies(calls.receive(queue, upTo(10)))).containsExactly("a2");
    }

    @ParameterizedTest
    @CsvSource({"true, ''", "false, ''", "true, stream", "false, stream"})
    void aDeadLetterReturnsToTheEndOfItsGroupAfterAChangeOfEncryption(boolean starts, String stream) {
        SimulatedQueue queue = calls.create(
                "fifo", standard().setOrdered(true).setMaxReceiveCount(1).setStreamName(stream));
        Consumer<String> add = stream.isEmpty() ? body -> calls.sendOrdered(queue, body) : body -> queue.put("a", body);
        queue.setEncrypted(!starts);
        add.accept("a1");
        calls.receive(queue, upTo(1).setVisibilityTimeoutSeconds(0));
        assertThat(calls.receive(queue, upTo(1))).isEmpty();

        queue.setEncrypted(starts);
        add.accept("a2");
        List<QueueMessage> held = calls.receive(queue, upTo(1));
        assertThat(bodies(held)).containsExactly("a2");
        assertThat(calls.await(queue.leader().restoreAll())).isOne();
        add.accept("a3");

        assertThat(bodies(calls.receive(queue, upTo(10)))).isEmpty();
        calls.delete(queue, held);
        assertThat(bodies(calls.receive(queue, upTo(10)))).containsExactly("a1", "a3");
    }

    @Test
    void aQueueThatIsNoLongerEncryptedNeedsItsKeyOnlyForEarlierMessages() {
        SimulatedQueue queue = calls.create("fifo", standard().setOrdered(true));
        queue.setEncrypted(true);
        calls.sendOrdered(queue, "a1");
        List<QueueMessage> held = calls.receive(queue, upTo(1));
        queue.setEncrypted(false);
        queue.setKeysAvailable(false);
        queue.failOver();

        assertThatThrownBy(() -> calls.sendOrdered(queue, "a2")).hasMessageContaining("the key service is down");
        calls.env.runFor(Duration.ofMinutes(5));
        assertThatThrownBy(() -> calls.sendOrdered(queue, "a2")).hasMessageContaining("the key service is down");
        calls.delete(queue, held);
        assertThat(calls.sendOrdered(queue, "a2").getMessageId()).isNotEmpty();
    }

    @Test
    void aDeduplicationIdFromTheTimeOfEncryptionNeedsTheKeyUntilItExpires() {
        SimulatedQueue queue = calls.create("fifo", standard().setOrdered(true));
        queue.setEncrypted(true);
        calls.sendOrdered(queue, "a1");
        calls.delete(queue, calls.receive(queue, upTo(1)));
        queue.setEncrypted(false);
        calls.env.runFor(Duration.ofMinutes(4));
        calls.sendOrdered(queue, "b1");
        queue.setKeysAvailable(false);
        queue.failOver();

        assertThatThrownBy(() -> calls.sendOrdered(queue, "a1")).hasMessageContaining("the key service is down");
        calls.env.runFor(Duration.ofMinutes(1));
        assertThat(calls.sendOrdered(queue, "a1").getDuplicate()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4})
    void aSlowReadOfAnEarlierTermDoesNotSplitAGroupWhenEncryptionStarts(int seed) {
        QueueCalls calls = new QueueCalls(seed, PlantedBug.NONE);
        SimulatedQueue queue = calls.create("fifo", standard().setOrdered(true).setStreamName("stream"));
        IntStream.range(0, 8).forEach(i -> queue.put("a", "a" + i));
        queue.delayReads(Duration.ofSeconds(2));
        var interrupted = queue.leader().receive(upTo(1).build(), () -> false);
        calls.env.runFor(Duration.ofMillis(100));

        queue.delayReads(Duration.ofMillis(700));
        queue.setEncrypted(true);
        queue.failOver();
        calls.env.runFor(Duration.ofSeconds(1));
        assertThat(interrupted).isDone();
        queue.limitReads(1);
        assertThat(bodies(calls.receive(queue, upTo(1).setWaitMillis(10_000)))).containsExactly("a0");
        calls.env.runFor(Duration.ofSeconds(2));

        // The wait lets the slow reads reach the end of the stream. Until then, a receive is throttled.
        assertThat(bodies(calls.receive(queue, upTo(10).setWaitMillis(20_000)))).isEmpty();
    }

    @Test
    void aGroupFromTheTimeOfEncryptionNeedsTheKeyEvenBehindPlainGroups() {
        SimulatedQueue queue = calls.create("fifo", standard().setOrdered(true));
        IntStream.range(0, 1000).forEach(group -> calls.sendOrdered(queue, Character.toString(0x100 + group)));
        queue.setEncrypted(true);
        calls.sendOrdered(queue, "a1");
        queue.setEncrypted(false);
        calls.env.runFor(Duration.ofMinutes(5));
        queue.setKeysAvailable(false);
        queue.failOver();

        assertThatThrownBy(() -> calls.sendOrdered(queue, "a2")).hasMessageContaining("the key service is down");
    }

    @Test
    void manyPlainGroupsAreSearchedInSeparateTasks() {
        SimulatedQueue queue = calls.create("fifo", standard().setOrdered(true));
        queue.setEncrypted(true);
        calls.sendOrdered(queue, "a1");
        calls.delete(queue, calls.receive(queue, upTo(1)));
        queue.setEncrypted(false);
        calls.env.runFor(Duration.ofMinutes(5));
        IntStream.range(0, 1000).forEach(group -> calls.sendOrdered(queue, Character.toString(0x100 + group)));
        queue.setKeysAvailable(false);
        queue.failOver();

        long before = queue.steps();
        NewMessage message = NewMessage.newBuilder()
                .setGroupId("a")
                .setDeduplicationId("a2")
                .setBody(ByteString.copyFromUtf8("a2"))
                .build();
        var sent = queue.leader().send(List.of(message), "");
        assertThat(queue.steps())
                .as("steps that the caller's thread has proposed")
                .isEqualTo(before);
        assertThat(calls.await(sent).getResults(0).getMessageId()).isNotEmpty();
    }

    @Test
    void aLeaderThatHasNotHeardOfTheEncryptionDoesNotSplitAGroup() {
        SimulatedQueue queue = calls.create("fifo", standard().setOrdered(true));
        queue.setEncrypted(true);
        calls.sendOrdered(queue, "a1");
        List<QueueMessage> held = calls.receive(queue, upTo(1));
        Runnable catchUp = queue.missEncryption();
        queue.failOver();

        assertThatThrownBy(() -> calls.sendOrdered(queue, "a2")).hasMessageContaining("the key service is down");
        catchUp.run();
        calls.sendOrdered(queue, "a2");
        assertThat(calls.receive(queue, upTo(10))).isEmpty();
        calls.delete(queue, held);
        assertThat(bodies(calls.receive(queue, upTo(10)))).containsExactly("a2");
    }

    @Test
    void aDestinationIsEncryptedUnlessTheMessagesCameFromIt() {
        SimulatedQueue failed = calls.create("failed", standard());
        SimulatedQueue other = calls.create("other", standard());
        SimulatedQueue work =
                calls.create("work", standard().setMaxReceiveCount(1).setDeadLetterQueue("failed"));
        work.setEncrypted(true);
        kill(work, "first");
        assertThat(calls.peek(failed)).containsExactly("first");
        assertThat(failed.plainBlocks()).isZero();

        move(failed, "other");
        assertThat(calls.peek(other)).containsExactly("first");
        assertThat(other.plainBlocks()).isZero();

        work.setEncrypted(false);
        kill(work, "second");
        move(failed, "");
        assertThat(calls.peek(work)).containsExactly("second");
        assertThat(work.definition().stream().options().isEncrypted()).isFalse();
    }

    private void kill(SimulatedQueue queue, String body) {
        calls.send(queue, body);
        calls.receive(queue, upTo(1).setVisibilityTimeoutSeconds(0));
        assertThat(calls.receive(queue, upTo(1))).isEmpty();
    }

    private void move(SimulatedQueue from, String to) {
        calls.await(from.leader()
                .startMove(StartMoveTaskRequest.newBuilder().setDestination(to).build()));
        calls.env.runFor(Duration.ofSeconds(1));
    }
}
