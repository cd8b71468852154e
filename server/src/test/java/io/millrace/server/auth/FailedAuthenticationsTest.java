package io.millrace.server.auth;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.SimulatedEnvironment;
import org.junit.jupiter.api.Test;

class FailedAuthenticationsTest {

    private final SimulatedEnvironment env = new SimulatedEnvironment(1);
    private final FailedAuthentications failed = new FailedAuthentications(env.time());

    @Test
    void someOfEachSecondAreAnsweredAtOnceToEachAddress() {
        for (int second = 0; second < 2; second++) {
            for (int i = 0; i < FailedAuthentications.AT_ONCE; i++) {
                assertThat(failed.pause("192.0.2.1")).isZero();
            }
            assertThat(failed.pause("192.0.2.1")).isEqualTo(FailedAuthentications.PAUSE);
            assertThat(failed.pause("192.0.2.2")).isZero();
            env.runFor(FailedAuthentications.PAUSE);
        }
    }

    /** Each that waits takes memory. */
    @Test
    void onlySoManyWait() {
        long waiting = 0;
        for (int i = 0; i < 20_000; i++) {
            waiting += failed.pause("192.0.2.1").isZero() ? 0 : 1;
        }
        assertThat(waiting).isEqualTo(10_000);
    }
}
