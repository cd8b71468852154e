package io.millrace.common.concurrent;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.env.TimeSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RememberedTest {
    private final AtomicLong nanos = new AtomicLong();
    private final List<CompletableFuture<String>> renewals = new ArrayList<>();
    private final Remembered<String> remembered = new Remembered<>(
            "old", 0, new Remembered.Ages(Duration.ofSeconds(2), Duration.ofSeconds(3)), new TimeSource() {
                @Override
                public long monotonicNanos() {
                    return nanos.get();
                }

                @Override
                public long wallMillis() {
                    return 0;
                }
            });

    @Test
    void steadyUseRenewsItInTheBackground() {
        assertThat(at(1)).isCompletedWithValue("old");
        assertThat(renewals).isEmpty();
        assertThat(at(2)).isCompletedWithValue("old");
        assertThat(renewals).hasSize(1);
    }

    @Test
    void afterAPauseAllCallersWaitForOneRenewal() {
        List<CompletableFuture<String>> callers = List.of(at(18), at(18), at(21));
        assertThat(callers).noneMatch(CompletableFuture::isDone);
        assertThat(renewals).hasSize(1);
        renewals.get(0).complete("new");
        assertThat(callers).allMatch(caller -> caller.join().equals("new"));
    }

    @Test
    void duringAnOutageOnlyTheFirstCallerWaits() {
        CompletableFuture<String> first = at(18);
        renewals.get(0).completeExceptionally(new IllegalStateException("no leader"));
        assertThat(first).isCompletedWithValue("old");
        assertThat(at(21)).isCompletedWithValue("old");
        renewals.get(1).completeExceptionally(new IllegalStateException("no leader"));
        assertThat(at(60)).as("the outage may be over").isNotDone();
    }

    @Test
    void aFailureThatIsAnAnswerReachesTheCaller() {
        CompletableFuture<String> caller = at(18);
        renewals.get(0).completeExceptionally(new NoSuchElementException());
        assertThat(caller).isCompletedExceptionally();
    }

    private CompletableFuture<String> at(int second) {
        nanos.set(Duration.ofSeconds(second).toNanos());
        return remembered.get(
                () -> {
                    renewals.add(new CompletableFuture<>());
                    return renewals.get(renewals.size() - 1);
                },
                NoSuchElementException.class::isInstance);
    }
}
