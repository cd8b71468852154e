package io.millrace.chaos.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.chaos.history.Outcome;
import org.junit.jupiter.api.Test;

class IdleCheckerTest {
    private final HistoryBuilder history = new HistoryBuilder();

    @Test
    void namesWhatAMemberWaitedForLast() {
        writeFor(100, Outcome.OK);
        history.idle("classic", 100, "it has no partitions");
        writeFor(10, Outcome.OK);
        history.idle("classic", 110, "it has no position");

        assertThat(new IdleChecker().check(history.done()))
                .containsExactly(new Finding(
                        "idle-member", "classic got nothing after second 0, for 110 s: it has no position"));
    }

    @Test
    void acceptsAReportedFaultAndIdleWriters() {
        writeFor(50, Outcome.OK);
        writeFor(100, Outcome.FAIL);
        history.status(Outcome.OK, 100).idle("classic", 250, "it has no partitions");

        assertThat(new IdleChecker().check(history.done())).isEmpty();
    }

    @Test
    void acceptsAMemberThatWaitsForASessionAfterEachFault() {
        writeFor(60, Outcome.OK);
        history.fault("kill the coordinator");
        writeFor(60, Outcome.OK);
        history.idle("consumer", 120, "it has no partitions");

        assertThat(new IdleChecker().check(history.done())).isEmpty();
    }

    private void writeFor(int seconds, Outcome status) {
        for (int i = 0; i < seconds; i++) {
            history.sent("k:" + i, "s", i).status(status, 1);
        }
    }
}
