package io.millrace.node.replica;

import static io.millrace.node.replica.CutScenario.FIRST;
import static io.millrace.node.replica.CutScenario.SMALL;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.node.replica.repair.CorruptBlocks;
import io.millrace.node.replica.repair.ReplicaIntegrity;
import io.millrace.node.replica.repair.StoredRanges;
import io.millrace.node.replica.state.StoredBlock;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Cuts the power at each step of a repair. A corrupt block must stay known until its repair is durable, and its file ever after. */
class RepairPowerCutTest {

    private final byte[] block = Commands.random(1, 1, 300);

    private CutScenario scenario;
    private PackingReplica replica;

    @BeforeEach
    void open(@TempDir Path directory) {
        scenario = new CutScenario(directory);
        replica = scenario.replica;
    }

    @AfterEach
    void close() {
        scenario.close();
    }

    @Test
    void aVerificationFindsAndRepairsABlock() throws IOException {
        corruptTheBlock();
        PowerCuts requesting = scenario.cutDuring(() -> integrity().requestVerification());
        PowerCuts repairing = scenario.cutDuring(
                () -> assertThat(replica.repairFrom(scenario.model.rig)).isOne());

        requesting.covering("rename store/unverified").checkEach(crash -> {
            scenario.start(crash);
            assertThat(integrity().isVerifying() || !crash.finished())
                    .as("the request is known")
                    .isTrue();
        });
        repairing.covering("delete store/unverified").checkEach(crash -> {
            scenario.start(crash);
            assertThat(isIntact() || integrity().isVerifying())
                    .as("the corruption will be found")
                    .isTrue();
            checkTheRepair(crash);
        });
    }

    @Test
    void anAuditReplacesABlock() throws IOException {
        corruptTheBlock();
        StoredRanges ranges = replica.rig.replica.maintenance().ranges();
        List<StoredBlock> copy =
                PackWorkload.blocks(scenario.model.rig.replica, FIRST).subList(0, 1);

        scenario.cutDuring(() -> {
                    assertThat(ranges.replace(FIRST, 0, copy, StoredRanges.ReplaceReason.DAMAGED))
                            .isTrue();
                    ranges.sync();
                })
                .checkEach(crash -> {
                    scenario.start(crash);
                    checkTheRepair(crash);
                });
    }

    @Test
    void theFlushOfAnAuditWaitsForTheReplicasOwnLog() {
        replica.log.lags = true;
        scenario.append(FIRST, 1, SMALL);
        assertThat(replica.log.acknowledged()).isLessThan(replica.rig.index());

        replica.rig.replica.maintenance().ranges().sync();

        assertThat(replica.log.acknowledged()).isEqualTo(replica.rig.index());
    }

    @Test
    void aLogThatHasLostEntriesLeavesARequestForAVerification() {
        scenario.cutDuring(replica.rig.replica::verifyRecords)
                .covering("rename store/unverified")
                .checkEach(crash -> {
                    scenario.start(crash);
                    assertThat(integrity().isVerifying() || !crash.finished()).isTrue();
                });
    }

    @Test
    void theRestOfAPackWithARepairedBlockIsVerifiedAfterACrash() throws IOException {
        byte[] neighbor = Commands.random(2, 1, 300);
        for (byte[] each : List.of(block, neighbor)) {
            scenario.apply(Commands.append(CutScenario.ARRIVAL_MILLIS, Commands.block(FIRST, each)));
        }
        replica.settle();
        replica.damageIsInjected = true;
        for (byte[] each : List.of(block, neighbor)) {
            new DamagedFiles(replica.rig.directory).flipIn(each, 200);
        }
        byte[] copy =
                PackWorkload.blocks(scenario.model.rig.replica, FIRST).get(0).bytes();
        assertThat(replica.rig.replica.maintenance().repair(FIRST, 0, 0, copy)).isTrue();
        replica.rig.replica.maintenance().ranges().sync();
        var unused = integrity().verifySome();

        replica.crash(List.of());

        assertThat(replica.repairFrom(scenario.model.rig)).as("repaired blocks").isOne();
        scenario.verify();
    }

    @Test
    void corruptBlocksThatWereTooManyToTrackAreFoundAfterACrash() throws IOException {
        corruptTheBlock();
        CorruptBlocks corrupt = integrity().corrupt();
        for (int offset = 0; offset < 20_000; offset++) {
            corrupt.found(new CorruptBlocks.Id(CutScenario.SECOND, offset));
        }
        corrupt.found(new CorruptBlocks.Id(FIRST, 0));
        corrupt.skipped(CutScenario.SECOND, 0, Long.MAX_VALUE);
        assertThat(corrupt.pending()).as("the blocks that are tracked").isZero();
        var unused = integrity().verifySome();

        replica.crash(List.of());

        assertThat(replica.repairFrom(scenario.model.rig)).as("repaired blocks").isOne();
        scenario.verify();
    }

    private void corruptTheBlock() throws IOException {
        scenario.apply(Commands.append(CutScenario.ARRIVAL_MILLIS, Commands.block(FIRST, block)));
        scenario.append(FIRST, 1, SMALL);
        scenario.closeAndPurgeTheLog();
        replica.damageIsInjected = true;
        new DamagedFiles(replica.rig.directory).flipIn(block, 200);
    }

    private void checkTheRepair(PowerCuts.Case crash) {
        if (isIntact()) {
            assertThat(replica.rig.directory.resolve("db/MILLRACE_REPAIRED")).exists();
        } else {
            assertThat(crash.finished()).as("a finished repair is undone").isFalse();
            integrity().requestVerification();
        }
        replica.repairFrom(scenario.model.rig);
        scenario.verify();
    }

    private boolean isIntact() {
        return integrity().extentIfCorrupt(new CorruptBlocks.Id(FIRST, 0)).isEmpty();
    }

    private ReplicaIntegrity integrity() {
        return replica.rig.replica.maintenance().integrity().orElseThrow();
    }
}
