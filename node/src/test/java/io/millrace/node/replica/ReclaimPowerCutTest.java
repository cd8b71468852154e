package io.millrace.node.replica;

import static io.millrace.node.replica.CutScenario.FIRST;
import static io.millrace.node.replica.CutScenario.SECOND;
import static io.millrace.node.replica.CutScenario.SMALL;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.file.FileTree;
import io.millrace.node.rig.CrashState;
import io.millrace.node.rig.Survival;
import io.millrace.node.store.reclaim.PurgedStore;
import io.millrace.testkit.Await;
import io.millrace.testkit.FileSearch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Cuts the power at each step with which blocks change their place, or files are deleted. */
class ReclaimPowerCutTest {

    private static final String WRITES_A_PACK = "sync store/db/packs/.*pack";
    private static final String DELETES_A_PACK = "delete store/db/packs/.*";
    private static final String DELETES_A_LOG_FILE = "delete store/db/entries/.*";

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
    void logFilesArePacked() {
        for (int file = 0; file < 2; file++) {
            scenario.append(FIRST, 2, SMALL);
            scenario.append(SECOND, 1, SMALL);
            scenario.closeAndPurgeTheLog();
        }

        cutWhileReclaiming(WRITES_A_PACK, DELETES_A_LOG_FILE);
    }

    /** A checkpoint has packs, but no directory for markers. */
    @Test
    void aCopiedStoreWritesItsFirstPack() {
        scenario.applyWhileAway(scenario.appending(FIRST, SMALL));
        scenario.model.settle();
        assertThat(new Transfer(scenario.model, replica).run()).isTrue();
        scenario.append(FIRST, 1, SMALL);
        scenario.closeAndPurgeTheLog();

        cutWhileReclaiming(WRITES_A_PACK, DELETES_A_LOG_FILE);
    }

    @Test
    void aFileIsPackedWhileTheLogStillHasIt() {
        scenario.append(FIRST, 3, SMALL);
        scenario.roll();

        cutWhileReclaiming(WRITES_A_PACK, DELETES_A_LOG_FILE);
    }

    @Test
    void aFinalLogFileIsEmptied() {
        scenario.append(FIRST, 3, CutScenario.LARGE);
        scenario.append(SECOND, 1, CutScenario.LARGE);
        scenario.closeAndPurgeTheLog();
        scenario.reclaim();
        assertThat(replica.metric("adopted_files_total")).isPositive();
        scenario.apply(Commands.trim(FIRST, 3));

        cutWhileReclaiming(WRITES_A_PACK, DELETES_A_LOG_FILE);
    }

    @Test
    void blocksOfTheDatabaseArePacked() {
        replica.rig.storingWhole();
        scenario.append(FIRST, 3, CutScenario.LARGE);
        scenario.closeAndPurgeTheLog();

        cutWhileReclaiming(WRITES_A_PACK);
    }

    /** Four packs are merged when the next one arrived too long after them to join them. */
    @Test
    void packsAreMerged() {
        for (int pack = 0; pack < 4; pack++) {
            scenario.append(FIRST, 1, SMALL);
            replica.settle();
        }
        long later = CutScenario.ARRIVAL_MILLIS + Duration.ofDays(200).toMillis();
        scenario.apply(Commands.append(later, Commands.block(FIRST, Commands.records("later"))));
        scenario.closeAndPurgeTheLog();
        stepUntil(() -> replica.metric("packs") == 5);

        cutWhileReclaiming(WRITES_A_PACK, DELETES_A_PACK);

        assertThat(replica.files("packs")).hasSize(2);
    }

    @Test
    void aPackIsRewrittenWithoutItsDeadBlocks() {
        packBothShards();
        scenario.apply(Commands.trim(FIRST, 10));

        cutWhileReclaiming(WRITES_A_PACK, DELETES_A_PACK);
    }

    @Test
    void anEmptyPackIsDeleted() {
        packBothShards();
        scenario.apply(Commands.drop(FIRST, SECOND));

        cutWhileReclaiming(DELETES_A_PACK);
    }

    /** Nothing else flushes the deletion of the records before their pack goes. */
    @Test
    void theLastRecordsOfAPackAreDeletedDuringItsRewrite() {
        packBothShards();
        scenario.apply(Commands.trim(FIRST, 10));
        replica.step();
        scenario.apply(Commands.trim(SECOND, 1));

        cutWhileReclaiming(DELETES_A_PACK);
    }

    @Test
    void theRowsOfPacksWhoseDirectoryIsLostAreDeleted() throws IOException {
        packBothShards();
        scenario.apply(Commands.drop(FIRST, SECOND));
        replica.rig.replica.flush();
        FileTree.delete(replica.rig.directory.resolve("db/packs"));

        cutWhileReclaiming("sync store/db/packs");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aMostlyDeadLogFileIsEmptied(boolean hasMetadata) {
        replica.allowed = hasMetadata;
        scenario.append(FIRST, 10, SMALL);
        scenario.append(SECOND, 1, SMALL);
        scenario.closeAndPurgeTheLog();
        scenario.apply(Commands.trim(FIRST, 10));

        cutWhileReclaiming(DELETES_A_LOG_FILE);

        assertThat(replica.files("packs")).hasSize(1);
    }

    /** Nothing else flushes the deletion of the records before their file goes. */
    @Test
    void theLastRecordsOfALogFileAreDeletedWhileItIsEmptied() {
        scenario.append(FIRST, 10, SMALL);
        scenario.append(SECOND, 1, SMALL);
        scenario.closeAndPurgeTheLog();
        scenario.apply(Commands.trim(FIRST, 10));
        replica.step();
        scenario.apply(Commands.trim(SECOND, 1));

        cutWhileReclaiming(DELETES_A_LOG_FILE);
    }

    @Test
    void aPackThatDoesNotReadBackIsDeleted() throws IOException {
        scenario.append(FIRST, 3, SMALL);
        scenario.closeAndPurgeTheLog();
        stepUntil(() -> !replica.files("packs").isEmpty());
        Path pack = replica.files("packs").get(0);
        Files.write(pack, new byte[(int) Files.size(pack)]);

        PowerCuts cuts = scenario.cutDuring(replica::step).covering(DELETES_A_PACK);

        assertThat(replica.files("packing")).isEmpty();
        cuts.checkEach(scenario::recover);
    }

    @Test
    void aStartDeletesAnUnfinishedPack() {
        scenario.append(FIRST, 3, SMALL);
        scenario.closeAndPurgeTheLog();
        stepUntil(() -> !replica.files("packs").isEmpty());
        CrashState unfinished = replica.disk.cut().leave(Survival.EVERYTHING);

        scenario.cutDuring(() -> replica.restartFrom(unfinished))
                .covering(DELETES_A_PACK, "delete store/db/packing/.*")
                .checkEach(scenario::recover);
    }

    /** The erased records are in the database, in a pack and in a log file, each beside a record that stays. */
    @Test
    void erasedRecordsDoNotComeBack() {
        replica.allowed = false;
        replica.rig.storingWhole();
        appendErasable();
        replica.purge(1, entry -> true);
        replica.rig.atLevel(FeatureLevels.KNOWN);
        assertThat(filesWithErasable()).anyMatch(file -> file.toString().endsWith(".blob"));
        replica.allowed = true;
        appendErasable();
        scenario.closeAndPurgeTheLog();
        stepUntil(() -> replica.files("entries").isEmpty());
        appendErasable();
        scenario.apply(Commands.trim(FIRST, 3));
        scenario.closeAndPurgeTheLog();

        scenario.cutDuring(this::erase)
                .covering(WRITES_A_PACK, DELETES_A_PACK, DELETES_A_LOG_FILE)
                .checkEach(crash -> {
                    scenario.start(crash);
                    if (!crash.finished()) {
                        erase();
                    }
                    assertThat(filesWithErasable()).isEmpty();
                    scenario.verify();
                });
    }

    /** A reader may keep the file on disk after the purge, which is what creating it again stands for. */
    @Test
    void aPurgeWaitsForTheFileOfRecordsThatWereStillInMemory() throws IOException {
        replica.rig.storingWhole();
        appendErasable();
        CompletableFuture<PurgedStore> purge =
                replica.rig.replica.maintenance().space().purge(1, entry -> true, activity -> {});
        replica.step();
        Path blob = filesWithErasable().stream()
                .filter(file -> file.toString().endsWith(".blob"))
                .findFirst()
                .orElseThrow();
        Await.until("the purge ends", () -> {
            replica.finishRound();
            return purge.isDone() && purge.join().remaining().isEmpty() && Files.notExists(blob);
        });

        Files.createFile(blob);

        assertThat(purge.join().remaining()).contains(blob);
    }

    private void appendErasable() {
        scenario.apply(
                Commands.append(CutScenario.ARRIVAL_MILLIS, Commands.block(FIRST, Commands.records("erasable"))));
        scenario.append(SECOND, 1, SMALL);
    }

    private List<Path> filesWithErasable() {
        return FileSearch.filesWith(replica.base, "erasable");
    }

    private void erase() {
        PurgedStore purged = replica.purge(1, entry -> true);
        Await.until("the old files are gone", () -> purged.remaining().isEmpty());
    }

    private void packBothShards() {
        scenario.append(FIRST, 10, SMALL);
        scenario.append(SECOND, 1, SMALL);
        replica.settle();
        assertThat(replica.files("packs")).hasSize(1);
    }

    private void stepUntil(BooleanSupplier condition) {
        for (int steps = 0; !condition.getAsBoolean(); steps++) {
            assertThat(steps).as("the packer's steps").isLessThan(100);
            replica.step();
        }
    }

    private void cutWhileReclaiming(String... calls) {
        PowerCuts cuts = scenario.cutDuring(scenario::reclaim).covering(calls);
        assertThat(replica.files("packing")).as("the markers of finished packs").isEmpty();
        cuts.checkEach(scenario::recover);
    }
}
