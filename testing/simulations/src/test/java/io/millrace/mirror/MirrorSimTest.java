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
import io.millrace.mirror.cluster.Rejoin;
import io.millrace.proto.api.v1.ImportBlocksRequest;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Kills a forced promotion and the rejoin after each of their calls, and then forces the old source. Between any two calls, producers
 * write wherever they can, streams reshard, and copiers run in both directions. {@code -Dmirror.seeds=N} runs more seeds.
 */
class MirrorSimTest {
    private static final String STREAM = "orders";
    private static final MirrorName NAME = new MirrorName("dr");
    private static final int SEEDS = Seeds.count("mirror.seeds", 1, 3);

    enum PlantedBug {
        NONE(""),
        GAP_IS_TOO_SHORT("names two records"),
        DIVERGED_RECORDS_ARE_NOT_SAVED("acknowledged records");

        private final String symptom;

        PlantedBug(String symptom) {
            this.symptom = symptom;
        }
    }

    @Test
    void theOldSourceCanTakeOverByForceDuringItsRejoin() {
        atEachCall(SEEDS, PlantedBug.NONE);
    }

    @ParameterizedTest
    @EnumSource(value = PlantedBug.class, names = "NONE", mode = EnumSource.Mode.EXCLUDE)
    @Tag("planted-bugs")
    void findsAPlantedBug(PlantedBug bug) {
        assertThatThrownBy(() -> atEachCall(50, bug)).hasMessageContaining(bug.symptom);
    }

    private static void atEachCall(int seeds, PlantedBug bug) {
        for (int seed = Seeds.shifted(0); seed < Seeds.shifted(seeds); seed++) {
            boolean killed = true;
            for (int call = 1; killed; call++) {
                Run run = new Run(seed, call, bug);
                try {
                    run.forcedTwice();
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
        private boolean linked = true;
        private boolean inBackground;
        private boolean killed;
        private int callsLeft = -1;
        private int calls;

        Run(int seed, int fatalCall, PlantedBug bug) {
            this.fatalCall = fatalCall;
            this.bug = bug;
            environment = new SimulatedEnvironment(seed);
            random = new Random(new SplittableRandom(seed).nextLong());
            east = new SimulatedSite("east", environment.time());
            west = new SimulatedSite("west", environment.time());
            east.create(STREAM, 2);
            new MirrorRun(mirror(east, west)).catchUp();
        }

        void forcedTwice() {
            force(west);
            kill(() -> new Rejoin(mirror(west, east)).run());
            east.settle();
            if (new ForcedPromotion(calls(east), NAME, notice -> {})
                    .run(any -> true, MirrorStreams.GAP, Set.of())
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
            live();
            killAndRepeat(() ->
                    new ForcedPromotion(calls(site), NAME, notice -> {}).run(any -> true, MirrorStreams.GAP, Set.of()));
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
            return site.serve(request);
        }
    }
}
