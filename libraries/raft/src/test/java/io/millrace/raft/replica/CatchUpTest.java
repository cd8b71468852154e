package io.millrace.raft.replica;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CatchUpTest {
    private static final long SECOND = 1_000_000_000L;

    private final CatchUp catchUp = new CatchUp();

    @Test
    void aBusyReplicaThatStaysSecondsBehindKeepsUp() {
        for (long second = 5; second < 100; second++) {
            catchUp.observe((second - 5) * 10_000, second * 10_000, second * SECOND);
            assertThat(catchUp.problem((second - 5) * 10_000, second * 10_000, second * SECOND))
                    .isEmpty();
        }
    }

    @Test
    void oneMissingEntryShowsAfterTheLimitAndNoLongerOnceItArrives() {
        catchUp.observe(7, 8, 0);
        catchUp.observe(7, 8, 11 * SECOND);
        assertThat(catchUp.problem(7, 8, 10 * SECOND)).isEmpty();
        assertThat(catchUp.problem(7, 8, 11 * SECOND)).hasValue("is 1 log entries and 11 s behind its leader");
        assertThat(catchUp.problem(8, 8, 12 * SECOND)).isEmpty();
    }
}
