package io.millrace.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.id.NodeId;
import io.millrace.testkit.BackgroundFailures;
import io.millrace.testkit.FileSearch;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A leader that steps down lets go of the log's present file, which may take months to fill in a quiet group. */
class StepDownIT {

    private static final String COMMAND = "what must not stay on the disks";

    /** Flushes at once and keeps no file that is not needed. */
    private static final RaftTuning TUNING =
            RaftCluster.TUNING.withFlush(new RaftTuning.FlushPolicy(1, Duration.ofMillis(1), 0, Duration.ofHours(1)));

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void olderEntriesLeaveTheDisks(int hosts, @TempDir Path dir) {
        try (RaftCluster cluster = new RaftCluster(dir, TUNING, List.of(RaftCluster.GROUP), null, hosts)) {
            cluster.write(RaftCluster.GROUP, COMMAND);
            cluster.await(
                    "all need the log no more",
                    () -> cluster.nodes().stream()
                            .allMatch(node ->
                                    cluster.machine(node).commands().contains(COMMAND) && isDurable(cluster, node)));
            assertThat(cluster.nodes()).as("it is in the file that is written").allMatch(node -> holds(cluster, node));
            NodeId leader = cluster.nodes().stream()
                    .filter(node -> cluster.log(node).leadership().ready())
                    .findFirst()
                    .orElseThrow();
            assertThat(cluster.log(leader).stepDown()).succeedsWithin(Duration.ofSeconds(10));
            cluster.await(
                    "it is gone everywhere", () -> cluster.nodes().stream().noneMatch(node -> holds(cluster, node)));
            cluster.write(RaftCluster.GROUP, "more");
            BackgroundFailures.assertNone();
        }
    }

    private static boolean isDurable(RaftCluster cluster, NodeId node) {
        var status = cluster.log(node).status();
        return status.durableIndex() == status.appliedIndex();
    }

    private static boolean holds(RaftCluster cluster, NodeId node) {
        return !FileSearch.filesWith(cluster.storage(node), COMMAND).isEmpty();
    }
}
