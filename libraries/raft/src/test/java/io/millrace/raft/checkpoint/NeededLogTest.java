package io.millrace.raft.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.id.GroupId;
import io.millrace.testkit.SimulatedEnvironment;
import java.time.Duration;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class NeededLogTest {
    private static final GroupId GROUP = new GroupId(1);
    private static final Duration MAX_SILENCE = Duration.ofMinutes(5);

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private final NeededLog needed = new NeededLog(environment.time(), MAX_SILENCE);

    @BeforeEach
    void hold() {
        needed.hold(GROUP, "n2", 100);
    }

    @Test
    void followsAMemberThatAnswersUntilItHasCaughtUp() {
        environment.runFor(Duration.ofDays(2));

        assertThat(review(7, Set.of("n2"), 900)).hasValue(100);
        assertThat(review(500, Set.of("n2"), 900)).hasValue(500);
        assertThat(review(900, Set.of("n2"), 900)).isEmpty();
    }

    @Test
    void anIndexFromBeforeTheLossOfADiskIsNoProgress() {
        assertThat(review(100, Set.of("n2"), 90)).hasValue(100);
    }

    @Test
    void endsWhenTheMemberNeitherReadsNorAnswers() {
        environment.runFor(MAX_SILENCE);
        needed.heard(GROUP, "n2");
        environment.runFor(MAX_SILENCE);
        assertThat(review(7, Set.of("n3"), 900)).hasValue(100);

        environment.runFor(Duration.ofSeconds(1));

        assertThat(review(7, Set.of("n3"), 900)).isEmpty();
    }

    @Test
    void endsForGoodBeyondItsBudget() {
        needed.hold(GROUP, "n3", 300);
        NeededLog.Members members = new NeededLog.Members(Map.of(), Set.of("n2", "n3"), 900);

        assertThat(needed.review(GROUP, members, index -> index > 200)).hasValue(300);
        assertThat(needed.review(GROUP, members, index -> true)).hasValue(300);
    }

    private OptionalLong review(long reported, Set<String> answering, long recentIndex) {
        return needed.review(
                GROUP, new NeededLog.Members(Map.of("n2", reported), answering, recentIndex), index -> true);
    }
}
