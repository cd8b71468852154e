package io.millrace.node.store.reclaim;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class WriteActivityTest {
    /** A monotonic clock may be negative. */
    private static final long START = -1_000_000;

    private final WriteActivity writes = new WriteActivity();

    @Test
    void aSingleFileCountsBriefly() {
        assertThat(writes.isBusy(at(0))).isFalse();
        writes.fileClosed(at(0));

        assertThat(writes.isBusy(at(2))).isTrue();
        assertThat(writes.isBusy(at(3))).isFalse();
    }

    @Test
    void groupsThatFillTheirFilesTogetherAddUp() {
        for (int group = 0; group < 3; group++) {
            writes.fileClosed(at(0));
        }

        assertThat(writes.isBusy(at(8))).isTrue();
        assertThat(writes.isBusy(at(9))).isFalse();
    }

    @Test
    void aLongBurstDoesNotHoldThePackerBackForLong() {
        for (int second = 0; second <= 1000; second++) {
            writes.fileClosed(at(second));
        }

        assertThat(writes.isBusy(at(1014))).isTrue();
        assertThat(writes.isBusy(at(1015))).isFalse();
    }

    private static long at(int second) {
        return SECONDS.toNanos(START + second);
    }
}
