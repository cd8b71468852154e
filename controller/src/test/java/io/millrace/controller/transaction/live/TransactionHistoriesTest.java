package io.millrace.controller.transaction.live;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.grpc.GrpcErrors;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.controller.kafkagroup.state.GroupException;
import io.millrace.proto.storage.v1.TransactionCommand;
import io.millrace.proto.storage.v1.TransactionState;
import io.millrace.testkit.Seeds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Seeded histories in which producers copy an input to several replica groups and commit its offset, while messages are
 * delayed, repeated and dropped, and the leading controller changes. The groups are models that keep the first outcome of
 * each number. In the end, each group has exactly the records below the committed offset, once each.
 */
class TransactionHistoriesTest {
    private static final int SEEDS = Seeds.count("transactions.seeds", 10, 60);
    private static final int EVENTS = 3_000;

    private enum Bug {
        NONE,
        IGNORES_REQUEST_ORDER,
        COMPLETES_WITHOUT_GROUPS
    }

    @Test
    void outputsAndOffsetsAgree() {
        assertThat(run(Bug.NONE)).as("committed records").isGreaterThan(SEEDS * 10L);
    }

    @Test
    @Tag("planted-bugs")
    void plantedBugsAreFound() {
        for (Bug bug : List.of(Bug.IGNORES_REQUEST_ORDER, Bug.COMPLETES_WITHOUT_GROUPS)) {
            assertThatThrownBy(() -> run(bug), "%s", bug)
                    .isInstanceOf(AssertionError.class)
                    .hasMessageContaining("seed");
        }
    }

    private static long run(Bug bug) {
        return LongStream.range(0, SEEDS)
                .map(seed -> new History(seed, bug).run())
                .sum();
    }

    private record Block(int partition, long input, long number) {}

    private static final class History {
        private final TransactionRig rig = new TransactionRig();
        private final long seed;
        private final Bug bug;
        private final Random random;
        private final List<Runnable> network = new ArrayList<>();
        private final Map<Integer, List<Block>> blocks = new TreeMap<>();
        private final Map<Integer, Map<Long, Boolean>> outcomes = new TreeMap<>();
        private final List<Producer> producers = new ArrayList<>();

        History(long seed, Bug bug) {
            this.seed = seed;
            this.bug = bug;
            random = new Random(seed);
            rig.image().groups().keySet().forEach(group -> {
                blocks.put(group.value(), new ArrayList<>());
                outcomes.put(group.value(), new HashMap<>());
            });
            for (int partition = 0; partition < 4; partition++) {
                producers.add(new Producer(partition));
            }
        }

        long run() {
            for (int i = 0; i < EVENTS; i++) {
                event();
            }
            producers.forEach(producer -> producer.call++);
            for (int round = 0; round < 4; round++) {
                rig.world.wait(Duration.ofMillis(2L * TransactionRig.TIMEOUT_MILLIS));
                rig.coordinator.tick();
                do {
                    rig.runTimers();
                    deliver();
                } while (!network.isEmpty() || !rig.entries.isEmpty() || !rig.steps.isEmpty());
            }
            return check();
        }

        private void event() {
            int dice = random.nextInt(1000);
            if (dice < 4) {
                rig.failOver(random.nextBoolean());
            } else if (dice < 10 && !rig.entries.isEmpty()) {
                rig.entries.remove().accept(false);
            } else if (dice < 25 && !rig.steps.isEmpty()) {
                TransactionRig.Step step = rig.steps.remove(0);
                if (random.nextBoolean()) {
                    network.add(() -> apply(step));
                }
                if (bug == Bug.COMPLETES_WITHOUT_GROUPS) {
                    step.response().complete(null);
                } else {
                    step.response().completeExceptionally(TransactionRig.unknownOutcome());
                }
            } else if (dice < 100) {
                rig.world.wait(Duration.ofMillis(random.nextInt(50) == 0 ? TransactionRig.TIMEOUT_MILLIS : 100));
                rig.coordinator.tick();
            } else if (dice < 250) {
                producers.get(random.nextInt(producers.size())).retry.run();
            } else {
                rig.runTimers();
                deliver();
            }
        }

        private void deliver() {
            if (!rig.entries.isEmpty() && random.nextBoolean()) {
                rig.entries.remove().accept(true);
            }
            if (!rig.steps.isEmpty() && random.nextBoolean()) {
                TransactionRig.Step step = rig.steps.remove(random.nextInt(rig.steps.size()));
                apply(step);
                step.response().complete(null);
            }
            if (!network.isEmpty() && random.nextBoolean()) {
                // Most messages are fast, so that the others are overtaken by whole transactions.
                int index = random.nextInt(4) == 0 ? random.nextInt(network.size()) : network.size() - 1;
                network.remove(index).run();
            }
        }

        private void apply(TransactionRig.Step step) {
            Map<Long, Boolean> ended = Objects.requireNonNull(outcomes.get(step.group()));
            step.ends().getCommittedList().forEach(number -> ended.putIfAbsent(number, true));
            step.ends().getAbortedList().forEach(number -> ended.putIfAbsent(number, false));
        }

        private long check() {
            assertThat(rig.state.transactions().unfinished())
                    .as("unfinished, seed %d", seed)
                    .isEmpty();
            blocks.forEach((group, stored) -> {
                Map<Long, Boolean> ended = Objects.requireNonNull(outcomes.get(group));
                assertThat(stored).as("hanging, seed %d", seed).allMatch(block -> ended.containsKey(block.number()));
                for (Producer producer : producers) {
                    assertThat(stored.stream()
                                    .filter(block -> block.partition() == producer.partition
                                            && Boolean.TRUE.equals(ended.get(block.number())))
                                    .map(Block::input)
                                    .toList())
                            .as("output of partition %d, seed %d", producer.partition, seed)
                            .isEqualTo(LongStream.range(0, rig.committedOffset(producer.partition))
                                    .boxed()
                                    .toList());
                }
            });
            return producers.stream()
                    .mapToLong(it -> rig.committedOffset(it.partition))
                    .sum();
        }

        /** Producers of even partitions raise their epoch with each transaction, and the others keep it. */
        private final class Producer {
            private final int partition;
            private final boolean nextEpoch;
            private Runnable retry = this::start;
            private long call;
            private long requests;

            Producer(int partition) {
                this.partition = partition;
                nextEpoch = partition % 2 == 0;
            }

            private void start() {
                send(TransactionRig.init("app-" + partition), self -> begin(self, rig.committedOffset(partition)));
            }

            private void begin(TransactionState self, long input) {
                write(self, input, List.copyOf(blocks.keySet()));
            }

            private void write(TransactionState self, long input, List<Integer> groups) {
                if (groups.isEmpty()) {
                    boolean commit = random.nextInt(4) > 0;
                    send(
                            rig.offset(self, partition, input + 1),
                            held -> send(
                                    TransactionRig.end(self, commit, nextEpoch),
                                    next -> begin(next, commit ? input + 1 : input)));
                    return;
                }
                int group = groups.get(0);
                send(TransactionRig.add(self, group), open -> {
                    if (Objects.requireNonNull(outcomes.get(group)).containsKey(open.getNumber())) {
                        start();
                        return;
                    }
                    Objects.requireNonNull(blocks.get(group)).add(new Block(partition, input, open.getNumber()));
                    write(self, input, groups.subList(1, groups.size()));
                });
            }

            /** Sends a request, and again with each retry. Only the response to the latest attempt is heard. */
            private void send(TransactionCommand.Builder command, Consumer<TransactionState> then) {
                retry = () -> send(command, then);
                long attempt = ++call;
                if (!nextEpoch && bug != Bug.IGNORES_REQUEST_ORDER) {
                    command.getPositionBuilder().setSequence(++requests);
                }
                TransactionCommand request = command.build();
                network.add(() -> {
                    var unused = rig.coordinator.submit(request).whenComplete((result, failure) -> {
                        if (attempt != call || random.nextInt(20) == 0) {
                            return;
                        }
                        if (failure == null) {
                            then.accept(result.state());
                        } else if (GrpcErrors.unwrap(failure) instanceof GroupException rejection
                                && rejection.error() != GroupError.CONCURRENT_TRANSACTIONS) {
                            start();
                        }
                    });
                });
            }
        }
    }
}
