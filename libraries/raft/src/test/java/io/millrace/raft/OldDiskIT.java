package io.millrace.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.file.FileTree;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.raft.log.CommitMark;
import io.millrace.raft.log.LogFiles;
import io.millrace.testkit.BackgroundFailures;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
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

    @TempDir
    Path dir;

    /** Each history has one election after the snapshot, so both usually use the same term. */
    @ParameterizedTest
    @CsvSource({"0, false", "20, false", "20, true"})
    void theLastCompleteReplicaKeepsItsEntries(int writesAfterFork, boolean anotherElection) throws IOException {
        try (RaftCluster cluster = RaftCluster.start(dir)) {
            cluster.write(GROUP, "shared");
            cluster.await(
                    "all have it",
                    () -> cluster.nodes().stream()
                            .allMatch(node -> cluster.machine(node).commands().contains("shared")));
            cluster.nodes().forEach(cluster::crash);
            copy(cluster.storage(ROLLED_BACK), dir.resolve("snapshot"));
            Stream.of(COMPLETE, ROLLED_BACK).forEach(cluster::restart);
            IntStream.range(0, 10).forEach(i -> cluster.write(GROUP, "acknowledged-" + i));
            cluster.await(
                    "the commits are marked",
                    () -> new CommitMark(cluster.log(COMPLETE, GROUP, "")).get().index() >= 12);
            Stream.of(COMPLETE, ROLLED_BACK).forEach(cluster::crash);
            cluster.wipe(ROLLED_BACK);
            copy(dir.resolve("snapshot"), cluster.storage(ROLLED_BACK));
            long term = new CommitMark(cluster.log(COMPLETE, GROUP, "")).get().term();
            electUntil(cluster, anotherElection ? term + 1 : term);
            IntStream.range(0, writesAfterFork).forEach(i -> cluster.write(GROUP, "other-" + i));

            cluster.restart(COMPLETE);

            cluster.await(
                    "it raises the alarm",
                    () -> !BackgroundFailures.claim(message -> message.contains("has diverged"))
                            .isEmpty());
            cluster.nodes().forEach(cluster::crash);
            assertThat(log(cluster))
                    .contains("acknowledged-0", "acknowledged-9")
                    .doesNotContain("other-");
            assertThatThrownBy(() -> cluster.restart(COMPLETE)).hasMessageContaining("has the last copy");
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

    /** A leader of an earlier term would be deposed by the complete replica. */
    private static void electUntil(RaftCluster cluster, long term) {
        List<NodeId> pair = List.of(ROLLED_BACK, AWAY);
        do {
            pair.forEach(cluster::crash);
            pair.forEach(cluster::restart);
            cluster.await(
                    "one of the two leads",
                    () -> pair.stream()
                            .anyMatch(node -> cluster.log(node).leadership().ready()));
        } while (cluster.log(AWAY).leadership().term() < term);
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
