package io.millrace.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.file.FileTree;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.raft.log.DirectoryIdentity;
import io.millrace.raft.log.LogFiles;
import io.millrace.testkit.BackgroundFailures;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Disks that go back in time, or lose a log before the state was ever flushed. */
class OldDiskIT {
    private static final GroupId GROUP = RaftCluster.GROUP;
    private static final NodeId COMPLETE = new NodeId("n0");
    private static final NodeId ROLLED_BACK = new NodeId("n1");
    private static final NodeId AWAY = new NodeId("n2");
    private static final List<NodeId> PAIR = List.of(ROLLED_BACK, AWAY);
    private static final String ACKNOWLEDGED = "acknowledged";

    @TempDir
    Path dir;

    /** Each history has one election after the snapshot, so both usually use the same term. */
    @ParameterizedTest
    @CsvSource({"0, false, false", "20, false, false", "20, true, false", "20, true, true"})
    void theLastCompleteReplicaKeepsItsEntries(int writesAfterFork, boolean anotherElection, boolean stoppedCleanly)
            throws IOException {
        try (RaftCluster cluster = RaftCluster.start(dir)) {
            long term = acknowledgeAfterASnapshot(cluster, stoppedCleanly ? cluster::stop : cluster::crash);
            rollBackTheDevice(cluster);
            electUntil(cluster, anotherElection ? term + 1 : term);
            IntStream.range(0, writesAfterFork).forEach(i -> cluster.write(GROUP, "other-" + i));

            cluster.restart(COMPLETE);

            cluster.await("it raises the alarm", OldDiskIT::hasDiverged);
            cluster.nodes().forEach(cluster::crash);
            assertThat(log(cluster)).contains(ACKNOWLEDGED).doesNotContain("other-");
            assertThatThrownBy(() -> cluster.restart(COMPLETE)).hasMessageContaining("has the last copy");
        }
    }

    /** The complete replica would replace its state with a copy of the leader's. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aForkIsFoundAlthoughTheLeadersLogBeginsAfterIt(boolean anotherElection) throws IOException {
        try (RaftCluster cluster = RaftCluster.start(dir)) {
            long term = acknowledgeAfterASnapshot(cluster, cluster::crash);
            rollBackTheDevice(cluster);
            electIn(cluster, anotherElection ? term + 1 : term);
            cluster.await("both logs begin after the fork", () -> {
                cluster.write(GROUP, "other-".repeat(5000));
                return PAIR.stream().allMatch(node -> cluster.log(node).status().firstLogIndex() > 10);
            });
            PAIR.forEach(cluster::crash);
            cluster.tune(RaftCluster.TUNING);
            electUntil(cluster, term);

            cluster.restart(COMPLETE);

            cluster.await("it raises the alarm", OldDiskIT::hasDiverged);
            assertThat(cluster.machine(COMPLETE).installs()).isZero();
            cluster.nodes().forEach(cluster::crash);
            assertThat(log(cluster)).contains(ACKNOWLEDGED);
        }
    }

    /** A power failure can take the mark back. Two entries of one term and index then still prove the fork. */
    @ParameterizedTest
    @ValueSource(ints = {0, 20})
    void anEntryThatIsNotKnownToBeCommittedIsKeptIfItsTermIsUsedAgain(int writesAfterFork) throws IOException {
        try (RaftCluster cluster = RaftCluster.start(dir)) {
            long term = acknowledgeAfterASnapshot(cluster, cluster::crash);
            Files.delete(cluster.log(COMPLETE, GROUP, "log-committed"));
            rollBackTheDevice(cluster);
            electIn(cluster, term);
            IntStream.range(0, writesAfterFork).forEach(i -> cluster.write(GROUP, "other-" + i));

            cluster.restart(COMPLETE);

            cluster.await("it raises the alarm", OldDiskIT::hasDiverged);
            cluster.nodes().forEach(cluster::crash);
            assertThat(log(cluster)).contains(ACKNOWLEDGED).doesNotContain("other-");
        }
    }

    @Test
    void aLeaderThatDoesNotRespondIsAskedAgain() throws IOException {
        try (RaftCluster cluster = RaftCluster.start(dir)) {
            long term = acknowledgeAfterASnapshot(cluster, cluster::crash);
            rollBackTheDevice(cluster);
            electIn(cluster, term);
            IntStream.range(0, 20).forEach(i -> cluster.write(GROUP, "other-" + i));
            PAIR.forEach(cluster::stopServing);
            cluster.restart(COMPLETE);
            cluster.await(
                    "it follows the leader",
                    () -> cluster.machine(COMPLETE).commands().contains("other-19"));

            for (NodeId node : PAIR) {
                cluster.serveAgain(node);
            }

            cluster.await("it raises the alarm", OldDiskIT::hasDiverged);
            cluster.nodes().forEach(cluster::crash);
            assertThat(log(cluster)).contains(ACKNOWLEDGED);
        }
    }

    /** The member that was away has seen a later term than the copy, which would end the doubt about a torn write. */
    @Test
    void aCopyHelpsToElectNoLeaderUntilTheCompleteReplicaIsBack() throws IOException {
        try (RaftCluster cluster = RaftCluster.start(dir)) {
            takeSnapshot(cluster);
            cluster.nodes().forEach(cluster::restart);
            writeToAll(cluster, "in the snapshot's term, or a later one");
            cluster.nodes().forEach(cluster::crash);
            cluster.nodes().forEach(cluster::restart);
            writeToAll(cluster, "in a later term");
            cluster.crash(AWAY);
            cluster.write(GROUP, ACKNOWLEDGED);
            cluster.nodes().forEach(cluster::crash);
            restoreTheFiles(cluster);
            // The first start ends before it has marked the log, and the third finds a directory that is no longer a
            // copy.
            Path obstacle = Files.createDirectory(cluster.log(ROLLED_BACK, GROUP, "log-doubtful.new"));
            assertThatThrownBy(() -> cluster.restart(ROLLED_BACK)).hasMessageContaining("log-doubtful");
            cluster.crash(ROLLED_BACK);
            Files.delete(obstacle);
            cluster.restart(ROLLED_BACK);
            cluster.crash(ROLLED_BACK);

            cluster.restart(ROLLED_BACK);
            cluster.await(
                    "it has been alone with its old term for long",
                    () -> cluster.host(ROLLED_BACK).stalls().toString().contains("no leader"));
            cluster.restart(AWAY);

            cluster.await(
                    "they have had no leader for long",
                    () -> cluster.host(AWAY).stalls().toString().contains("no leader") || hasLeader(cluster));
            assertThat(hasLeader(cluster)).isFalse();
            assertThat(cluster.log(ROLLED_BACK).problem().orElseThrow()).contains("a copy of its data directory");
            cluster.restart(COMPLETE);
            awaitWhole(cluster, ACKNOWLEDGED);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void hostsThatWereAllCopiedStartByThemselves(int hosts) throws IOException {
        try (RaftCluster cluster = new RaftCluster(dir, RaftCluster.TUNING, List.of(GROUP), null, hosts)) {
            cluster.write(GROUP, ACKNOWLEDGED);
            cluster.nodes().forEach(cluster::crash);
            for (NodeId node : cluster.nodes()) {
                copy(Files.move(cluster.storage(node), dir.resolve("old-" + node)), cluster.storage(node));
            }

            cluster.restart(COMPLETE);
            assertThat(cluster.log(COMPLETE, GROUP, "log-doubtful").toFile().exists())
                    .isEqualTo(hosts > 1);
            cluster.nodes().stream().skip(1).forEach(cluster::restart);

            awaitWhole(cluster, ACKNOWLEDGED);
        }
    }

    @Test
    void aCopyOfARunningHostIsDetectedWhenItIsWrittenOverTheOriginal() throws IOException {
        try (RaftCluster cluster = RaftCluster.start(dir)) {
            Path identity = cluster.storage(ROLLED_BACK).resolve("identity");
            copy(identity, dir.resolve("snapshot"));
            cluster.stop(ROLLED_BACK);
            assertThat(new DirectoryIdentity(cluster.storage(ROLLED_BACK)).isCopy())
                    .isFalse();

            // Like rsync, this leaves the files alone that the original still has.
            try (Stream<Path> files = Files.list(dir.resolve("snapshot"))) {
                for (Path file : files.toList()) {
                    identity.resolve(file.getFileName()).toFile().createNewFile();
                }
            }

            assertThat(new DirectoryIdentity(cluster.storage(ROLLED_BACK)).isCopy())
                    .isTrue();
        }
    }

    @Test
    void aCopyCatchesUpWithALeaderThatItDidNotElect() throws IOException {
        try (RaftCluster cluster = RaftCluster.start(dir)) {
            takeSnapshot(cluster);
            Stream.of(COMPLETE, AWAY).forEach(cluster::restart);
            cluster.write(GROUP, ACKNOWLEDGED);
            cluster.stopServing(cluster.log(AWAY).leadership().ready() ? COMPLETE : AWAY);
            restoreTheFiles(cluster);

            cluster.restart(ROLLED_BACK);

            awaitWhole(cluster, ACKNOWLEDGED);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aReplicaWhoseLogVanishedDoesNotVote(boolean directoryRemains) throws IOException {
        try (RaftCluster cluster = RaftCluster.start(dir)) {
            cluster.crash(AWAY);
            cluster.write(GROUP, "acknowledged");
            Stream.of(COMPLETE, ROLLED_BACK).forEach(cluster::crash);
            Path log = cluster.log(ROLLED_BACK, GROUP, "");
            FileTree.delete(log);
            if (directoryRemains) {
                Files.createDirectories(log);
            }

            Stream.of(ROLLED_BACK, AWAY).forEach(cluster::restart);

            cluster.host(ROLLED_BACK).retryWaiting();
            assertThat(cluster.host(ROLLED_BACK).waitingGroups()).containsExactly(GROUP);
            cluster.restart(COMPLETE);
            cluster.await(
                    "it has the entry again",
                    () -> cluster.machine(ROLLED_BACK).commands().contains("acknowledged"));
        }
    }

    /** Leaves all hosts stopped. */
    private void takeSnapshot(RaftCluster cluster) throws IOException {
        writeToAll(cluster, "shared");
        cluster.nodes().forEach(cluster::crash);
        copy(cluster.storage(ROLLED_BACK), dir.resolve("snapshot"));
    }

    /** Ends the complete replica as soon as it has applied one more entry, and returns the term of that entry. */
    private long acknowledgeAfterASnapshot(RaftCluster cluster, Consumer<NodeId> end) throws IOException {
        takeSnapshot(cluster);
        Stream.of(COMPLETE, ROLLED_BACK).forEach(cluster::restart);
        cluster.write(GROUP, ACKNOWLEDGED);
        cluster.await(
                "it has the entry", () -> cluster.machine(COMPLETE).commands().contains(ACKNOWLEDGED));
        long term = cluster.log(COMPLETE).leadership().term();
        end.accept(COMPLETE);
        cluster.crash(ROLLED_BACK);
        return term;
    }

    private void restoreTheFiles(RaftCluster cluster) throws IOException {
        cluster.wipe(ROLLED_BACK);
        copy(dir.resolve("snapshot"), cluster.storage(ROLLED_BACK));
    }

    /** A snapshot of a block device keeps the inodes, so its server cannot tell. */
    private void rollBackTheDevice(RaftCluster cluster) throws IOException {
        restoreTheFiles(cluster);
        FileTree.delete(cluster.storage(ROLLED_BACK).resolve("identity"));
    }

    private static void writeToAll(RaftCluster cluster, String command) {
        cluster.write(GROUP, command);
        awaitWhole(cluster, command);
    }

    private static void awaitWhole(RaftCluster cluster, String command) {
        cluster.await(
                "every replica has the entry, and no problem",
                () -> cluster.nodes().stream()
                        .allMatch(node -> cluster.machine(node).commands().contains(command)
                                && cluster.log(node).problem().isEmpty()));
    }

    private static boolean hasDiverged() {
        return !BackgroundFailures.claim(message -> message.contains("has diverged"))
                .isEmpty();
    }

    private static boolean hasLeader(RaftCluster cluster) {
        return PAIR.stream().anyMatch(node -> cluster.log(node).leadership().ready());
    }

    /** A leader of an earlier term would be deposed by the complete replica. */
    private static void electUntil(RaftCluster cluster, long term) {
        do {
            PAIR.forEach(cluster::crash);
            PAIR.forEach(cluster::restart);
            cluster.await("one of the two leads", () -> hasLeader(cluster));
        } while (cluster.log(AWAY).leadership().term() < term);
    }

    /** The member that was away never stands, so no split vote skips the term. */
    private static void electIn(RaftCluster cluster, long term) throws IOException {
        for (NodeId node : PAIR) {
            Files.writeString(cluster.log(node, GROUP, "current/raft-meta"), "term=" + (term - 1) + "\nvotedFor=\n");
        }
        Duration never = Duration.ofHours(1);
        cluster.tune(RaftCluster.TUNING.withTimeouts(
                new RaftTuning.Timeouts(never, never.multipliedBy(2), never, never.multipliedBy(2), never, never)));
        cluster.restart(AWAY);
        cluster.tune(RaftCluster.TUNING);
        cluster.restart(ROLLED_BACK);
        cluster.await("one of the two leads", () -> hasLeader(cluster));
        assertThat(cluster.log(ROLLED_BACK).leadership().term()).isEqualTo(term);
    }

    private static String log(RaftCluster cluster) throws IOException {
        Path group = cluster.log(COMPLETE, GROUP, "");
        StringBuilder text = new StringBuilder();
        for (LogFiles.Segment segment : LogFiles.list(group).segments()) {
            text.append(Files.readString(segment.in(group), StandardCharsets.ISO_8859_1));
        }
        return text.toString();
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> paths = Files.walk(from)) {
            for (Path path : paths.toList()) {
                Files.copy(path, to.resolve(from.relativize(path)));
            }
        }
    }
}
