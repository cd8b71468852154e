package io.millrace.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.console.Rates.Point;
import io.millrace.proto.api.v1.DescribeStreamLoadResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class RatesTest {

    private final Rates rates = new Rates();
    private Duration now = Duration.ofDays(1);

    private void after(Duration pause, Map<String, Integer> bytes) {
        now = now.plus(pause);
        rates.add(
                now.toNanos(),
                bytes.entrySet().stream()
                        .collect(Collectors.toMap(
                                Map.Entry::getKey,
                                stream -> DescribeStreamLoadResponse.newBuilder()
                                        .setBytesPerSecond(stream.getValue())
                                        .setRecordsPerSecond(1)
                                        .build())));
    }

    private List<Point> sum(String... streams) {
        return rates.sum(List.of(streams), now.toNanos());
    }

    @Test
    void streamsAreAddedUpMomentByMoment() {
        after(Duration.ZERO, Map.of("old", 1));
        after(Duration.ofSeconds(10), Map.of("old", 2, "new", 10));
        after(Duration.ofSeconds(3), Map.of("old", 99));
        assertThat(sum("old", "new", "unknown"))
                .containsExactly(new Point(Duration.ofSeconds(13), 1, 1), new Point(Duration.ofSeconds(3), 12, 2));
        assertThat(sum("new")).hasSize(1);
        assertThat(sum("unknown")).isEmpty();
    }

    @Test
    void anHourIsKeptAndTheLastMinutesInDetail() {
        for (int i = 0; i < 1000; i++) {
            after(Duration.ofSeconds(10), Map.of("orders", i));
        }
        List<Point> points = sum("orders");
        assertThat(points)
                .hasSizeBetween(80, 90)
                .isSortedAccordingTo((a, b) -> b.age().compareTo(a.age()));
        assertThat(points.get(0).age()).isBetween(Duration.ofMinutes(59), Rates.KEPT);
        assertThat(points.get(points.size() - 1)).isEqualTo(new Point(Duration.ZERO, 999, 1));
        assertThat(points.get(points.size() - 2).age()).isEqualTo(Duration.ofSeconds(10));
    }
}
