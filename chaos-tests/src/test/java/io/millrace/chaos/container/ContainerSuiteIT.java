package io.millrace.chaos.container;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.chaos.report.Summary;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Seeds;
import io.millrace.testkit.Tool;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A short history in every build: servers lose power, which nothing but containers can do to them. The seeds are fixed: which faults
 * come in which order is the same each time, what they meet is not. {@link NightlyIT} has all fault sets and workloads.
 *
 * <p>The long test runs seven histories, each with {@code -Dchaos.suite-seconds=N} of faults.
 */
@Needs(Tool.DOCKER)
class ContainerSuiteIT {

    private static final int SECONDS = Integer.getInteger("chaos.suite-seconds", 10);

    /** Killed and stopped servers, consumer groups and reshards have tests with processes. The even seed encrypts. */
    @Test
    void nothingIsLostWithThePower() {
        assertThat(run(Layout.COMBINED, plan(Layout.COMBINED, FaultSet.POWER_LOSS, 4, WorkloadKind.LOG)))
                .hasSize(1)
                .allSatisfy(ContainerSuiteIT::isGood);
    }

    /** As {@code docker exec NAME millrace …} finds it. */
    @Test
    void theImageHasTheCommandLineOnItsPath() {
        Images.prepare();
        assertThat(Shell.container(List.of("--entrypoint", "millrace"), Images.SERVER, "version"))
                .startsWith("millrace ");
    }

    @Test
    @Tag("long")
    void allHistoriesAreGood() throws Exception {
        ExecutorService clusters = Executors.newFixedThreadPool(Layout.values().length);
        try {
            Future<List<Summary>> combined = clusters.submit(() -> run(
                    Layout.COMBINED,
                    plan(
                            Layout.COMBINED,
                            FaultSet.KILL_PAUSE,
                            1,
                            WorkloadKind.LOG,
                            WorkloadKind.CONTROL,
                            WorkloadKind.GROUP),
                    plan(Layout.COMBINED, FaultSet.POWER_LOSS, 3, WorkloadKind.RESHARD, WorkloadKind.PUSH)));
            Future<List<Summary>> separate = clusters.submit(() -> run(
                    Layout.SEPARATE,
                    plan(Layout.SEPARATE, FaultSet.PARTITION, 2, WorkloadKind.IDEMPOTENT, WorkloadKind.KINESIS)));
            List<Summary> summaries = new ArrayList<>(combined.get());
            summaries.addAll(separate.get());
            assertThat(summaries).hasSize(7).allSatisfy(ContainerSuiteIT::isGood);
        } finally {
            clusters.shutdown();
        }
    }

    private static void isGood(Summary summary) {
        assertThat(summary.isGood()).as(summary::text).isTrue();
    }

    private static RunPlan plan(Layout layout, FaultSet faults, long seed, WorkloadKind... workloads) {
        return new RunPlan(layout, faults, List.of(workloads), Seeds.shifted(seed), SECONDS);
    }

    /** One cluster for all of them: to start one takes as long as a quarter of a history. */
    private static List<Summary> run(Layout layout, RunPlan... plans) {
        Path directory = HistoryDirectory.emptied("suite-" + layout.name().toLowerCase(Locale.ROOT));
        List<Summary> summaries = new ArrayList<>();
        try (ContainerCluster cluster =
                ContainerCluster.start(directory, layout, false, CoverageWatch.SERVER_SETTINGS)) {
            for (RunPlan plan : plans) {
                summaries.addAll(new HistoryRun(plan).runOn(cluster));
            }
        }
        return summaries;
    }
}
