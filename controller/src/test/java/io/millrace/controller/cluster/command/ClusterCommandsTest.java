package io.millrace.controller.cluster.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.World;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClusterCommandsTest {

    private final World world = World.withGroups();

    @Test
    void firstNameOfTheClusterStays() {
        world.ignore(MetadataCommands.createCluster("other", "11", FeatureLevels.KNOWN));
        assertThat(world.image().cluster().clusterId()).isEqualTo("cluster-1");
    }

    @Test
    void featureLevelOnlyRises() {
        World world = World.withGroups(FeatureLevels.FLOOR);
        world.accept(MetadataCommands.raiseLevel(FeatureLevels.KNOWN));
        assertThat(world.image().cluster().featureLevel()).isEqualTo(FeatureLevels.KNOWN);
        assertThat(world.image().cluster().clusterId()).isEqualTo("cluster-1");
        world.ignore(MetadataCommands.raiseLevel(FeatureLevels.KNOWN));
        world.ignore(MetadataCommands.raiseLevel(FeatureLevels.FLOOR));
        assertThat(world.image().cluster().featureLevel()).isEqualTo(FeatureLevels.KNOWN);
    }

    @Test
    void sameNodeAgainChangesNothing() {
        world.ignore(MetadataCommands.registerNode(World.node("n1", "zone-n1", 1)));
    }

    @Test
    void newIncarnationReplacesTheOld() {
        world.accept(MetadataCommands.registerNode(World.node("n1", "zone-n1", 2)));
        assertThat(world.image().node(new NodeId("n1")).orElseThrow().incarnation())
                .isEqualTo(2);
    }

    @Test
    void nodeNeedsAZone() {
        world.refuse(
                MetadataCommands.registerNode(World.node("n4", "", 1)), ErrorCode.VALIDATION, "set the node's zone");
    }

    @Test
    void nodeWithReplicasKeepsItsZone() {
        world.refuse(
                MetadataCommands.registerNode(World.node("n1", "elsewhere", 2)),
                ErrorCode.RESOURCE_IN_USE,
                "holds replicas in zone zone-n1");
    }

    @Test
    void nodeWithoutReplicasMayMove() {
        world.accept(MetadataCommands.registerNode(World.node("n9", "a", 1)));
        world.accept(MetadataCommands.registerNode(World.node("n9", "b", 2)));
        assertThat(world.image().node(new NodeId("n9")).orElseThrow().zone()).isEqualTo("b");
    }

    @Test
    void groupPlanOfAnOlderImageIsRefused() {
        List<NodeId> nodes = List.of(new NodeId("n1"));
        world.refuse(
                MetadataCommands.createGroups(List.of(new GroupInfo(new GroupId(3), nodes, 0))),
                ErrorCode.RESOURCE_IN_USE,
                "out of date");
        world.refuse(
                MetadataCommands.createGroups(List.of(new GroupInfo(new GroupId(4), List.of(new NodeId("nobody")), 0))),
                ErrorCode.RESOURCE_IN_USE,
                "unknown node");
        world.accept(MetadataCommands.createGroups(List.of(new GroupInfo(new GroupId(4), nodes, 0))));
    }
}
