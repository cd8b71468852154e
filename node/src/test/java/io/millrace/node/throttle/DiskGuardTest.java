package io.millrace.node.throttle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.node.fake.Samples;
import io.millrace.testkit.SimulatedEnvironment;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class DiskGuardTest {

    private static final GroupId EMPTY = new GroupId(1);
    private static final GroupId FILLING = new GroupId(2);
    private static final GroupId FULL = new GroupId(3);

    private static final Map<GroupId, Double> FILL = Map.of(EMPTY, 0.85, FILLING, 0.885, FULL, 0.92);

    private static final StreamInfo STREAM =
            MetadataDelta.next(MetadataImage.EMPTY, 1, List.of(Samples.stream(StreamStatus.ACTIVE))).stream(
                            Samples.STREAM_UID)
                    .orElseThrow();

    private final DiskGuard guard = new DiskGuard(
            () -> DiskWatermarks.DEFAULTS,
            group -> List.of(
                    new ReplicaDisk(new NodeId("n1"), FILL.get(group), 0),
                    new ReplicaDisk(new NodeId("n2"), 0.5, 0),
                    new ReplicaDisk(new NodeId("n3"), 1, 0.2)),
            new SimulatedEnvironment(7).random("test"));

    @Test
    void belowTheFirstMarkNothingIsRefused() {
        for (int i = 0; i < 1000; i++) {
            assertThat(guard.refusal(EMPTY)).isEmpty();
        }
    }

    @Test
    void betweenTheMarksWritersAreSlowedDown() {
        int refused = 0;
        for (int i = 0; i < 1000; i++) {
            Optional<MillraceException> refusal = guard.refusal(FILLING);
            refused += refusal.isPresent() ? 1 : 0;
            refusal.ifPresent(e -> assertThat(e.retryAfter()).isEqualTo(Duration.ofMillis(200)));
        }
        assertThat(refused).as("half way between the marks").isBetween(400, 600);
    }

    @Test
    void aWriterThatIsNotRejectedPausesAsLongAsTheOthersOnAverage() {
        assertThat(guard.pause(STREAM, EMPTY)).isZero();
        assertThat(guard.pause(STREAM, FILLING)).isBetween(Duration.ofMillis(199), Duration.ofMillis(201));
    }

    @Test
    void aboveTheSecondMarkEveryWriteIsRefusedWithTheFigureAndTheFix() {
        for (int i = 0; i < 1000; i++) {
            MillraceException refusal = guard.refusal(FULL).orElseThrow();
            assertThat(refusal.code()).isEqualTo(ErrorCode.STORAGE_FULL);
            assertThat(refusal)
                    .hasMessage(
                            "group-3 lacks space, because the disk of node n1 is 92.0 % full, and the disk of node n3 is 100.0 %"
                                    + " full: writes are rejected until space is available. Add disk space, or give up old"
                                    + " records by shortening the retention of streams");
        }
    }

    @Test
    void aStreamWithHeldRecordsStopsAtThreeQuarters() {
        DiskGuard held = new DiskGuard(
                () -> DiskWatermarks.DEFAULTS,
                group -> List.of(new ReplicaDisk(new NodeId("n1"), group.equals(EMPTY) ? 0.749 : 0.75, 0)),
                new SimulatedEnvironment(7).random("test"));
        held.holding(Map.of(STREAM.uid() + 1, Set.of("delivery.other")));
        assertThat(held.refusal(STREAM, FILLING)).isEmpty();

        held.holding(Map.of(STREAM.uid(), Set.of("delivery.archive")));
        assertThat(held.refusal(STREAM, EMPTY)).isEmpty();
        assertThat(held.refusal(STREAM, FILLING).orElseThrow())
                .hasMessageContainingAll("n1 is 75.0 % full", "stream hold " + STREAM.name() + " delivery.archive off");
        assertThatThrownBy(() -> held.pause(STREAM, FILLING)).hasMessageContaining("delivery.archive");
    }

    @Test
    void marksMustRise() {
        assertThatThrownBy(() -> new DiskWatermarks(0.9, 0.9)).hasMessageContaining("must be in ascending order");
        assertThatThrownBy(() -> new DiskWatermarks(0, 0.9)).hasMessageContaining("must be in ascending order");
    }
}
