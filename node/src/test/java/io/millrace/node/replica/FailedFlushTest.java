package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.file.DurableFiles;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.RestoreInfo;
import io.millrace.common.removal.RemovalRules;
import io.millrace.node.replica.offline.DecidedTransactions;
import io.millrace.node.replica.offline.OfflineReplica;
import io.millrace.node.replica.offline.PendingGaps;
import io.millrace.node.replica.offline.ShardCorrections;
import io.millrace.node.replica.state.ReplicaHolds;
import io.millrace.node.rig.SimulatedDisk;
import io.millrace.node.store.files.StorageFailedException;
import io.millrace.node.store.index.RocksShared;
import io.millrace.node.store.index.StoreConfig;
import io.millrace.node.store.reclaim.Reclaiming;
import io.millrace.proto.storage.v1.BackupHold;
import io.millrace.raft.log.EntryFile;
import io.millrace.raft.log.GroupUuid;
import io.millrace.raft.log.StoppedLog;
import io.millrace.testkit.SimulatedEnvironment;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * RocksDB flushes when it is closed, but keeps a failure of that to itself. So whoever changes a database that has no log to replay must
 * flush it first. Here, directories have the names of its next tables.
 */
class FailedFlushTest {

    private static final long QUEUE = 77;
    private static final RestoreInfo RESTORE = new RestoreInfo("provisional", 1_000, 2_000);

    @TempDir
    Path root;

    /** Counts the openings of the store down to the one after which flushes fail. */
    private int openings = -1;

    enum Change {
        CORRECT,
        SETTLE_TRANSACTIONS,
        SETTLE_HOLDS,
        CUT_QUEUES,
        SKIP_OFFSETS,
        SKIP_SEQUENCES,
        ADOPT_A_STOPPED_STORE
    }

    @ParameterizedTest
    @EnumSource
    void anOfflineChangeThatIsNotDurableFails(Change change) throws IOException {
        Path directory = root.resolve("store");
        try (ReplicaRig rig = new ReplicaRig(directory)) {
            rig.apply(Commands.open(1));
            rig.apply(ReplicaHolds.command(7, BackupHold.Step.PLACE, 0));
            rig.persist();
        }
        SimulatedDisk disk = new SimulatedDisk(root, moment -> {
            if (moment.after() && moment.path().matches("store|adopted") && --openings == 0) {
                blockTables(root.resolve(moment.path()).resolve("db"));
            }
        });
        try (NodeStorage storage = new NodeStorage(
                new RocksShared(StoreConfig.SMALL, disk, new SimulatedEnvironment(1)),
                Reclaiming.never(),
                RemovalRules.STANDARD,
                new CollectorRegistry())) {
            OfflineReplica replica = new OfflineReplica(ReplicaRig.GROUP, directory, storage);
            if (change == Change.CUT_QUEUES) {
                addGaps(replica);
            }
            openings = change == Change.SKIP_SEQUENCES ? 2 : 1;

            assertThatThrownBy(() -> make(change, replica, storage))
                    .isInstanceOf(StorageFailedException.class)
                    .hasMessageContaining("flush");
        }
    }

    private void make(Change change, OfflineReplica replica, NodeStorage storage) throws IOException {
        switch (change) {
            case CORRECT -> replica.correct(new ShardCorrections(List.of(), List.of(), List.of()));
            case SETTLE_TRANSACTIONS -> replica.settleTransactions(new DecidedTransactions(1, Set.of(), Set.of()));
            case SETTLE_HOLDS -> replica.settleHolds(MetadataImage.EMPTY);
            case CUT_QUEUES -> replica.cutQueues(Map.of());
            case SKIP_OFFSETS, SKIP_SEQUENCES -> addGaps(replica);
            case ADOPT_A_STOPPED_STORE ->
                new OfflineReplica(ReplicaRig.GROUP, root.resolve("adopted"), storage)
                        .adoptStopped(root.resolve("store"), logWithALaterEntry());
        }
    }

    private void addGaps(OfflineReplica replica) throws IOException {
        new PendingGaps(Map.of(1L, 0L), List.of(QUEUE)).writeTo(root.resolve("store"));
        PendingGaps.apply(root.resolve("store"), replica, RESTORE);
    }

    private StoppedLog logWithALaterEntry() throws IOException {
        Path files = Files.createDirectories(root.resolve("raft/log")
                .resolve(new GroupUuid("cluster").of(ReplicaRig.GROUP).getUuid().toString())
                .resolve("current"));
        DurableFiles.write(files.resolve("log_2-2"), EntryFile.contents(2, 2, index -> null));
        return StoppedLog.of(root.resolve("raft"), List.of(), "cluster", ReplicaRig.GROUP);
    }

    @Test
    void aTransferWhoseRowsAreNotDurableFails() {
        try (CutScenario scenario = new CutScenario(root)) {
            scenario.applyWhileAway(scenario.appending(CutScenario.FIRST, CutScenario.SMALL));
            scenario.model.settle();
            scenario.replica.observer = moment -> {
                if (moment.toString().startsWith("after sync incoming/packs/")) {
                    blockTables(scenario.replica.base.resolve("incoming"));
                }
            };

            assertThatThrownBy(() -> new Transfer(scenario.model, scenario.replica).attempt())
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining(".sst");
        }
    }

    private static void blockTables(Path database) {
        for (int number = 0; number < 200; number++) {
            var unused = database.resolve(String.format(Locale.ROOT, "%06d.sst", number))
                    .toFile()
                    .mkdir();
        }
    }
}
