package io.millrace.web;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.concurrent.StallWatch;
import io.millrace.testkit.Stalls;
import io.millrace.web.TransferMemory.Hold;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class TransferMemoryTest {

    private final Stalls stalls = new Stalls();
    private final TransferMemory memory = new TransferMemory(100, stalls.watch());
    private final List<String> events = new ArrayList<>();

    @Test
    void nobodyIsEndedUntilSomebodyNeedsMemoryAndThenOnlyTheOldest() {
        for (String name : List.of("first", "second", "third")) {
            var unused = hold(name, 20);
            stalls.pass(Duration.ofSeconds(2));
        }
        stalls.pass(Duration.ofMinutes(1));
        assertThat(events).isEmpty();

        needMemory();

        assertThat(events).containsExactly("first", "second");
        assertThat(memory.held()).isEqualTo(20);
    }

    @Test
    void aReaderThatHasContinuedAfterAPauseMayPauseAgain() {
        Hold slow = hold("slow", 40);
        stalls.pass(Duration.ofSeconds(6));
        slow.moved(StallWatch.STEP_BYTES);
        stalls.pass(Duration.ofSeconds(3));
        var unused = hold("frozen", 40);
        stalls.pass(Duration.ofSeconds(3));

        needMemory();

        assertThat(events).containsExactly("frozen");
    }

    @Test
    void aTrickleIsNoProgress() {
        Hold trickling = hold("trickling", 60);
        for (int i = 0; i < 3; i++) {
            stalls.pass(Duration.ofSeconds(1));
            trickling.moved(100);
        }

        needMemory();

        assertThat(events).containsExactly("trickling");
    }

    @Test
    void subscriptionsThatAreBehindTakeTurnsAndThoseThatKeepUpPass() {
        Hold slow = hold("slow", 60);
        assertThat(memory.admitsEvent(true, () -> events.add("newcomer"))).isFalse();
        assertThat(memory.admitsEvent(false, () -> events.add("at the tip"))).isTrue();

        slow.remove(60);
        assertThat(memory.admitsEvent(true, () -> events.add("slow"))).isFalse();
        stalls.pass(StallWatch.INTERVAL);

        assertThat(events).containsExactly("newcomer", "slow");
    }

    private Hold hold(String name, int bytes) {
        Hold hold = memory.hold(() -> events.add(name));
        hold.add(bytes);
        return hold;
    }

    private void needMemory() {
        assertThat(memory.unwatched().tryAdd(100)).isFalse();
        stalls.pass(StallWatch.INTERVAL);
    }
}
