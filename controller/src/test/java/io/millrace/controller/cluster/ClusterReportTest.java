package io.millrace.controller.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.clock.ClockReading;
import io.millrace.common.clock.ClusterTime;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.controller.liveness.HeardHealth;
import io.millrace.controller.liveness.Liveness;
import io.millrace.controller.liveness.NodeReport;
import io.millrace.controller.liveness.NodeReport.Replica;
import io.millrace.controller.liveness.NodeReport.Role;
import io.millrace.controller.liveness.Reports;
import io.millrace.controller.placement.GroupPlanner;
import io.millrace.controller.placement.PlacementSettings;
import io.millrace.controller.placement.StopCheck;
import io.millrace.controller.status.Finding;
import io.millrace.proto.storage.v1.MetadataRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What ClusterStatus calls wrong. */
class ClusterReportTest {

    private static final List<NodeId> NODES = List.of(new NodeId("a"), new NodeId("b"), new NodeId("c"));
    private static final PlacementSettings ONE_GROUP = new PlacementSettings(3, 1, PlacementSettings.DEFAULT.zones());
    private static final long TIMEOUT = 100;

    private final ClusterReport report = new ClusterReport(NODES.get(0), NODES, ONE_GROUP);
    private MetadataImage image = MetadataImage.EMPTY;
    private Liveness liveness = Liveness.startingAt(0, TIMEOUT);

    @BeforeEach
    void threeNodesWithOneGroup() {
        List<MetadataRecord> nodes = new ArrayList<>();
        NODES.forEach(node -> nodes.add(MetadataRecords.node(new NodeInfo(node, "zone-" + node, "", "", 1, ""))));
        image = MetadataDelta.next(image, 1, nodes);
        List<MetadataRecord> groups = GroupPlanner.plan(image, image.nodes().keySet(), Set.of(), ONE_GROUP).stream()
                .map(group -> MetadataRecords.group(group.id(), group.replicas()))
                .toList();
        image = MetadataDelta.next(image, 2, groups);
    }

    private void heard(int node, Role role, long applied) {
        GroupId group = image.groups().keySet().iterator().next();
        heard(node, List.of(new Replica(group, role, 1, applied, applied)));
    }

    private void heard(int node, List<Replica> replicas) {
        liveness = liveness.heard(Reports.of(NODES.get(node), 1, replicas), 1);
    }

    @Test
    void aWrongClockIsNamedWithItsServer() {
        for (int node = 0; node < 3; node++) {
            long shown = node == 1 ? Duration.ofDays(400).toMillis() - 1 : -5000;
            liveness = liveness.heard(
                    new NodeReport(
                            NODES.get(node),
                            1,
                            List.of(),
                            0,
                            0,
                            1,
                            0,
                            FeatureLevels.KNOWN,
                            NodeReport.Intent.GOES_ON,
                            Optional.of(new ClockReading(shown, ClusterTime.UNKNOWN))),
                    1);
        }
        assertThat(problems(2))
                .filteredOn(problem -> problem.contains("clock"))
                .containsExactly("The clock of node b is 400 days ahead of the cluster's time; correct the clock.");
    }

    private List<String> problems(long now) {
        return report.findings(image, liveness, now, 0).stream()
                .map(Finding::text)
                .toList();
    }

    @Test
    void nothingIsWrongWithThreeReplicasThatFollow() {
        heard(0, Role.LEADER, 7);
        heard(1, Role.FOLLOWER, 7);
        heard(2, Role.FOLLOWER, 2);
        assertThat(problems(2)).isEmpty();
    }

    @Test
    void severalControllersWithOneReplicaAreUnhealthy() {
        ClusterReport single = new ClusterReport(NODES.get(0), NODES, new PlacementSettings(1, 1, ONE_GROUP.zones()));

        assertThat(single.findings(image, liveness, 2, 0))
                .contains(Finding.Kind.REPLICATION.of("The cluster has 3 controllers and a replication factor of 1, so"
                        + " records may be on one disk only. Set cluster.replication-factor: 3 on all controllers, and"
                        + " restart them."));
    }

    /** After its disk was replaced a node is ready long before its replicas are whole. */
    @Test
    void replicasThatAreMadeAnewAreNamed() {
        heard(0, Role.LEADER, 7);
        heard(1, Role.FOLLOWER, -1);
        heard(2, List.of());
        assertThat(problems(2))
                .containsExactly("Group 1 has empty replicas on b, c; they are being copied from the leader.");
    }

    @Test
    void aReplicaThatDoesNotKeepUpIsNamedAndKeepsOthersFromStopping() {
        heard(0, Role.LEADER, 7);
        heard(1, Role.FOLLOWER, 7);
        heard(
                2,
                List.of(new Replica(
                        new GroupId(1),
                        Role.FOLLOWER,
                        1,
                        6,
                        6,
                        "is 1 log entries and 11 s behind its leader",
                        Map.of(),
                        false)));
        assertThat(problems(2))
                .containsExactly("The replica of group 1 on c is 1 log entries and 11 s behind its leader.");
        assertThat(StopCheck.objections(image, HeardHealth.of(liveness, 2), NODES.get(1)))
                .singleElement()
                .asString()
                .contains("c is 1 log entries and 11 s behind");
    }

    @Test
    void aGroupThatHasJustBegunIsNotWrong() {
        heard(0, Role.LEADER, 0);
        heard(1, Role.FOLLOWER, 0);
        heard(2, List.of());
        assertThat(problems(2)).isEmpty();
    }

    @Test
    void silentNodesAreNamedOnceAndTheGroupWithThem() {
        heard(0, Role.LEADER, 7);
        heard(1, Role.FOLLOWER, 7);
        assertThat(problems(TIMEOUT))
                .containsExactly("Node c has not sent a heartbeat for 0 s.", "Group 1 runs without [c].");
    }

    @Test
    void aGroupWithoutAMajorityTakesNoRecords() {
        heard(0, Role.LEADER, 7);
        assertThat(problems(TIMEOUT))
                .contains(
                        "Group 1 has lost its majority: [b, c] of [a, b, c] are not alive; its shards cannot accept records.");
    }
}
