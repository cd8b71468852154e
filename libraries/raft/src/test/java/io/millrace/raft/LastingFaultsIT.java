package io.millrace.raft;

import static io.millrace.raft.RaftCluster.GROUP;
import static io.millrace.raft.ScriptedGroup.SELF;
import static io.millrace.raft.ScriptedGroup.at;
import static io.millrace.raft.ScriptedGroup.entries;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.id.NodeId;
import io.millrace.testkit.Await;
import io.millrace.testkit.BackgroundFailures;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A fault of one member does not stop the others, however long it lasts. */
class LastingFaultsIT {

    @TempDir
    private Path directory;

    @Test
    void anElectionOutlastsVotersThatAreSlowerThanItsTimeout() throws IOException {
        try (ScriptedGroup group = new ScriptedGroup(directory, Duration.ofMillis(200))) {
            group.grantingPreVotes = true;
            group.acknowledging = true;
            Await.until("three timeouts have passed", () -> group.electionTerms.size() >= 8);
            group.votes.complete(null);

            assertThat(List.copyOf(group.electionTerms).subList(0, 8)).containsOnly(1L);
            Await.until("it leads", () -> group.replica().getInfo().isLeader());
        }
    }

    @Test
    void aLeaderWhoseFollowersStoreNothingStepsDownAndKeepsRunning() throws IOException {
        try (ScriptedGroup group = new ScriptedGroup(directory, Duration.ofSeconds(30), Duration.ofSeconds(4))) {
            group.append(1, null, entries(1, 0, 5)).join();
            group.acknowledging = true;
            group.votes.complete(null);
            group.handOver(at(1, 5));
            Await.until("it leads", () -> group.cluster.log(SELF).leadership().ready());

            group.acknowledging = false;
            var write = group.cluster.log(SELF).propose(UTF_8.encode("waits"));
            Await.until("the write has failed", write::isCompletedExceptionally);

            assertThat(group.replica().getInfo().isFollower()).isTrue();
            BackgroundFailures.assertNone();
        }
    }

    @Test
    void aLeaderThatTheControllerCannotHearHandsOverToAMemberThatItCan() {
        try (RaftCluster cluster = RaftCluster.start(directory)) {
            cluster.write(GROUP, "first");
            NodeId heard = cluster.nodes().stream()
                    .filter(node -> !cluster.log(node).leadership().ready())
                    .reduce((first, second) -> second)
                    .orElseThrow();

            cluster.nodes().stream()
                    .filter(node -> !node.equals(heard))
                    .forEach(node -> cluster.host(node).watchController(() -> Duration.ofMinutes(1)));

            cluster.await(
                    heard + " leads", () -> cluster.log(heard).leadership().ready());
        }
    }
}
