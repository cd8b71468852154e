package io.millrace.backup.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.backup.stream.TargetStream.State;
import io.millrace.proto.api.v1.ImportState;
import io.millrace.proto.api.v1.LayoutShard;
import io.millrace.proto.api.v1.StreamLayout;
import java.util.Map;
import org.junit.jupiter.api.Test;

class NeededGapTest {
    private final State restored = stream("", 0, 10);

    @Test
    void aShardIsMeasuredEvenWithoutAPartitionAndTheGapIsNeverEmpty() {
        assertThat(NeededGap.between(restored, stream("", 0, 17))).isEqualTo(7);
        assertThat(NeededGap.between(restored, restored)).isEqualTo(1);
    }

    @Test
    void theEndIsUnknownIfTheShardHasExpiredOrAnotherClusterWritesTheStream() {
        assertThat(NeededGap.isKnown(restored, stream("", 0, 17))).isTrue();
        assertThat(NeededGap.isKnown(restored, stream("", 1, 17))).isFalse();
        assertThat(NeededGap.isKnown(restored, stream("mirror", 0, 17))).isFalse();
    }

    private static State stream(String owner, int shard, long end) {
        return new State(
                StreamLayout.newBuilder()
                        .setOwner(owner)
                        .setNextShardNumber(shard + 1)
                        .addShards(LayoutShard.newBuilder().setNumber(shard))
                        .build(),
                Map.of(shard, ImportState.newBuilder().setEndOffset(end).build()));
    }
}
