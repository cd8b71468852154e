package io.millrace.mirror.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proto.api.v1.ImportState;
import io.millrace.proto.api.v1.LayoutShard;
import io.millrace.proto.api.v1.StreamLayout;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class HeldPositionsTest {
    private final Site empty = new Site(PositionsTest.cluster(request -> null));
    private final HeldPositions held = new HeldPositions(new Positions(empty, empty, Map.of(), List.of(), false), 0);

    @Test
    void aSourceThatKeepsGrowingDoesNotMoveTheGoal() {
        assertThat(waits(stream(10, false), 5)).isTrue();
        assertThat(waits(stream(20, false), 10)).isFalse();
    }

    @Test
    void theyWaitForTheChildrenOfAClosedShard() {
        assertThat(waits(stream(10, true), 10)).isTrue();
    }

    private boolean waits(StreamState source, long copied) {
        return held.waitsFor(new StreamCopy.Step(source, stream(copied, false), 0, true));
    }

    private static StreamState stream(long end, boolean closed) {
        return new StreamState(
                StreamLayout.getDefaultInstance(),
                Map.of(0, LayoutShard.newBuilder().setClosed(closed).build()),
                Map.of(0, ImportState.newBuilder().setEndOffset(end).build()));
    }
}
