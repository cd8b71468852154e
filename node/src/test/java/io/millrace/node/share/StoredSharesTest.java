package io.millrace.node.share;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.metadata.ShardInfo;
import io.millrace.node.DataPlaneSettings;
import io.millrace.node.fake.Samples;
import io.millrace.node.partition.LedPartition;
import io.millrace.node.partition.PartitionRig;
import io.millrace.node.replica.Commands;
import io.millrace.proto.storage.v1.KafkaOffsetState;
import io.millrace.proto.storage.v1.ShareRow;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StoredSharesTest {

    /** The start of a group that has subscribed before the reshard, and whose configs choose the offset. */
    private static final KafkaOffsetState START =
            KafkaOffsetState.newBuilder().setOffset(-1).setNextShardNumber(2).build();

    @Test
    void aGroupSkipsNothingWhenItsRowHasExpiredWithAShardThatTheMetadataStillLists(@TempDir Path directory)
            throws IOException {
        try (PartitionRig rig =
                new PartitionRig(directory, PartitionRig.settings(DataPlaneSettings.DEFAULTS.batcher()))) {
            rig.append(PartitionRig.batch(1, 1, 1, 1));
            rig.continueFirstPartition().run();
            rig.append(PartitionRig.batch(1, 1, 1));
            assertThat(nextOffset(rig)).isEmpty();

            rig.apply(Commands.drop(PartitionRig.FIRST.uid()));

            assertThat(nextOffset(rig)).contains(3L);
        }
    }

    @Test
    void aGroupSkipsNothingWhenTheShardOfItsRowIsDroppedBeforeAnOlderOne(@TempDir Path directory) throws IOException {
        try (PartitionRig rig =
                new PartitionRig(directory, PartitionRig.settings(DataPlaneSettings.DEFAULTS.batcher()))) {
            rig.continueFirstPartition().run();
            ShardInfo second = rig.lastShard();
            rig.append(PartitionRig.batch(1, 1, 1, 1));
            rig.continueFirstPartition().run();
            rig.append(PartitionRig.batch(1, 1, 1));
            assertThat(nextOffset(rig)).isEmpty();

            rig.apply(Commands.drop(second.uid()));

            assertThat(nextOffset(rig)).contains(3L);
        }
    }

    private static Optional<Long> nextOffset(PartitionRig rig) {
        return StoredShares.progress(
                        LedPartition.ifLed(rig.node.cluster, Samples.STREAM_UID, 0)
                                .orElseThrow(),
                        "workers",
                        START)
                .map(ShareRow::getNextOffset);
    }
}
