package io.millrace.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.id.NodeId;
import io.millrace.testkit.Await;
import io.millrace.testkit.BackgroundFailures;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A leader whose process ends has a successor before anybody could have missed its heartbeats. */
class DeadLeaderIT {

    private static final Duration SILENCE = Duration.ofSeconds(8);

    private static final RaftTuning PATIENT = RaftCluster.TUNING.withTimeouts(new RaftTuning.Timeouts(
            SILENCE,
            SILENCE.plusSeconds(1),
            Duration.ofMillis(150),
            Duration.ofMillis(900),
            Duration.ofMillis(500),
            Duration.ofMinutes(5)));

    @Test
    void anotherMemberLeadsAtOnce(@TempDir Path dir) {
        try (RaftCluster cluster = new RaftCluster(dir, PATIENT, List.of(RaftCluster.GROUP))) {
            cluster.write(RaftCluster.GROUP, "before");
            NodeId leader = cluster.nodes().stream()
                    .filter(node -> cluster.log(node).leadership().ready())
                    .findFirst()
                    .orElseThrow();
            cluster.crash(leader);
            Await.until(
                    "another member leads",
                    SILENCE.dividedBy(2),
                    () -> cluster.nodes().stream()
                            .anyMatch(node -> !node.equals(leader)
                                    && cluster.log(node).leadership().ready()),
                    () -> "");
            cluster.write(RaftCluster.GROUP, "after");
            assertThat(cluster.nodes())
                    .filteredOn(node -> !node.equals(leader))
                    .anySatisfy(
                            node -> assertThat(cluster.machine(node).commands()).containsExactly("before", "after"));
            BackgroundFailures.assertNone();
        }
    }
}
