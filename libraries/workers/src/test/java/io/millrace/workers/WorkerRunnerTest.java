package io.millrace.workers;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.testkit.SimulatedEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

class WorkerRunnerTest {

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private final WorkerRunner runner =
            new WorkerRunner("Job", environment.time(), e -> String.valueOf(e.getMessage()));
    private final List<String> events = new CopyOnWriteArrayList<>();
    private Optional<String> failure = Optional.empty();

    private Map<String, WorkerRunner.Definition> job(int revision) {
        return Map.of("a", new WorkerRunner.Definition(revision, () -> {
            events.add("start " + revision);
            return new Worker() {
                @Override
                public Optional<String> failure() {
                    return failure;
                }

                @Override
                public Optional<Stall> stall() {
                    return Optional.empty();
                }

                @Override
                public void close() {
                    events.add("stop " + revision);
                }
            };
        }));
    }

    @Test
    void workersFollowTheirDefinitions() {
        runner.reconcile(job(1));
        runner.reconcile(job(1));
        runner.reconcile(job(2));
        runner.reconcile(Map.of());
        runner.reconcile(job(3));
        runner.stopStarting();
        runner.stopAll();
        runner.reconcile(job(4));
        assertThat(events).containsExactly("start 1", "stop 1", "start 2", "stop 2", "start 3", "stop 3");
    }

    @Test
    void aDefinitionHasOneCheckAtATimeAndAnotherAfterAFailedReport() {
        List<Runnable> started = new ArrayList<>();
        Runnable check = () -> {
            throw new MillraceException(ErrorCode.NO_LEADER, "the controllers have no leader");
        };
        runner.check("a", started::add, check);
        runner.check("a", started::add, check);
        assertThat(started).hasSize(1);

        started.get(0).run();
        runner.check("a", started::add, check);
        assertThat(started).hasSize(2);

        runner.stopStarting();
        runner.check("b", started::add, check);
        assertThat(started).hasSize(2);
    }

    @Test
    void aFailedWorkerRestartsAfterAPauseAndCountsAsStalledAtFirst() {
        runner.reconcile(job(1));
        failure = Optional.of("it left its group");
        runner.reconcile(job(1));
        assertThat(events).containsExactly("start 1", "stop 1");

        failure = Optional.empty();
        environment.runFor(Duration.ofSeconds(5));
        runner.reconcile(job(1));
        assertThat(events).containsExactly("start 1", "stop 1", "start 1");
        assertThat(runner.stall("a").map(Stall::reason)).contains("it left its group");

        environment.runFor(Duration.ofSeconds(31));
        runner.reconcile(job(1));
        assertThat(runner.stall("a")).isEmpty();
    }

    @Test
    void aFailureToStartIsAStallUntilTheWorkerStarts() {
        runner.reconcile(Map.of("a", new WorkerRunner.Definition(1, () -> {
            throw new IllegalStateException("no server responds");
        })));
        assertThat(runner.stall("a").map(Stall::reason)).contains("the worker cannot start: no server responds");

        environment.runFor(Duration.ofSeconds(5));
        runner.reconcile(job(1));
        assertThat(runner.stall("a")).isEmpty();
    }
}
