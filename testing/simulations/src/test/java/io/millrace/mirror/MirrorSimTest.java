package io.millrace.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.MethodDescriptor;
import io.millrace.common.metadata.MirrorName;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.record.SequenceNumber;
import io.millrace.mirror.cluster.ForcedPromotion;
import io.millrace.mirror.cluster.Mirror;
import io.millrace.mirror.cluster.MirrorRun;
import io.millrace.mirror.cluster.PlannedPromotion;
import io.millrace.mirror.cluster.Rejoin;
import io.millrace.proto.api.v1.DemoteStreamRequest;
import io.millrace.proto.api.v1.DescribeImportsResponse;
import io.millrace.proto.api.v1.ImportBlocksRequest;
import io.millrace.proto.api.v1.StreamLayout;
import io.millrace.testkit.Seeds;
import io.millrace.testkit.SimulatedEnvironment;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Kills the real promotions and the rejoin after each of their calls, and runs them again. Between any two calls, producers
 * write wherever they can, streams reshard, and copiers run in both directions. {@code -Dmirror.seeds=N} runs more seeds.
 */
class MirrorSimTest {
    private static final String STREAM = "orders";
    private static final MirrorName NAME = new MirrorName("dr");
    private static final int SEEDS = Seeds.count("mirror.seeds", 1, 3);

    enum PlantedBug {
        NONE(""),
        SOURCE_STAYS_WRITABLE("both sides are writable"),
        OPEN_TRANSACTIONS_ARE_IGNORED("names two records"),
        GAP_IS_TOO_SHORT("names two records"),
        DIVERGED_RECORDS_ARE_NOT_SAVED("acknowledged records");

        private final String symptom;

        PlantedBug(String symptom) {
            this.symptom = symptom;
        }
    }

    @Test
    void aPlannedPromotionLosesNothingAndNeverHasTwoWriters() {
        atEachCall(SEEDS, PlantedBug.NONE, Run::planned);
    }

    @Test
    void aForcedPromotionAndARejoinKeepEveryRecordAtItsOffset() {
        atEachCall(SEEDS, PlantedBug.NONE, Run::forced);
    }

    @Test
    void theOldSourceCanTakeOverByForceDuringItsRejoin() {
        atEachCall(SEEDS, PlantedBug.NONE, Run::forcedTwice);
    }

    @ParameterizedTest
    @EnumSource(value = PlantedBug.class, names = "NONE", mode = EnumSource.Mode.EXCLUDE)
    @Tag("planted-bugs")
    void findsAPlantedBug(PlantedBug bug) {
        boolean planned = bug == PlantedBug.SOURCE_STAYS_WRITABLE || bug == PlantedBug.OPEN_TRANSACTIONS_ARE_IGNORED;
        assertThatThrownBy(() -> atEachCall(50, bug, planned ? Run::planned : Run::forced))
                .hasMessageContaining(bug.symptom);
    }

    private static void atEachCall(int seeds, PlantedBug bug, Consumer<Run> scenario) {
        for (int seed = Seeds.shifted(0); seed < Seeds.shifted(seeds); seed++) {
            boolean killed = true;
            for (int call = 1; killed; call++) {
                Run run = new Run(seed, call, bug);
                try {
                    scenario.accept(run);
                } catch (AssertionError | RuntimeException e) {
                    throw new AssertionError("seed " + seed + ", killed after call " + call + ": " + e.getMessage(), e);
                }
                killed = run.killed;
            }
        }
    }

    private static final class Killed extends Error {
        private static final long serialVersionUID = 1;
    }

    private static final class Run {
        private final SimulatedEnvironment environment;
        private final Random random;
        private final int fatalCall;
        private final PlantedBug bug;
        private final SimulatedSite east;
        private final SimulatedSite west;
        private final Map<SequenceNumber, String> acknowledged = new HashMap<>();
        private final Set<String> kafkaOffsets = new HashSet<>();
        private boolean oneWriter = true;
        private boolean linked = true;
        private boolean inBackground;
        private boolean killed;
        private boolean demotionIgnored;
        private int callsLeft = -1;
        private int calls;

        Run(int seed, int fatalCall, PlantedBug bug) {
            this.fatalCall = fatalCall;
            this.bug = bug;
            environment = new SimulatedEnvironment(seed);
            random = new Random(new SplittableRandom(seed).nextLong());
            east = new SimulatedSite("east", environment.time());
            west = new SimulatedSite("west", environment.time());
            east.create(STREAM);
            new MirrorRun(mirror(east, west)).catchUp();
        }

        void planned() {
            promote(east, west);
            assertThat(west.records(STREAM)).as("acknowledged records").isEqualTo(acknowledged);
            promote(west, east);
            assertThat(east.records(STREAM)).as("acknowledged records").isEqualTo(acknowledged);
        }

        void forced() {
            force(west);
            linked = true;
            killAndRepeat(() -> new Rejoin(mirror(west, east)).run());
            oneWriter = true;
            promote(west, east);
            Map<SequenceNumber, String> found = east.records(STREAM);
            east.records(STREAM + ".diverged-1")
                    .forEach((number, value) -> assertThat(found.put(number, value))
                            .as("a record that is saved needlessly")
                            .isNull());
            assertThat(found).as("acknowledged records").isEqualTo(acknowledged);
        }

        void forcedTwice() {
            force(west);
            kill(() -> new Rejoin(mirror(west, east)).run());
            east.settle();
            if (new ForcedPromotion(calls(east), NAME, notice -> {})
                    .run(any -> true, MirrorStreams.GAP)
                    .isEmpty()) {
                return;
            }
            live();
            new Rejoin(mirror(east, west)).run();
            Map<SequenceNumber, String> found = east.records(STREAM);
            List.of(east, west)
                    .forEach(site -> List.of(1, 2)
                            .forEach(promotion -> found.putAll(site.records(STREAM + ".diverged-" + promotion))));
            assertThat(found).as("acknowledged records").isEqualTo(acknowledged);
        }

        private void force(SimulatedSite site) {
            linked = random.nextInt(4) == 0;
            oneWriter = false;
            live();
            killAndRepeat(
                    () -> new ForcedPromotion(calls(site), NAME, notice -> {}).run(any -> true, MirrorStreams.GAP));
            live();
        }

        private void promote(SimulatedSite from, SimulatedSite to) {
            live();
            killAndRepeat(() -> new PlannedPromotion(mirror(from, to), true, false).run());
            to.settle();
            assertThat(to.writable(STREAM)).as("writable shards").isNotEmpty();
            live();
        }

        private void killAndRepeat(Runnable command) {
            kill(command);
            live();
            command.run();
        }

        private void kill(Runnable command) {
            callsLeft = fatalCall;
            try {
                command.run();
            } catch (Killed expected) {
                killed = true;
            }
            callsLeft = -1;
        }

        private void live() {
            for (int i = random.nextInt(20); i >= 0; i--) {
                event();
            }
        }

        private void event() {
            environment.runFor(Duration.ofMillis(100));
            for (SimulatedSite site : List.of(east, west)) {
                if (random.nextBoolean()) {
                    site.advance();
                }
                if (random.nextInt(12) == 0) {
                    site.commit();
                }
                if (random.nextInt(100) == 0 && calls < 400) {
                    site.reshard(STREAM, random);
                }
                assertThat(oneWriter
                                && !east.writable(STREAM).isEmpty()
                                && !west.writable(STREAM).isEmpty())
                        .as("both sides are writable")
                        .isFalse();
                List<ShardInfo> writable = site.writable(STREAM);
                if (!writable.isEmpty() && random.nextInt(3) == 0) {
                    String value = "r" + acknowledged.size();
                    SequenceNumber number = site.put(writable.get(random.nextInt(writable.size())), value);
                    assertThat(acknowledged.put(number, value) == null
                                    && kafkaOffsets.add(site.kafkaOffset(STREAM, number)))
                            .as("an offset names two records")
                            .isTrue();
                }
            }

            if (linked && !inBackground && random.nextInt(12) == 0) {
                inBackground = true;
                new MirrorRun(random.nextBoolean() ? mirror(east, west) : mirror(west, east)).round(false);
                inBackground = false;
            }
        }

        private Mirror mirror(SimulatedSite from, SimulatedSite to) {
            return new Mirror(
                    calls(from),
                    calls(to),
                    new Mirror.Settings(NAME, any -> true, any -> false, "", Map.of(), false, Duration.ofDays(1)),
                    new Mirror.Context(environment.time(), Runnable::run, Runnable::run, notice -> {}));
        }

        private ClusterCalls calls(SimulatedSite site) {
            return new ClusterCalls(new ClusterCalls.Transport() {
                @Override
                @SuppressWarnings("unchecked") // The site responds with the type of the method.
                public <Q, A> A idempotent(MethodDescriptor<Q, A> method, Q request) {
                    return (A) call(site, request).orElseGet(((MethodDescriptor.PrototypeMarshaller<A>)
                            method.getResponseMarshaller())::getMessagePrototype);
                }

                @Override
                public void pause(Duration time) {
                    event();
                }
            });
        }

        private Optional<Object> call(SimulatedSite site, Object request) {
            assertThat(++calls).as("calls without an end").isLessThan(100_000);
            if (!inBackground) {
                if (callsLeft == 0) {
                    throw new Killed();
                }
                callsLeft--;
            }
            event();
            return withBug(site, request);
        }

        private Optional<Object> withBug(SimulatedSite site, Object request) {
            if (bug == PlantedBug.SOURCE_STAYS_WRITABLE && request instanceof DemoteStreamRequest) {
                demotionIgnored = true;
                return Optional.empty();
            }
            if (request instanceof ImportBlocksRequest it) {
                if (bug == PlantedBug.GAP_IS_TOO_SHORT && it.getSourcePosition().startsWith("promotion")) {
                    return site.serve(
                            it.toBuilder().setToOffset(it.getFromOffset() + 1).build());
                }
                if (bug == PlantedBug.DIVERGED_RECORDS_ARE_NOT_SAVED
                        && !it.getStreamName().equals(STREAM)) {
                    return site.serve(it.toBuilder().clearBlocks().build());
                }
            }
            return site.serve(request).map(response -> {
                if (demotionIgnored && site.equals(east) && response instanceof StreamLayout layout) {
                    return layout.toBuilder().setSuccessor("west").build();
                }
                if (bug == PlantedBug.OPEN_TRANSACTIONS_ARE_IGNORED
                        && response instanceof DescribeImportsResponse states) {
                    DescribeImportsResponse.Builder cut = states.toBuilder();
                    cut.getShardsBuilderList().forEach(shard -> shard.setEndOffset(shard.getStableOffset()));
                    return cut.build();
                }
                return response;
            });
        }
    }
}
