package io.millrace.node.write;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.node.fake.ManualEnvironment;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** When small appends go: at once to an idle group, a while after the last entry to a busy one. */
class AppendQueueTest {

    private static final OptionalLong AT_ONCE = OptionalLong.of(0);
    private static final OptionalLong NOT_BEFORE_A_RETURN = OptionalLong.empty();

    private final ManualEnvironment env = new ManualEnvironment();
    private Duration linger = Duration.ofMillis(10);
    private final AppendQueue queue = new AppendQueue(BatcherSettings.DEFAULTS, env.time(), () -> linger);

    @Test
    void anAppendToAnIdleGroupGoesAtOnce() {
        offer(100);
        assertThat(queue.delayNanos()).isEqualTo(AT_ONCE);
    }

    @Test
    void appendsThatCameDuringAnEntryGoWhenTheLingerIsOver() throws Exception {
        offer(100);
        long charged = take();
        offer(100);
        assertThat(queue.delayNanos()).isEqualTo(NOT_BEFORE_A_RETURN);
        returned(charged, Duration.ofMillis(4));
        assertThat(queue.delayNanos()).hasValue(millis(6));
        env.advance(Duration.ofMillis(5));
        assertThat(queue.delayNanos()).hasValue(millis(1));
        env.advance(Duration.ofMillis(1));
        assertThat(queue.delayNanos()).isEqualTo(AT_ONCE);
        assertThat(queue.take()).hasSize(1);
    }

    /** They will come together again, and then share an entry again. */
    @Test
    void anEntryWaitsUntilTheCallersOfTheLastOneAreBack() throws Exception {
        offer(100);
        offer(100);
        long charged = take();
        offer(100);
        returned(charged, Duration.ofMillis(4));
        offer(100);
        assertThat(queue.delayNanos()).hasValue(millis(6));
        offer(100);
        assertThat(queue.delayNanos()).isEqualTo(AT_ONCE);
    }

    @Test
    void theRestOfALargeCallWaitsForNobody() throws Exception {
        assertThat(queue.offer(List.of(append(BatcherSettings.DEFAULTS.entryBytes()), append(100)), 0))
                .isEqualTo(2);
        returned(take(), Duration.ofMillis(4));
        assertThat(queue.delayNanos()).isEqualTo(AT_ONCE);
    }

    @Test
    void whoComesAloneNeverLingers() throws Exception {
        for (int i = 0; i < 5; i++) {
            offer(100);
            assertThat(queue.delayNanos()).isEqualTo(AT_ONCE);
            returned(take(), Duration.ofMillis(4));
        }
    }

    @Test
    void theWaitAfterASlowEntryIsAtMostTheLinger() throws Exception {
        assertThat(lingerAfter(Duration.ofMillis(4))).isEqualTo(millis(6));
        assertThat(lingerAfter(Duration.ofMillis(7))).isEqualTo(millis(7));
        assertThat(lingerAfter(Duration.ofMillis(50))).isEqualTo(millis(10));
        linger = Duration.ZERO;
        assertThat(lingerAfter(Duration.ofMillis(4))).isZero();
    }

    private long lingerAfter(Duration took) throws Exception {
        offer(100);
        long charged = take();
        offer(100);
        returned(charged, took);
        long wait = queue.delayNanos().orElseThrow();
        env.advance(Duration.ofNanos(wait));
        returned(take(), Duration.ZERO);
        env.advance(linger);
        return wait;
    }

    @Test
    void enoughForAnEntryNeitherLingersNorWaitsForTheReturn() throws Exception {
        offer(100);
        long charged = take();
        offer(BatcherSettings.DEFAULTS.entryBytes() / 2);
        assertThat(queue.delayNanos()).isEqualTo(AT_ONCE);
        returned(charged, Duration.ofMillis(4));
        assertThat(queue.delayNanos()).isEqualTo(AT_ONCE);
    }

    private void offer(int bytes) {
        assertThat(queue.offer(List.of(append(bytes)), 0)).isEqualTo(1);
    }

    private static PendingAppend append(int bytes) {
        PlainRecord record = new PlainRecord(new byte[] {'k'}, null, ByteBuffer.allocate(bytes));
        return new PendingAppend.OfRecord(7, record, outcome -> {});
    }

    private long take() throws Exception {
        return queue.take().stream().mapToLong(PendingAppend::bytes).sum();
    }

    private void returned(long bytes, Duration took) {
        env.advance(took);
        queue.returned(bytes);
    }

    private static long millis(long millis) {
        return Duration.ofMillis(millis).toNanos();
    }
}
