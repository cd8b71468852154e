package io.millrace.common.env;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class AwakeTimeTest {

    private long nanos = -5;

    private final TimeSource time = new TimeSource() {
        @Override
        public long wallMillis() {
            return 7;
        }

        @Override
        public long monotonicNanos() {
            return nanos;
        }
    };

    @Test
    void countsNoMoreThanTheLongestBetweenTwoReadings() {
        AwakeTime awake = new AwakeTime(time, Duration.ofNanos(10));
        long start = awake.monotonicNanos();
        nanos += 10;
        assertThat(awake.monotonicNanos() - start).isEqualTo(10);
        nanos += 1_000_000;
        assertThat(awake.monotonicNanos() - start).isEqualTo(20);
        nanos += 3;
        assertThat(awake.monotonicNanos() - start).isEqualTo(23);
        assertThat(awake.wallMillis()).isEqualTo(7);
    }
}
