package io.millrace.controller.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.controller.liveness.HeardHealth;
import io.millrace.controller.liveness.Liveness;
import io.millrace.controller.liveness.Reports;
import io.millrace.controller.placement.PlacementSettings.ZoneRule;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ImbalancesTest {

    private final Map<NodeId, Usage.Disk> disks = new HashMap<>();
    private final Map<GroupId, Double> rates = new HashMap<>();

    /** Describes a cluster of live nodes n0, n1, ..., with one letter of {@code zones} for each. */
    private List<String> describe(String zones, int groupsPerThree, DeadNodes dead) {
        PlacementSettings settings = new PlacementSettings(3, groupsPerThree, ZoneRule.ONE_REPLICA_PER_ZONE);
        MetadataImage image = MetadataDelta.next(
                MetadataImage.EMPTY,
                1,
                IntStream.range(0, zones.length())
                        .mapToObj(i -> MetadataRecords.node(
                                new NodeInfo(new NodeId("n" + i), zones.substring(i, i + 1), "", "", 1, "")))
                        .toList());
        image = MetadataDelta.next(
                image,
                2,
                GroupPlanner.plan(image, image.nodes().keySet(), Set.of(), settings).stream()
                        .map(group -> MetadataRecords.group(group.id(), group.replicas()))
                        .toList());
        Liveness heard = Liveness.startingAt(0, 100);
        for (NodeId node : image.nodes().keySet()) {
            heard = heard.heard(Reports.of(node, 1, List.of()), 0);
        }
        return new Imbalances(
                        image,
                        HeardHealth.of(heard, 0),
                        new Usage(disks, Map.of(), rates, Map.of(), Set.of(), Usage.DEFAULT_SLOW_AT),
                        settings)
                .describe(dead);
    }

    @Test
    void aBalancedClusterHasNone() {
        rates.putAll(Map.of(new GroupId(1), 5e7, new GroupId(2), 4e7, new GroupId(3), 6e7));
        assertThat(describe("abc", 3, DeadNodes.NONE)).isEmpty();
    }

    @Test
    void namesTheZoneThatNeedsTheNextNode() {
        assertThat(describe("abcac", 3, DeadNodes.NONE))
                .containsExactly(
                        "Zone a has 2 nodes, but zone b has only 1. Each zone holds a copy of all records, so the"
                                + " nodes of zone b store more. Add the next node in zone b.");
        assertThat(describe("abcaaaaaaaaa", 3, DeadNodes.NONE))
                .singleElement()
                .asString()
                .contains(", and 2 in zone a cannot be used.");
        assertThat(describe("abcda", 3, DeadNodes.NONE))
                .as("with a fourth zone, none holds everything")
                .isEmpty();
    }

    @Test
    void namesAGroupThatTakesMostOfAHeavyLoad() {
        rates.put(new GroupId(1), 1e6);
        assertThat(describe("abc", 1, DeadNodes.NONE)).isEmpty();
        rates.put(new GroupId(1), 4e7);
        assertThat(describe("abc", 1, DeadNodes.NONE))
                .singleElement()
                .asString()
                .startsWith("Group 1 takes 100% of all writes (40 MB/s)")
                .contains("Set cluster.groups-per-three-nodes to 3");
        assertThat(describe("abc", 3, DeadNodes.NONE))
                .singleElement()
                .asString()
                .endsWith("add shards or partitions to the busy streams.");
    }

    @Test
    void namesTheFirstFewFullDisks() {
        IntStream.range(0, 6).forEach(i -> disks.put(new NodeId("n" + i), new Usage.Disk(80, 20, 0.8)));
        List<String> imbalances = describe("abcabc", 3, DeadNodes.NONE);
        assertThat(imbalances).hasSize(3);
        assertThat(imbalances.get(0))
                .startsWith("The disk of node n0 is 80% full")
                .contains("Add a node in zone a");
        assertThat(imbalances.get(2)).endsWith("The same applies to 3 more.");
    }

    @Test
    void saysWhyADeadNodeIsNotReplaced() {
        DeadNodes spared =
                new DeadNodes(Set.of(), Map.of(new NodeId("n0"), "all nodes of zone a are silent"), Optional.empty());
        assertThat(describe("abc", 1, spared))
                .containsExactly(
                        "Node n0 is not replaced automatically, because all nodes of zone a are silent. If it is"
                                + " lost for good, run 'millrace node drain n0'.");
        assertThat(describe("abc", 1, new DeadNodes(Set.of(new NodeId("n0")), Map.of(), Optional.empty())))
                .singleElement()
                .asString()
                .startsWith("Node n0 cannot be replaced. Group 1 ");
    }
}
