package io.millrace.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proto.internal.v1.DescribeUsageResponse;
import io.millrace.proto.internal.v1.ShardCounters;
import io.millrace.proto.internal.v1.ShardSize;
import io.millrace.testkit.SimulatedEnvironment;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class UsageTest {

    private static final List<Long> STREAM = List.of(1L);
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private final SimulatedEnvironment env = new SimulatedEnvironment(1);
    private final Usage usage = new Usage(env.time());

    private static Optional<DescribeUsageResponse> report(long id, Duration counting, long written, long read) {
        return Optional.of(DescribeUsageResponse.newBuilder()
                .setCountersId(id)
                .setCountingMillis(counting.toMillis())
                .addCounters(ShardCounters.newBuilder()
                        .setStreamUid(1)
                        .setShardUid(7)
                        .setWrittenRecords(written)
                        .setReadRecords(read))
                .build());
    }

    private void after(Duration pause, Map<String, Optional<DescribeUsageResponse>> reports) {
        env.runFor(pause);
        usage.add(reports);
    }

    private List<Long> written() {
        return usage.history(STREAM).stream()
                .map(point -> point.traffic().writtenRecords())
                .toList();
    }

    @Test
    void aBurstBetweenTwoSamplesIsKeptForAnHour() {
        after(MINUTE, Map.of("a", report(1, MINUTE, 0, 0)));
        after(Duration.ofSeconds(50), Map.of("a", report(1, MINUTE, 10_000, 0)));
        assertThat(usage.current(STREAM).perSecond(Traffic::writtenRecords)).isEqualTo(200);

        for (int i = 0; i < 700; i++) {
            after(Duration.ofSeconds(5), Map.of("a", report(1, MINUTE, 10_000, 0)));
        }
        assertThat(written())
                .hasSizeLessThan(100)
                .filteredOn(records -> records > 0)
                .containsExactly(10_000L);
        assertThat(usage.current(STREAM).traffic()).isEqualTo(Traffic.NONE);

        after(Duration.ofMinutes(5), Map.of("a", report(1, MINUTE, 10_000, 0)));
        assertThat(written()).containsOnly(0L);
    }

    @Test
    void theReadsOfAllReplicasAreAddedUp() {
        after(Duration.ofSeconds(10), Map.of("a", report(1, MINUTE, 0, 30), "b", report(2, MINUTE, 0, 70)));

        assertThat(usage.current(STREAM).perSecond(Traffic::readRecords)).isEqualTo(10);
        assertThat(usage.currentOfShard(7).perSecond(Traffic::readRecords)).isEqualTo(10);
        assertThat(usage.current(List.of(2L)).traffic()).isEqualTo(Traffic.NONE);
    }

    @Test
    void oldCountersRestartsAndMissedSamplesCauseNoFalsePeaks() {
        after(MINUTE, Map.of("a", report(1, Duration.ofDays(1), 1_000_000, 0)));
        after(MINUTE, Map.of("a", Optional.empty()));
        assertThat(usage.silentNodes()).containsExactly("a");
        after(MINUTE, Map.of("a", report(1, Duration.ofDays(1), 1_000_005, 0)));
        after(MINUTE, Map.of("a", report(2, MINUTE, 2_000_000, 0)));

        assertThat(written()).containsExactly(0L, 0L, 5L, 2_000_000L);
        assertThat(usage.silentNodes()).isEmpty();
    }

    @Test
    void aShardThatTwoLeadersReportCountsOnce() {
        ShardSize size = ShardSize.newBuilder()
                .setStreamUid(1)
                .setShardUid(7)
                .setRecords(5)
                .setBytes(50)
                .build();
        DescribeUsageResponse one =
                DescribeUsageResponse.newBuilder().addSizes(size).build();
        after(
                MINUTE,
                Map.of(
                        "a",
                        Optional.of(one),
                        "b",
                        Optional.of(one.toBuilder()
                                .addSizes(size.toBuilder().setShardUid(8))
                                .build())));

        assertThat(usage.size(STREAM)).contains(new Usage.Size(10, 100, true));
    }
}
