package io.millrace.raft.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SlownessTest {
    private final Slowness slowness = new Slowness(Duration.ofMillis(200));

    @Test
    void aPauseIsIgnoredAndALastingDelayIsNot() {
        observe(2, 3000, 5, 5);
        assertThat(slowness.problem()).isEmpty();
        observe(1, 3000, 5, 5);
        assertThat(slowness.isOutlier()).isTrue();
        assertThat(slowness.problem()).contains("its disk takes 3000 ms to sync");
    }

    @Test
    void itTakesTwoFastPeersAndADelayThatMatters() {
        observe(9, 199, 1, 1);
        observe(9, 3000, 5, 1000);
        observe(9, 3000, 5);
        assertThat(slowness.problem()).isEmpty();
    }

    @Test
    void aServerThatRelapsesIsDistrustedForLonger() {
        observe(5, 3000, 5, 5);
        observe(7, 5, 5, 5);
        assertThat(slowness.problem()).isEmpty();
        observe(5, 3000, 5, 5);
        observe(55, 5, 5, 5);
        assertThat(slowness.problem()).isPresent();
        observe(7, 5, 5, 5);
        assertThat(slowness.problem()).isEmpty();
    }

    /** Each server hears the others' figures one round late. */
    @Test
    void serversThatAreSlowTogetherHaveNoOutlier() {
        Random random = new Random(1);
        List<Slowness> servers = Stream.generate(() -> new Slowness(Duration.ofMillis(200)))
                .limit(3)
                .toList();
        for (int second = 0; second < 5000; second++) {
            List<Duration> heard = servers.stream().map(Slowness::worst).toList();
            for (int i = 0; i < 3; i++) {
                Duration sync =
                        Duration.ofMillis(second / 20 % 2 == 0 ? random.nextInt(20) : 1000 + random.nextInt(2900));
                servers.get(i)
                        .observe(
                                new Slowness.Sample(sync, Duration.ZERO),
                                List.of(heard.get((i + 1) % 3), heard.get((i + 2) % 3)));
            }
            assertThat(servers).noneMatch(Slowness::isOutlier);
        }
    }

    private void observe(int seconds, long syncMillis, long... peers) {
        for (int i = 0; i < seconds; i++) {
            slowness.observe(
                    new Slowness.Sample(Duration.ofMillis(syncMillis), Duration.ZERO),
                    Arrays.stream(peers).mapToObj(Duration::ofMillis).toList());
        }
    }
}
