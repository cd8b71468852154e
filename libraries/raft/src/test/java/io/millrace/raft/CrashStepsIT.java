package io.millrace.raft;

import static io.millrace.raft.ScriptedGroup.SELF;
import static io.millrace.raft.ScriptedGroup.at;
import static io.millrace.raft.ScriptedGroup.entries;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.log.LogPosition;
import io.millrace.raft.FaultyDisk.Image;
import io.millrace.raft.log.StoppedLog;
import io.millrace.raft.ratis.LogDisk.Step;
import io.millrace.testkit.Await;
import io.millrace.testkit.BackgroundFailures;
import io.millrace.testkit.RecordingStateMachine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** After a crash at any step, a replica starts with its own log and needs no peer. A step that fails ends the process. */
class CrashStepsIT {

    private final List<String> steps = new CopyOnWriteArrayList<>();
    private final List<Image> images = new CopyOnWriteArrayList<>();

    private ScriptedGroup group;

    /** The log has the files 0-2, 3-5 and an open one with 6-8, of the terms 1, 2 and 3. Nothing is committed. */
    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        group = new ScriptedGroup(directory);
        group.append(1, null, entries(1, 0, 2)).join();
        group.append(2, at(1, 2), entries(2, 3, 5)).join();
        group.append(3, at(2, 5), entries(3, 6, 8)).join();
    }

    @AfterEach
    void stop() {
        group.close();
    }

    @Test
    void aVoteSurvivesAPowerFailure() throws IOException {
        assertThat(group.vote("n1", 4, at(3, 8))).isTrue();
        group.restartOn(group.disk.afterPowerFailure());

        assertThat(group.vote("n2", 4, at(3, 8))).isFalse();
        assertThat(group.vote("n1", 4, at(3, 8))).isTrue();
    }

    @Test
    void aTruncationOfTheOpenFile() throws IOException {
        truncateAfter(at(3, 6));
        assertThat(steps)
                .containsSequence(
                        "SYNC log-synced",
                        "RENAME log_inprogress_6",
                        "SYNC current",
                        "TRUNCATE log_6-6",
                        "SYNC log_6-6");
    }

    @Test
    void aTruncationOfSeveralFiles() throws IOException {
        truncateAfter(at(1, 1));
        assertThat(steps)
                .containsSequence(
                        "SYNC log-synced",
                        "DELETE log_inprogress_6",
                        "SYNC current",
                        "DELETE log_3-5",
                        "SYNC current",
                        "RENAME log_0-2",
                        "SYNC current",
                        "TRUNCATE log_0-1");
    }

    /** The state ends inside a closed file, at its end, inside the open file, or at the end of the log. */
    @ParameterizedTest
    @CsvSource({"4, log_0-2", "5, log_3-5", "7, log_0-2", "7, log_inprogress_6", "8, log_inprogress_6"})
    void aRemovalOfCorruptEntriesThatTheStateCovers(long durable, String corrupt) throws IOException {
        group.append(3, at(3, 8), List.of(), durable).join();
        commandsThrough(durable);
        group.cluster.machine(SELF).flush();
        assertThat(group.vote("n1", 4, at(3, 8))).isTrue();
        Image damaged = group.disk.afterKill();
        byte[] bytes = damaged.files().get(file(corrupt)).toByteArray();
        bytes[20] ^= 1;
        damaged.files().put(file(corrupt), ByteString.copyFrom(bytes));
        group.cluster.crash(SELF);
        group.disk.restore(damaged);
        recordSteps();
        group.cluster.restart(SELF);
        assertThat(steps).contains("DELETE " + corrupt);
        assertThat(group.cluster.machine(SELF).verifications()).isPositive();
        assertThat(group.cluster.machine(SELF).logFiles().keySet()).anyMatch(given -> given.last() == durable);

        for (Image image : newestFirst()) {
            group.restartOn(image);
            assertThat(group.vote("n2", 4, at(3, 8))).as("a second vote").isFalse();
            assertThat(group.vote("n2", 5, at(3, 7)))
                    .as("a vote for a shorter log")
                    .isFalse();
            assertThat(group.append(5, at(3, 8), entries(5, 9, 9), 9).join().getMatchIndex())
                    .isEqualTo(9);
            assertThat(commandsThrough(9)).hasSize(10).endsWith("2-5", "3-6", "3-7", "3-8", "5-9");
        }
    }

    /** A hole counts as an interrupted write only in the file that the sync mark names, which the cut replaces. */
    @Test
    void aHoleAtTheEndIsTruncatedAndDoubtedBeforeTheLogIsCut() throws IOException {
        group.append(3, at(3, 8), List.of(), 7).join();
        commandsThrough(7);
        group.cluster.machine(SELF).flush();
        Image damaged = group.disk.afterKill();
        byte[] torn = new byte[2 + 2048 + Integer.BYTES];
        CodedOutputStream.newInstance(torn).writeUInt32NoTag(2048);
        torn[torn.length - 1] = 1;
        damaged.files().merge(file("log_inprogress_6"), ByteString.copyFrom(torn), ByteString::concat);
        damaged.files().put(file("log_0-2"), ByteString.EMPTY);

        group.restartOn(damaged);

        assertThat(group.replica().getRaftLog().getStartIndex()).isEqualTo(8);
        assertThat(group.replica().getRaftLog().getLastEntryTermIndex()).isEqualTo(at(3, 8));
        assertThat(group.vote("n1", 4, at(3, 8))).as("a vote in doubt").isFalse();
    }

    private void truncateAfter(TermIndex kept) throws IOException {
        long next = kept.getIndex() + 1;
        recordSteps();
        group.append(4, kept, entries(4, next, next)).join();

        for (Image image : newestFirst()) {
            group.restartOn(image);
            assertThat(group.append(4, kept, entries(4, next, next), next)
                            .join()
                            .getMatchIndex())
                    .isEqualTo(next);
            assertThat(commandsThrough(next)).hasSize((int) next + 1).endsWith("4-" + next);
        }
    }

    /** The old log is longer than the checkpoint, and belongs to another history. */
    @Test
    void anInstallation(@TempDir Path scratch) throws IOException {
        group.offerCheckpoint(group.members(at(4, 4), "01", ""));
        recordSteps();
        Await.until(
                "the replica reports the checkpoint",
                () -> group.askToInstall(4, at(4, 5)).getSnapshotIndex() == 4);
        Image reported = group.disk.afterPowerFailure();
        group.disk.repair();
        images.add(reported);
        assertContinuesAfterTheCheckpoint();
        assertThat(group.cluster.machine(SELF).logFiles()).isEmpty();
        assertThat(reported.state()).isEqualTo(new LogPosition(4, 4));
        assertThat(steps)
                .containsSubsequence("WRITE installation", "WRITE log-start", "DELETE log_0-2", "RENAME installation");
        // The state's own steps lie between the intent and the start of the log.
        images.add(0, new Image(images.get(steps.indexOf("WRITE log-start")).files(), LogPosition.NONE));

        for (Image image : newestFirst()) {
            boolean installed = image.state().index() == 4;
            assertThat(salvage(image, scratch)).hasSize(installed ? 1 : 9);
            group.restartOn(image);
            if (installed) {
                assertContinuesAfterTheCheckpoint();
            } else {
                assertThat(group.replica().getRaftLog().getLastEntryTermIndex()).isEqualTo(at(3, 8));
                assertThat(group.voters()).hasSize(3);
            }
            assertThat(group.cluster.machine(SELF).logFiles())
                    .as("old files that the state was given")
                    .isEmpty();
            assertThat(file("installation")).doesNotExist();
        }
    }

    private void assertContinuesAfterTheCheckpoint() {
        group.append(4, at(4, 4), entries(4, 5, 5), 5).join();
        assertThat(commandsThrough(5)).containsExactly("checkpoint", "4-5");
        assertThat(group.voters()).containsExactly("n0", "n1");
    }

    @Test
    void aPurgeThatFailsEndsTheProcess() throws IOException {
        fail(Step.DELETE);
        purgeThrough(5);
        awaitFatalError();

        group.restartOn(group.disk.afterKill());
        assertThat(group.append(3, at(3, 8), entries(3, 9, 9)).join().getMatchIndex())
                .isEqualTo(9);
        Await.until("the purge is finished", () -> !Files.exists(file("log_3-5")));
    }

    @Test
    void aPurgeIsReportedOnlyWhenItIsDurable() {
        CompletableFuture<Void> resumed = new CompletableFuture<>();
        CompletableFuture<Void> syncing = new CompletableFuture<>();
        group.disk.beforeEachStep((step, path) -> {
            if (step == Step.SYNC && !Files.exists(file("log_3-5")) && syncing.complete(null)) {
                resumed.join();
            }
        });
        try {
            purgeThrough(5);
            Await.until("the deletions are being synced", syncing::isDone);
            assertThat(group.cluster.log(SELF).status().firstLogIndex()).isZero();
        } finally {
            resumed.complete(null);
        }
        Await.until(
                "the purge is reported", () -> group.cluster.log(SELF).status().firstLogIndex() == 6);
    }

    @Test
    void aPurgedFileThatReappearsIsNotAGap(@TempDir Path scratch) throws IOException {
        ByteString oldest = ByteString.copyFrom(Files.readAllBytes(file("log_0-2")));
        purgeThrough(5);
        Await.until("the log is purged", () -> !Files.exists(file("log_3-5")));
        Image image = group.disk.afterKill();
        image.files().put(file("log_0-2"), oldest);

        assertThat(salvage(image, scratch)).hasSize(9);
        group.restartOn(image);
        assertThat(group.replica().getRaftLog().getLastEntryTermIndex()).isEqualTo(at(3, 8));
    }

    @Test
    void aTruncationThatFailsEndsTheProcess() {
        fail(Step.TRUNCATE);
        assertThatThrownBy(() -> group.append(4, at(3, 6), entries(4, 7, 7)).join())
                .hasRootCauseMessage("Input/output error");
        awaitFatalError();
    }

    @Test
    void aTermThatCannotBeStoredEndsTheProcessAndIsNeverConfirmed() {
        fail(Step.SYNC);
        for (int heartbeat = 0; heartbeat < 2; heartbeat++) {
            assertThatThrownBy(() -> group.append(4, at(3, 8), List.of()).join())
                    .hasRootCauseMessage("Input/output error");
        }
        awaitFatalError();
    }

    @Test
    void aVoteThatCannotBeWrittenLeavesTheEarlierOne() throws IOException {
        assertThat(group.vote("n1", 4, at(3, 8))).isTrue();
        fail(Step.WRITE);

        assertThatThrownBy(() -> group.vote("n2", 5, at(3, 8))).hasRootCauseMessage("Input/output error");

        awaitFatalError();
        group.restartOn(group.disk.afterKill());
        assertThat(group.vote("n2", 4, at(3, 8))).isFalse();
        assertThat(group.vote("n1", 4, at(3, 8))).isTrue();
    }

    private void recordSteps() {
        group.disk.beforeEachStep((step, path) -> {
            steps.add(step + " " + FaultyDisk.name(path));
            images.add(group.disk.afterKill());
        });
    }

    /** The test's state can only be taken back. */
    private List<Image> newestFirst() {
        return images.stream()
                .distinct()
                .sorted(Comparator.comparingLong(image -> -image.state().index()))
                .toList();
    }

    /** Returns the commands that a recovery from the stopped server would have. */
    private List<String> salvage(Image image, Path scratch) throws IOException {
        group.cluster.crash(SELF);
        group.disk.restore(image);
        RecordingStateMachine state = new RecordingStateMachine(group.cluster.disk(SELF, RaftCluster.GROUP));
        assertThat(StoppedLog.of(group.cluster.storage(SELF), List.of(), "test", RaftCluster.GROUP)
                        .replay(state, state.open(), scratch)
                        .fault())
                .isEmpty();
        assertThat(state.logFiles()).isEmpty();
        return state.commands();
    }

    private void purgeThrough(long index) {
        group.append(3, at(3, 8), List.of(), index).join();
        commandsThrough(index);
        group.cluster.log(SELF).discardThrough(index);
    }

    private List<String> commandsThrough(long index) {
        group.cluster.await(
                "entry " + index + " is applied",
                () -> group.cluster.log(SELF).status().appliedIndex() == index);
        return group.cluster.machine(SELF).commands();
    }

    private void fail(Step kind) {
        group.disk.beforeEachStep((step, path) -> {
            if (step == kind) {
                throw new UncheckedIOException(new IOException("Input/output error"));
            }
        });
    }

    private static void awaitFatalError() {
        Await.until(
                "the process is told to end",
                () -> !BackgroundFailures.claim(message -> message.contains("check the disk"))
                        .isEmpty());
    }

    private Path file(String name) {
        return group.cluster.log(SELF, RaftCluster.GROUP, "current").resolve(name);
    }
}
