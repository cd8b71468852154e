package io.millrace.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.id.NodeId;
import io.millrace.raft.transport.PeerCheck;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A member whose stamp differs can neither lead, follow nor collect votes. */
class PeerCheckIT {

    private final Set<NodeId> rejected = ConcurrentHashMap.newKeySet();

    @TempDir
    Path dir;

    @Test
    void aStrangerIsKeptOut() {
        try (RaftCluster cluster = RaftCluster.start(dir)) {
            cluster.write(RaftCluster.GROUP, "shared");
            NodeId stranger = cluster.nodes().get(0);
            cluster.nodes()
                    .forEach(node -> cluster.host(node).checkPeers(check(node.equals(stranger) ? "old" : "new")));
            cluster.await(
                    "the stranger does not lead",
                    () -> !cluster.log(stranger).leadership().ready());
            cluster.write(RaftCluster.GROUP, "private");

            rejected.clear();
            cluster.await(
                    "its requests for votes and the leader's appends are rejected",
                    () -> rejected.contains(stranger) && rejected.size() > 1);
            assertThat(cluster.machine(stranger).commands()).doesNotContain("private");

            cluster.host(stranger).checkPeers(check("new"));
            cluster.await(
                    "it catches up", () -> cluster.machine(stranger).commands().contains("private"));
        }
    }

    private PeerCheck check(String cluster) {
        return new PeerCheck() {
            @Override
            public String stamp() {
                return cluster;
            }

            @Override
            public Optional<String> objection(NodeId sender, String stamp) {
                Optional<String> other = Optional.of(stamp).filter(theirs -> !theirs.equals(cluster));
                other.ifPresent(theirs -> rejected.add(sender));
                return other;
            }
        };
    }
}
