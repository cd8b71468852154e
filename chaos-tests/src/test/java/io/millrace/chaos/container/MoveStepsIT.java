package io.millrace.chaos.container;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Seeds;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Container histories in which partitions move all the time, with {@linkplain MoveStepFaults a fault in each step of a move}.
 *
 * <p>The responsible leader is killed or cut off during each step.
 */
@Tag("long")
class MoveStepsIT {
    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void nothingIsLostDuplicatedOrReordered(long seed) {
        RunPlan plan = new RunPlan(
                Layout.COMBINED,
                new Steps(),
                List.of(WorkloadKind.KAFKA, WorkloadKind.RESHARD),
                Seeds.shifted(seed),
                0);
        assertThat(new HistoryRun(plan).run())
                .hasSize(2)
                .allSatisfy(summary ->
                        assertThat(summary.isGood()).as(summary::text).isTrue());
    }

    private static final class Steps implements Scenario {
        @Override
        public String label() {
            return "move-steps";
        }

        @Override
        public boolean needsShim() {
            return true;
        }

        @Override
        public boolean movesPartitions() {
            return true;
        }

        @Override
        public String firstImage() {
            return Images.SERVER;
        }

        @Override
        public Course course(ContainerCluster cluster, List<Recorder> recorders, long seed, int seconds) {
            return new MoveStepFaults(cluster, recorders, seed);
        }
    }
}
