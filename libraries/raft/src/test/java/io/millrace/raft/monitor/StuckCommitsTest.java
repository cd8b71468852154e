package io.millrace.raft.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.id.GroupId;
import io.millrace.testkit.SimulatedEnvironment;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class StuckCommitsTest {

    private static final GroupId GROUP = new GroupId(1);

    private final SimulatedEnvironment env = new SimulatedEnvironment(1);
    private final StuckCommits commits = new StuckCommits(env.time(), Duration.ofSeconds(60));

    @Test
    void findsALeaderThatWaitsAndCommitsNothing() {
        assertThat(rounds(60, true, 5)).isFalse();
        assertThat(rounds(60, true, 6)).as("it went on").isFalse();
        assertThat(rounds(60, false, 6)).as("it had nothing to do").isFalse();
        assertThat(rounds(60, true, 6)).isFalse();
        assertThat(rounds(1, true, 6)).isTrue();
    }

    @Test
    void doesNotCountWhatTheProcessSleptThrough() {
        assertThat(rounds(2, true, 5)).isFalse();
        env.runFor(Duration.ofMinutes(5));
        assertThat(rounds(1, true, 5)).isFalse();
        assertThat(rounds(61, true, 5)).isTrue();
    }

    /** The answer of the last of so many rounds. */
    private boolean rounds(int count, boolean waiting, long commitIndex) {
        boolean stuck = false;
        for (int i = 0; i < count; i++) {
            stuck = commits.isStuck(GROUP, waiting, commitIndex);
            env.runFor(Duration.ofSeconds(1));
        }
        return stuck;
    }
}
