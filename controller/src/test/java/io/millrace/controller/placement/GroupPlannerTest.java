package io.millrace.controller.placement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.controller.placement.PlacementSettings.ZoneRule;
import io.millrace.proto.storage.v1.MetadataRecord;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;

class GroupPlannerTest {

    private static final PlacementSettings THREE = PlacementSettings.DEFAULT;

    private MetadataImage image = MetadataImage.EMPTY;

    private GroupPlannerTest nodes(int count, int zones) {
        for (int i = image.nodes().size(); i < count; i++) {
            NodeInfo node = new NodeInfo(new NodeId("n" + i), "zone-" + i % zones, "", "", 1, "");
            apply(List.of(MetadataRecords.node(node)));
        }
        return this;
    }

    private void apply(List<MetadataRecord> records) {
        image = MetadataDelta.next(image, image.version() + 1, records);
    }

    private List<GroupInfo> plan(PlacementSettings settings) {
        List<GroupInfo> plan = GroupPlanner.plan(image, image.nodes().keySet(), Set.of(), settings);
        apply(plan.stream()
                .map(group -> MetadataRecords.group(group.id(), group.replicas()))
                .toList());
        return plan;
    }

    private Map<NodeId, Integer> replicas() {
        Map<NodeId, Integer> counts = new HashMap<>();
        image.groups().values().forEach(group -> group.replicas().forEach(node -> counts.merge(node, 1, Integer::sum)));
        return counts;
    }

    @Test
    void threeNodesInThreeZonesGetThreeGroups() {
        assertThat(nodes(3, 3).plan(THREE)).hasSize(3);
        assertThat(replicas().values()).containsOnly(3);
        assertThat(plan(THREE)).isEmpty();
        assertThat(GroupPlanner.problem(image, THREE)).isEmpty();
    }

    @Test
    void twoNodesWaitForTheThird() {
        assertThat(nodes(2, 3).plan(THREE)).isEmpty();
        assertThat(GroupPlanner.problem(image, THREE).orElseThrow())
                .isEqualTo("No replica groups: 2 nodes have joined, but 3 are needed for 3 replicas.");
    }

    @Test
    void fewerZonesThanReplicasAreRefused() {
        assertThat(nodes(3, 2).plan(THREE)).isEmpty();
        assertThat(GroupPlanner.problem(image, THREE).orElseThrow())
                .contains("the nodes are in 2 zones, and 3 replicas need as many zones");
    }

    @Test
    void sharedZonesAreAllowedWhenAskedFor() {
        PlacementSettings shared = new PlacementSettings(3, 3, ZoneRule.SHARED_ZONES);
        assertThat(nodes(3, 1).plan(shared)).hasSize(3);
        assertThat(GroupPlanner.problem(image, shared)).isEmpty();
    }

    @Test
    void oneReplicaNeedsOneNode() {
        assertThat(nodes(1, 1).plan(new PlacementSettings(1, 1, ZoneRule.ONE_REPLICA_PER_ZONE)))
                .hasSize(1);
    }

    @Test
    void aReplicatedClusterGetsNoGroupWithASingleReplica() {
        nodes(3, 3).plan(new PlacementSettings(3, 1, ZoneRule.ONE_REPLICA_PER_ZONE));
        assertThat(plan(new PlacementSettings(1, 1, ZoneRule.ONE_REPLICA_PER_ZONE)))
                .isEmpty();
    }

    @Test
    void nodesThatJoinASingleServerNeedAChosenReplicationFactor() {
        PlacementSettings assumed =
                new PlacementSettings(1, 1, ZoneRule.ONE_REPLICA_PER_ZONE, true, Duration.ZERO, true);
        PlacementSettings chosen = new PlacementSettings(1, 1, ZoneRule.ONE_REPLICA_PER_ZONE);
        nodes(1, 3).plan(assumed);
        assertThat(GroupPlanner.singleReplicaProblem(image, assumed, 1)).isEmpty();

        nodes(3, 3);

        assertThat(GroupPlanner.singleReplicaProblem(image, assumed, 1).orElseThrow())
                .contains("has 3 nodes", "Set cluster.replication-factor: 3");
        assertThat(GroupPlanner.singleReplicaProblem(image, chosen, 1)).isEmpty();
    }

    @Test
    void eachNewNodeBringsAGroupOfWhichItIsAMember() {
        nodes(3, 3).plan(THREE);
        for (int count = 4; count <= 9; count++) {
            assertThat(nodes(count, 3).plan(THREE)).hasSize(1);
            assertThat(replicas()).hasSize(count);
        }
    }

    @Test
    void smallNodesShareGroupsAndLargeOnesDoNot() {
        PlacementSettings one = new PlacementSettings(3, 1, ZoneRule.ONE_REPLICA_PER_ZONE);
        assertThat(nodes(3, 3).plan(one)).hasSize(1);
        assertThat(nodes(4, 3).plan(one)).hasSize(1);
        assertThat(nodes(6, 3).plan(one)).isEmpty();
        assertThat(GroupPlanner.plan(
                        image, image.nodes().keySet(), image.nodes().keySet(), one))
                .hasSize(4);
    }

    @Test
    void aSmallZoneLimitsTheNumberOfGroups() {
        nodes(3, 3).nodes(20, 1).plan(THREE);
        assertThat(image.groups()).hasSize(8);
    }

    @Test
    void deadNodesGetNoReplicas() {
        nodes(4, 4);
        List<NodeId> alive = List.of(new NodeId("n1"), new NodeId("n2"), new NodeId("n3"));
        assertThat(GroupPlanner.plan(image, alive, Set.of(), THREE))
                .allMatch(group -> group.replicas().containsAll(alive));
        assertThat(GroupPlanner.plan(image, alive.subList(0, 2), Set.of(), THREE))
                .isEmpty();
    }

    @Property
    void replicasAreInDifferentZonesAndEven(
            @ForAll @IntRange(min = 3, max = 5) int zones,
            @ForAll @IntRange(min = 1, max = 4) int sets,
            @ForAll @IntRange(min = 1, max = 12) int groups) {
        image = MetadataImage.EMPTY;
        PlacementSettings settings = new PlacementSettings(3, groups, ZoneRule.ONE_REPLICA_PER_ZONE);
        nodes(sets * zones, zones).plan(settings);
        assertThat(image.groups()).hasSize((sets * zones * groups + 2) / 3);
        image.groups().values().forEach(group -> {
            List<String> used = new ArrayList<>();
            group.replicas()
                    .forEach(node -> used.add(image.node(node).orElseThrow().zone()));
            assertThat(new HashSet<>(used)).hasSize(3);
        });
        int most =
                replicas().values().stream().mapToInt(Integer::intValue).max().orElseThrow();
        int least = image.nodes().keySet().stream()
                .flatMapToInt(node -> IntStream.of(replicas().getOrDefault(node, 0)))
                .min()
                .orElseThrow();
        assertThat(most - least).isLessThanOrEqualTo(1);
    }

    @Test
    void onlyOddSmallReplicaCounts() {
        assertThatThrownBy(() -> new PlacementSettings(2, 3, ZoneRule.SHARED_ZONES))
                .hasMessageContaining("must be 1, 3 or 5");
    }
}
