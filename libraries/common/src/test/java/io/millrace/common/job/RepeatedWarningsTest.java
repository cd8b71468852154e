package io.millrace.common.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.env.TimeSource;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RepeatedWarningsTest {

    private long nanos;
    private final RepeatedWarnings<Integer> warnings = new RepeatedWarnings<>(new TimeSource() {
        @Override
        public long wallMillis() {
            return 0;
        }

        @Override
        public long monotonicNanos() {
            return nanos;
        }
    });

    @Test
    void admitsEachSubjectOnceInAnInterval() {
        assertThat(IntStream.of(1, 1, 2).filter(warnings::admit)).containsExactly(1, 2);
        nanos += RepeatedWarnings.INTERVAL.toNanos() - 1;
        assertThat(IntStream.of(1, 2, 3).filter(warnings::admit)).containsExactly(3);
        nanos++;
        assertThat(IntStream.of(1, 1, 2).filter(warnings::admit)).containsExactly(1, 2);
    }

    @Test
    void limitsTheNumberOfSubjects() {
        assertThat(IntStream.range(0, 1000).filter(warnings::admit)).hasSize(RepeatedWarnings.MAX_SUBJECTS);
    }
}
