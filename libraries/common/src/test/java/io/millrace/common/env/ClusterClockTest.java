package io.millrace.common.env;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.clock.ClusterTime;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClusterClockTest {

    private static final long NOW = 1_700_000_000_000L;
    private static final long MILLI = 1_000_000;
    private static final long YEAR = 400L * 24 * 3600 * 1000;

    private final Machine machine = new Machine();
    private final ClusterClock clock = new ClusterClock(machine);

    private static final class Machine implements TimeSource {

        private long wall = NOW;
        private long nanos = -5;

        @Override
        public long wallMillis() {
            return wall;
        }

        @Override
        public long monotonicNanos() {
            return nanos;
        }

        void pass(long millis) {
            wall += millis;
            nanos += millis * 1_000_000;
        }
    }

    @Test
    void untilTheTimeIsKnownItIsTheMachinesAndNothingMayDependOnIt() {
        machine.pass(1000);
        assertThat(clock.wallMillis()).isEqualTo(NOW + 1000);
        assertThat(clock.clusterTime()).isEqualTo(ClusterTime.UNKNOWN);
        assertThat(clock.clusterTime().expiryMillis()).isZero();
        assertThat(clock.reading().cluster().isKnown()).isFalse();
    }

    @Test
    void aJumpOfTheMachinesClockChangesNothing() {
        clock.set(ClusterTime.of(NOW + 7));
        machine.wall += YEAR;
        machine.pass(1500);
        assertThat(clock.wallMillis()).isEqualTo(NOW + 1507);
        assertThat(clock.machineMillis()).isEqualTo(NOW + YEAR + 1500);
    }

    @Test
    void whatTheWayOfAnAnswerMayHaveCausedIsNotCorrected() {
        clock.set(ClusterTime.of(NOW));
        machine.pass(1000);
        clock.told(ClusterTime.of(NOW + 995), 50 * MILLI);
        assertThat(clock.wallMillis()).isEqualTo(NOW + 1000);
        clock.told(ClusterTime.of(NOW + 1015), 10 * MILLI);
        assertThat(clock.wallMillis()).isEqualTo(NOW + 1020);
    }

    @Test
    void aSmallDifferenceIsTakenInByATenthOfTheTimeThatPasses() {
        clock.set(ClusterTime.of(NOW));
        machine.pass(1000);
        clock.told(ClusterTime.of(NOW - 4000), MILLI);
        assertThat(clock.wallMillis()).isEqualTo(NOW + 900);
        clock.told(ClusterTime.of(NOW - 4000), MILLI);
        assertThat(clock.wallMillis()).as("no time has passed").isEqualTo(NOW + 900);
        machine.pass(100);
        clock.look(List.of(NOW), 1);
        assertThat(clock.wallMillis()).isEqualTo(NOW + 990);
    }

    @Test
    void aStepOfTheLeadingControllerIsTakenAtOnce() {
        clock.set(ClusterTime.of(NOW));
        machine.pass(5);
        ClusterTime followed =
                new ClusterTime(NOW + YEAR, ClusterTime.Doubt.NONE, new ClusterTime.Followed(YEAR, NOW + 2 * YEAR));
        clock.told(followed, MILLI);
        assertThat(clock.clusterTime()).isEqualTo(followed);
    }

    /** An answer that its own controller gave before it followed the clocks would undo that. */
    @Test
    void theLeadingControllersServerKnowsBetterThanItsOwnAnswer() {
        clock.set(ClusterTime.of(NOW));
        machine.pass(1000);
        clock.look(List.of(), 1);
        machine.pass(1);
        clock.told(ClusterTime.of(NOW + YEAR), 2 * MILLI);
        assertThat(clock.wallMillis()).isEqualTo(NOW + 1001);
        machine.pass(5);
        clock.told(ClusterTime.of(NOW + YEAR), 2 * MILLI);
        assertThat(clock.wallMillis()).as("another one leads").isEqualTo(NOW + YEAR + 1);
    }

    /** Looks come many times a second: none may lose the part of a millisecond that has passed. */
    @Test
    void manyLooksDoNotSlowTheTimeDown() {
        clock.set(ClusterTime.of(NOW));
        for (int i = 0; i < 10_000; i++) {
            machine.nanos += 1_900_000;
            clock.look(List.of(), 1);
        }
        assertThat(clock.wallMillis()).isEqualTo(NOW + 19_000);
    }
}
