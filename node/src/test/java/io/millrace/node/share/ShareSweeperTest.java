package io.millrace.node.share;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.concurrent.FairQueue;
import io.millrace.node.DataPlaneSettings;
import io.millrace.node.cluster.ShareCoordinator;
import io.millrace.node.fake.Samples;
import io.millrace.node.partition.PartitionRig;
import io.millrace.node.replica.ReplicaRig;
import io.millrace.proto.internal.v1.GetShareGroupResponse;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.ShareRange;
import io.millrace.proto.storage.v1.ShareRow;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ShareSweeperTest {
    private static final long EPOCH = 5;

    private PartitionRig rig;
    private LedShares shares;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        rig = new PartitionRig(directory, DataPlaneSettings.DEFAULTS);
        // Only a start by duration needs a reader.
        shares = new LedShares(
                rig.env.time(),
                null,
                Runnable::run,
                new FairQueue(new FairQueue.Size(1, 1, "full"), Runnable::run, rig.env.time(), () -> {}));
    }

    @AfterEach
    void stop() {
        rig.close();
    }

    @Test
    void onlyTheRowsOfDeletedAndResetGroupsAreDeleted() {
        List.of("current", "deleted", "newer", "reset").forEach(group -> store(group, ShareRange.State.AVAILABLE));

        assertThatThrownBy(() -> sweep(ShareCoordinator.NONE)).hasMessageContaining("no controllers");
        assertThat(rows()).hasSize(4);

        sweep(withEpochs(Map.of("current", EPOCH, "newer", EPOCH - 1, "reset", EPOCH + 1)));
        assertThat(rows()).map(ShareRow::getGroup).containsExactly("current", "newer");
        assertThat(shares.all()).isEmpty();
    }

    @Test
    void pendingDeadLettersAreLoadedAfterARestartWithoutAConsumer() {
        store("workers", ShareRange.State.REJECTED);
        rig.restart();

        sweep(withEpochs(Map.of("workers", EPOCH)));

        assertThat(shares.all())
                .flatMap(LedShare::discarded)
                .map(range -> range.offsets().length())
                .containsExactly(3L);
    }

    private void sweep(ShareCoordinator coordinator) {
        new ShareSweeper(rig.node.cluster, rig.node.news, new ShareDefinitions(coordinator, rig.env.time()), shares)
                .run();
    }

    private static ShareCoordinator withEpochs(Map<String, Long> epochs) {
        return group -> {
            GetShareGroupResponse.Builder response = GetShareGroupResponse.newBuilder();
            if (epochs.containsKey(group)) {
                response.addStartsBuilder().setStreamUid(Samples.STREAM_UID).setShareEpoch(epochs.get(group));
            }
            return CompletableFuture.completedFuture(response.build());
        };
    }

    private void store(String group, ShareRange.State state) {
        GroupCommand.Builder command = GroupCommand.newBuilder();
        command.getShareWritesBuilder()
                .addWritesBuilder()
                .setShardUid(PartitionRig.FIRST.uid())
                .getRowBuilder()
                .setGroup(group)
                .setEpoch(EPOCH)
                .setVersion(1)
                .setNextOffset(3)
                .addUnfinishedBuilder()
                .setLength(3)
                .setState(state);
        rig.apply(command.build());
    }

    private List<ShareRow> rows() {
        return rig.node.cluster.replica(ReplicaRig.GROUP).orElseThrow().shares().of(PartitionRig.FIRST.uid());
    }
}
