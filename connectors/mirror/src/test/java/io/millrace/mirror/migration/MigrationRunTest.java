package io.millrace.mirror.migration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.mirror.migration.MigrationRun.Goal;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** The order of a run's steps, with a source that follows a script. */
class MigrationRunTest implements Migration, MigrationRun.Listener {
    private static final Progress IDLE = new Progress(5, 50, "", "", "");

    private final Deque<Supplier<Progress>> script = new ArrayDeque<>();
    private final List<String> steps = new ArrayList<>();
    private boolean differs;
    private long unverified;
    private List<String> problems = List.of();

    @Test
    void promotesOnlyAfterCatchingUpAndVerifying() {
        script.add(() -> new Progress(1, 10, "4 offsets", "", ""));
        script.add(() -> {
            throw new MillraceException(ErrorCode.UNAVAILABLE, "down");
        });
        script.add(() -> new Progress(5, 50, "", "a group has members", ""));
        script.add(() -> IDLE);

        run(Goal.PROMOTE);

        assertThat(steps).containsExactly("copy", "verify", "copy", "copy", "verify", "copy", "verify", "promote");
    }

    @Test
    void waitsForTheVerification() {
        script.addAll(List.of(() -> IDLE, () -> IDLE));
        unverified = 1;

        run(Goal.PROMOTE);

        assertThat(steps).containsExactly("copy", "verify", "copy", "verify", "promote");
    }

    @Test
    void aProblemFailsTheRunOnlyAfterTheRestIsCopied() {
        script.addAll(List.of(() -> new Progress(1, 10, "4 offsets", "", ""), () -> IDLE));
        problems = List.of("A record is too large.");

        assertThatThrownBy(() -> run(Goal.PROMOTE)).hasMessageContaining("too large");
        assertThat(steps).containsExactly("copy", "verify", "copy", "verify");
    }

    @Test
    void aCopyThatDiffersIsNotPromoted() {
        script.add(() -> IDLE);
        differs = true;

        assertThatThrownBy(() -> run(Goal.PROMOTE)).isInstanceOf(MigrationException.class);
        assertThat(steps).doesNotContain("promote");
    }

    private void run(Goal goal) {
        try (SystemEnvironment environment = new SystemEnvironment()) {
            new MigrationRun(
                            this,
                            new MigrationRun.Plan(goal, Duration.ZERO, true),
                            this,
                            environment.time(),
                            time -> {})
                    .run();
        }
    }

    @Override
    public Progress copy() {
        steps.add("copy");
        return script.remove().get();
    }

    @Override
    public long verify() {
        steps.add("verify");
        if (differs) {
            throw new MigrationException("It differs.");
        }
        return Math.max(0, unverified--);
    }

    @Override
    public Optional<List<String>> promote() {
        steps.add("promote");
        return Optional.of(List.of());
    }

    @Override
    public List<Finding> check() {
        return List.of();
    }

    @Override
    public void prepare(boolean verify) {}

    @Override
    public void synchronize(boolean last) {}

    @Override
    public void close() {}

    @Override
    public void copying(Progress progress, long remaining) {}

    @Override
    public List<String> problems() {
        return problems;
    }

    @Override
    public void notice(String text) {}
}
