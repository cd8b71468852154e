package io.millrace.raft.ratis;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class RememberedSignalTest {
    @Test
    void signalsBeforeAWaitEndOnlyThatWait() throws InterruptedException {
        RememberedSignal signal = new RememberedSignal("test");
        signal.signal();
        signal.signal();

        assertThat(signal.await(1, NANOSECONDS)).isTrue();
        assertThat(signal.await(1, NANOSECONDS)).isFalse();
    }
}
