package io.millrace.server.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Iterator;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UnreadyWatchTest {

    @ParameterizedTest
    @CsvSource({"++++++++, 0", "---+---+---, 0", "+----, 1", "-------, 1", "--------, 2"})
    void actsAfterEachSeriesOfFailedChecks(String checks, int expected) {
        Iterator<Readiness> results = checks.chars()
                .mapToObj(sign -> sign == '+' ? Readiness.READY : Readiness.not("no leader is known"))
                .iterator();
        AtomicInteger actions = new AtomicInteger();
        UnreadyWatch watch = new UnreadyWatch(results::next, actions::incrementAndGet);

        while (results.hasNext()) {
            watch.check();
        }

        assertThat(actions).hasValue(expected);
    }
}
