package io.millrace.node.queuestate;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.common.hash.MessageDigests;
import io.millrace.proto.storage.v1.Arrival;
import io.millrace.proto.storage.v1.PurgeStep;
import io.millrace.proto.storage.v1.QueueStep;
import io.millrace.proto.storage.v1.SendStep;
import io.millrace.proto.storage.v1.SettleStep;
import io.millrace.proto.storage.v1.SweepStep;
import io.millrace.proto.storage.v1.TakeStep;
import io.millrace.testkit.Seeds;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Random steps give the answers of {@link QueueModel}. A second replica, which gets several steps in one entry and is restarted
 * at random, gives the same results and has the same rows.
 */
class QueueModelTest {

    private static final long QUEUE = -1;
    private static final long WINDOW = 3000;
    private static final int SEEDS = Seeds.count("queue-model.seeds", 10, 60);

    @Test
    void agreesWithTheModel() {
        for (int seed = Seeds.shifted(0); seed < Seeds.shifted(SEEDS); seed++) {
            try {
                new Run(seed).run();
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + seed, e);
            }
        }
    }

    private static final class Run {

        private final Random random;
        private final int groups;
        private final QueueModel model = new QueueModel();
        private final MemoryRows rows = new MemoryRows();
        private final QueueStates queues = new QueueStates(rows);
        private final MemoryRows otherRows = new MemoryRows();
        private final List<StoredMessage> received = new ArrayList<>();
        private QueueStates other = new QueueStates(otherRows);
        private long now = 1_000_000;

        Run(int seed) {
            random = new Random(seed);
            groups = List.of(0, 1, 3, 12).get(seed % 4);
        }

        void run() {
            for (int i = 0; i < 400; i++) {
                now += random.nextInt(3) == 0 ? 50L * random.nextInt(10) : 0;
                int choice = random.nextInt(100);
                if (choice < 25) {
                    send();
                } else if (choice < 60) {
                    take();
                } else if (choice < 93) {
                    settle();
                } else if (choice < 96) {
                    assertThat(apply(QueueStep.newBuilder().setRestore(1000)))
                            .isEqualTo(new StepResult.Done(model.restoreAll()));
                } else if (choice < 99) {
                    sweep(now - 8000);
                } else {
                    apply(QueueStep.newBuilder().setPurge(PurgeStep.getDefaultInstance()));
                    model.expire(Long.MAX_VALUE);
                }
                compareViews();
            }
            now += WINDOW;
            sweep(now);
            assertThat(rows.size()).as("only the counters are left").isEqualTo(1);
            other.drainTo(otherRows);
            assertThat(digest(other)).isEqualTo(digest(queues));
        }

        private void send() {
            SendStep.Builder step = SendStep.newBuilder().setDeduplicationMillis(WINDOW);
            for (int i = random.nextInt(4); i >= 0; i--) {
                step.addMessages(Arrival.newBuilder()
                        .setGroup(groups == 0 ? 0 : -1 - random.nextInt(groups))
                        .setDelayMillis(random.nextInt(5) == 0 ? 100 * random.nextInt(15) : 0)
                        .setDeduplication(
                                ByteString.copyFromUtf8(random.nextBoolean() ? "" : "id" + random.nextInt(20))));
            }
            StepResult.Sent sent =
                    (StepResult.Sent) apply(QueueStep.newBuilder().setSend(step));
            assertThat(sent.entries().stream()
                            .map(StepResult.Sent.Entry::sequence)
                            .toList())
                    .isEqualTo(step.getMessagesList().stream()
                            .map(it -> model.send(it, now, WINDOW))
                            .toList());
        }

        private void take() {
            TakeStep step = TakeStep.newBuilder()
                    .setMaxMessages(1 + random.nextInt(6))
                    .setMaxBytes(1)
                    .setHideMillis(100 * random.nextInt(12))
                    .setDeadLetters(random.nextInt(6) == 0)
                    .setMaxReceiveCount(random.nextInt(10) == 0 ? 0 : 2)
                    .setMaxInFlight(10)
                    .setRetryAlone(random.nextBoolean())
                    .setKeepGroups(random.nextBoolean())
                    .build();
            assertThat(queues.view(QUEUE).isFull(step.getDeadLetters(), now, 10))
                    .isEqualTo(model.isFull(step, now));
            StepResult result = apply(QueueStep.newBuilder().setTake(step));
            if (model.isFull(step, now)) {
                assertThat(result).isEqualTo(QueueView.overLimit(10));
                return;
            }
            Set<Long> dead = queues.view(QUEUE).peek(true, Long.MAX_VALUE, 10_000).stream()
                    .map(StoredMessage::sequence)
                    .collect(Collectors.toSet());
            model.took(step, now, (StepResult.Taken) result, dead);
            received.addAll(((StepResult.Taken) result).messages());
        }

        private void settle() {
            SettleStep.Builder step = SettleStep.newBuilder();
            for (int i = random.nextInt(3); i >= 0 && !received.isEmpty(); i--) {
                StoredMessage message =
                        received.get(received.size() - 1 - random.nextInt(Math.min(received.size(), 12)));
                step.addSettlementsBuilder()
                        .setSequence(message.sequence())
                        .setReceipt(message.row().getReceipt())
                        .setActionValue(Math.max(0, random.nextInt(7) - 2))
                        .setHideMillis(300 * random.nextInt(3));
            }
            assertThat(apply(QueueStep.newBuilder().setSettle(step)))
                    .isEqualTo(new StepResult.Settled(step.getSettlementsList().stream()
                            .map(it -> model.settle(it, now))
                            .toList()));
        }

        private void sweep(long before) {
            apply(QueueStep.newBuilder().setSweep(SweepStep.newBuilder().setExpiredBeforeMillis(before)));
            model.expire(before);
        }

        private void compareViews() {
            QueueView view = queues.view(QUEUE);
            assertThat(view.counts(now)).isEqualTo(model.counts(now));
            assertThat(view.oldestLive().map(StoredMessage::sequence)).isEqualTo(model.oldestLive());
            for (boolean dead : List.of(false, true)) {
                assertThat(view.takeable(dead, now, 1) > 0 || !model.hasAvailable(dead, now))
                        .as("no receiver is left waiting")
                        .isTrue();
            }
        }

        private StepResult apply(QueueStep.Builder builder) {
            QueueStep step = builder.setQueueUid(QUEUE).build();
            StepResult result = queues.apply(step, now, block -> new QueueStates.SentBlock(1, 0, now));
            queues.drainTo(rows);
            assertThat(other.apply(step, now, block -> new QueueStates.SentBlock(1, 0, now)))
                    .isEqualTo(result);
            if (random.nextInt(8) == 0) {
                other.drainTo(otherRows);
                assertThat(digest(other)).isEqualTo(digest(queues));
                other = random.nextInt(4) == 0 ? new QueueStates(otherRows) : other;
            }
            return result;
        }

        private static byte[] digest(QueueStates queues) {
            MessageDigest sha = MessageDigests.sha256();
            queues.digest(sha);
            return sha.digest();
        }
    }
}
