package io.millrace.node.replica;

import static io.millrace.node.replica.CutScenario.FIRST;
import static io.millrace.node.replica.CutScenario.SMALL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.node.rig.CrashState;
import io.millrace.node.rig.SimulatedDisk;
import io.millrace.node.rig.StorageEvent;
import io.millrace.node.rig.Survival;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Cuts the power at each step with which a store takes over the files of its log. */
class LogPowerCutTest {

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
    void aNewStoreKeepsItsFirstLogFile(@TempDir Path empty) throws IOException {
        CrashState nothing = new SimulatedDisk(empty, moment -> {}).cut().leave(Survival.NOTHING);
        scenario.applyWhileAway(scenario.appending(FIRST, SMALL));
        // This withdraws what the replica has acknowledged so far.
        replica.restartFrom(nothing);

        scenario.cutDuring(() -> {
                    replica.restartFrom(nothing);
                    scenario.catchUp();
                    scenario.closeAndPurgeTheLog();
                })
                .covering("link store/db/entries/.*", "delete log/.*")
                .checkEach(scenario::recover);
    }

    @Test
    void aFileSupersedesAShorterOne() {
        scenario.append(FIRST, 2, SMALL);
        replica.rig.replica.flush();
        replica.crash(List.of());
        scenario.append(FIRST, 2, SMALL);

        scenario.cutDuring(scenario::closeAndPurgeTheLog)
                .covering("link store/db/entries/0+-0+4.log", "delete store/db/entries/0+-0+2.log")
                .checkEach(crash -> {
                    scenario.start(crash);
                    assertThat(replica.files("entries")).hasSizeLessThan(2);
                    scenario.verify();
                });
    }

    /** The start is offered only the applied part, and must not take that for all that is in the file. */
    @Test
    void aFileIsKeptWholeBeforeItsRowsAreFlushed() {
        scenario.append(FIRST, 2, SMALL);
        replica.rig.replica.flush();
        scenario.append(CutScenario.SECOND, 2, SMALL);

        scenario.cutDuring(scenario::roll).checkEach(scenario::recover);

        assertThat(replica.events).contains(StorageEvent.APPLIED_PART_OF_A_FILE_OFFERED);
    }

    /** The next process finds the link, but cannot tell that its name is not durable. */
    @Test
    void aProcessIsKilledBetweenALinkAndItsSync() {
        scenario.append(FIRST, 3, SMALL);
        replica.observer = moment -> {
            if (moment.toString().equals("before sync store/db/entries")) {
                throw new IllegalStateException("killed");
            }
        };
        assertThatThrownBy(scenario::roll).hasMessage("killed");
        replica.observer = moment -> {};
        replica.restart();
        scenario.closeAndPurgeTheLog();

        replica.restartFrom(replica.disk.cut().leave(Survival.NOTHING));

        scenario.verify();
    }

    @Test
    void theLogIsCut() {
        scenario.append(FIRST, 3, SMALL);

        scenario.cutDuring(() -> replica.log.cut(replica.rig.replica))
                .covering("rename store/db/entries/.*", "delete log/.*open")
                .checkEach(scenario::recover);
    }

    @Test
    void aFlushWaitsForAnEntryThatWasAppliedBeforeItsSync() {
        replica.log.lags = true;

        scenario.cutDuring(() -> {
                    scenario.append(FIRST, 1, SMALL);
                    assertThat(replica.log.acknowledged()).isLessThan(replica.rig.index());
                    replica.rig.replica.flush();
                })
                .checkEach(scenario::recover);
    }
}
