package io.millrace.common.error;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ExponentialBackoffTest {

    @Test
    void doublesUpToTheMaximum() {
        ExponentialBackoff backoff = ExponentialBackoff.ofMillis(5, 50);

        assertThat(LongStream.rangeClosed(0, 6).map(n -> backoff.delay(n).toMillis()))
                .containsExactly(5L, 5L, 10L, 20L, 40L, 50L, 50L);
        assertThat(LongStream.of(0, 1, 5, 25, 50, 70)
                        .map(last -> backoff.next(Duration.ofMillis(last)).toMillis()))
                .containsExactly(5L, 5L, 10L, 50L, 50L, 50L);
    }

    @Test
    void extremeValuesNeitherOverflowNorLoop() {
        Duration longest = Duration.ofSeconds(Long.MAX_VALUE);

        assertThat(new ExponentialBackoff(Duration.ofNanos(1), longest).delay(Long.MAX_VALUE))
                .isEqualTo(longest);
        assertThat(new ExponentialBackoff(Duration.ZERO, longest).delay(Long.MAX_VALUE))
                .isZero();
    }

    @Test
    void theMaximumTakesPrecedence() {
        assertThat(ExponentialBackoff.ofMillis(100, 10).delay(1)).hasMillis(10);
    }

    @Test
    void rejectsNegativeDelays() {
        assertThatThrownBy(() -> ExponentialBackoff.ofMillis(-1, 10)).hasMessageContaining("must not be negative");
    }
}
