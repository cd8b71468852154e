package io.millrace.chaos.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.chaos.history.Outcome;
import org.junit.jupiter.api.Test;

class StatusCheckerTest {
    private final HistoryBuilder history = new HistoryBuilder().sent("k:1", "s", 1);

    @Test
    void findsAnOutageBehindAHealthyStatus() {
        history.status(Outcome.OK, 20)
                .refused("k:2")
                .status(Outcome.FAIL, 1)
                .status(Outcome.OK, 12)
                .unknown("k:3");
        assertThat(new StatusChecker().check(history.done())).hasSize(1);
    }

    @Test
    void acceptsAReportedOutageAndIdleWriters() {
        history.status(Outcome.OK, 10)
                .status(Outcome.FAIL, 60)
                .status(Outcome.OK, 10)
                .sent("k:2", "s", 2)
                .status(Outcome.OK, 20)
                .sent("k:3", "s", 3)
                .status(Outcome.OK, 60);
        assertThat(new StatusChecker().check(history.done())).isEmpty();
    }
}
