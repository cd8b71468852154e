package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Follows the manual to grow one server into three, and to replace controllers. */
class ChangedControllersIT {
    private static final String CONTROLLERS = "cluster.controllers";

    @Test
    void oneServerGrowsIntoThree() throws IOException {
        try (OperatedCluster cluster = new OperatedCluster(ClusterUnderTest.builder("one-to-three"))) {
            cluster.set(0, CONTROLLERS, "[]");
            for (int server = 0; server < 3; server++) {
                cluster.unset(server, "cluster.replication-factor");
            }
            cluster.start(0);
            cluster.write(3_000);
            String id = cluster.status().clusterId();
            cluster.server(0).stop();
            cluster.set(0, CONTROLLERS, cluster.controllers(0, 1, 2));

            cluster.launch(0, 1);
            cluster.awaitProblem("Group 1 has 1 of 3 replicas. Each needs a running node");
            cluster.awaitProblem("does not vote yet, because server-3 does not run as a controller");
            cluster.launch(2);
            cluster.await("the cluster has grown", () -> {
                cluster.write(20);
                return cluster.status().problems().isEmpty();
            });

            cluster.kill(0);
            cluster.write(1_000);
            cluster.checkRecords(1);
            assertThat(cluster.status().clusterId()).isEqualTo(id);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("long")
    void aControllerIsReplacedByAnotherServer(boolean dead) throws IOException {
        try (OperatedCluster cluster = new OperatedCluster(
                ClusterUnderTest.builder("new-controller-" + dead).servers(4))) {
            cluster.start(0, 1, 2);
            cluster.write(3_000);
            int old = cluster.running().leadingController();
            String oldId = cluster.server(old).id();
            int[] next = {(old + 1) % 3, (old + 2) % 3, 3};
            if (dead) {
                cluster.kill(old);
            }
            cluster.set(3, "node.zone", "zone-" + (old + 1));
            cluster.start(3);
            assertThat(cluster.millrace("node", "drain", oldId)).contains("it is a controller");

            String controllers = cluster.controllers(next);
            cluster.set(3, "roles", "[controller, node]");
            for (int server : next) {
                cluster.set(server, CONTROLLERS, controllers);
                if (!dead) {
                    cluster.millrace(
                            "cluster", "can-stop", cluster.server(server).id(), "--claim", "--wait");
                }
                cluster.server(server).stop();
                cluster.launch(server);
                cluster.await(
                        "the server is back",
                        () -> cluster.status().nodes().stream()
                                .allMatch(node -> node.alive() || node.id().equals(oldId)));
                cluster.write(100);
            }
            if (!dead) {
                cluster.awaitProblem(oldId + " still runs as a controller");
                cluster.server(old).stop();
            }
            cluster.server(3).awaitReady();
            cluster.await(
                    "the old server counts as gone",
                    () -> cluster.status().nodes().stream()
                            .anyMatch(node -> !node.alive() && node.id().equals(oldId)));
            cluster.millrace("node", "remove", oldId);
            cluster.awaitHealthy();

            cluster.kill(next[1]);
            cluster.write(1_000);
            cluster.checkRecords(3);
        }
    }
}
