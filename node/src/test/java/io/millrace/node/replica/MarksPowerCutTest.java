package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.metadata.RestoreInfo;
import io.millrace.common.removal.RemovalRules;
import io.millrace.node.replica.offline.OfflineReplica;
import io.millrace.node.replica.offline.PendingGaps;
import io.millrace.node.rig.SimulatedDisk;
import io.millrace.node.store.GroupStore;
import io.millrace.node.store.files.DamagedStoreException;
import io.millrace.node.store.files.StoreDirectories;
import io.millrace.node.store.index.RocksShared;
import io.millrace.node.store.index.StoreConfig;
import io.millrace.node.store.reclaim.Reclaiming;
import io.millrace.testkit.SimulatedEnvironment;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Cuts the power while a store that holds no log files leaves notes for its next start. */
class MarksPowerCutTest {

    @TempDir
    Path root;

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private SimulatedDisk disk;
    private PowerCuts cuts;
    private NodeStorage storage;
    private Path directory;

    @BeforeEach
    void createAStore() throws IOException {
        directory = root.resolve("store");
        try (ReplicaRig rig = new ReplicaRig(directory).storingWhole()) {
            rig.apply(Commands.open(1));
            rig.persist();
        }
        cuts = new PowerCuts(() -> disk.cut(), () -> -1);
        disk = new SimulatedDisk(root, cuts::at);
        storage = new NodeStorage(
                new RocksShared(StoreConfig.SMALL, disk, environment),
                Reclaiming.never(),
                RemovalRules.STANDARD,
                new CollectorRegistry());
    }

    @AfterEach
    void close() {
        storage.close();
    }

    @Test
    void corruptionThatWasReportedKeepsTheStoreFromOpening() {
        try (GroupStore store = new GroupStore(directory, storage.rocks())) {
            store.open();
            var unused = store.beyondRepair(new DamagedStoreException("injected"));
            cuts.atTheEnd();
        }

        afterEachCrash(crash -> assertThat(!crash.finished() || Files.exists(directory.resolve("db/MILLRACE_DAMAGED")))
                .as("the corruption is known")
                .isTrue());
    }

    @Test
    void aReadErrorThatWasReportedIsLookedIntoByTheNextStart() throws IOException {
        new StoreDirectories(directory, storage.rocks().diskOf(directory)).markUnreadable();
        cuts.atTheEnd();

        afterEachCrash(
                crash -> assertThat(!crash.finished() || Files.exists(directory.resolve("db/MILLRACE_UNREADABLE")))
                        .as("the read error is known")
                        .isTrue());
    }

    /** They may be the last copy of some records. */
    @Test
    void corruptFilesThatArePutAsideAreNotLost() throws IOException {
        new StoreDirectories(directory, storage.rocks().diskOf(directory)).markDamaged();
        cuts.clear();
        try (GroupStore store = new GroupStore(directory, storage.rocks())) {
            var unused = store.putAside();
            cuts.atTheEnd();
        }

        cuts.covering("rename store/damaged");
        afterEachCrash(crash -> assertThat(Stream.of("db", "damaged")
                        .filter(name -> Files.exists(directory.resolve(name).resolve("MILLRACE_DAMAGED"))))
                .hasSize(1));
    }

    @Test
    void theGapsOfARestoreArePendingUntilTheyAreDurableAndNoLonger() throws IOException {
        RestoreInfo restore = new RestoreInfo("provisional", 1_000, 2_000);
        new PendingGaps(Map.of(1L, 0L), List.of()).writeTo(directory);
        disk.writeBack();
        PendingGaps.apply(directory, new OfflineReplica(ReplicaRig.GROUP, directory, storage), restore);
        cuts.atTheEnd().covering("delete store/pending-gaps");

        afterEachCrash(crash -> {
            assertThat(crash.finished() && Files.exists(directory.resolve("pending-gaps")))
                    .as("the gaps are pending again")
                    .isFalse();
            try (NodeStorage tool = NodeStorage.forTool(environment)) {
                OfflineReplica replica = new OfflineReplica(ReplicaRig.GROUP, directory, tool);
                PendingGaps.apply(directory, replica, restore);
                assertThat(replica.shards().get(0).offsets().end()).isEqualTo(restore.skippedOffsets());
            }
        });
    }

    private void afterEachCrash(PowerCuts.Check check) {
        cuts.checkEach(crash -> {
            crash.state().writeTo(root);
            check.after(crash);
        });
    }
}
