package io.millrace.controller.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.command.World;
import io.millrace.controller.liveness.HeardHealth;
import io.millrace.controller.liveness.Liveness;
import io.millrace.controller.liveness.NodeReport.Replica;
import io.millrace.controller.liveness.NodeReport.Role;
import io.millrace.controller.liveness.Reports;
import io.millrace.controller.placement.LeaderBalancer.Transfer;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class KeyCoverageTest {
    private static final NodeId N1 = new NodeId("n1");
    private static final NodeId N2 = new NodeId("n2");
    private static final NodeId N3 = new NodeId("n3");

    private final World world = World.withGroups().stream("orders", 1);
    private final MetadataImage image = world.image();
    private final long orders = world.stream("orders").uid();
    private final GroupInfo group = image.group(
                    world.stream("orders").allShards().iterator().next().group())
            .orElseThrow();
    private Liveness heard = Liveness.startingAt(0, 100);

    @Test
    void aLeaderWithoutKeysHandsOverOnlyTheGroupsThatNeedThem() {
        report(N1, N2);

        assertThat(coverage().bestLeaders(group)).containsExactly(N3);
        assertThat(image.groups().values().stream().flatMap(each -> coverage().transfer(each, N1).stream()))
                .containsExactly(new Transfer(group.id(), N1, N3));
    }

    @Test
    void leadersStayIfNoNodeHasTheKeys() {
        report(N1, N2, N3);

        assertThat(coverage().bestLeaders(group)).hasSize(3);
        assertThat(coverage().transfer(group, N1)).isEmpty();
        assertThat(objections(N1)).isEmpty();
        assertThat(heard.streamsWithoutKeysAnywhere(N1, image.nodes().keySet(), 1))
                .containsExactly(orders);
    }

    @Test
    void anUnhealthyLeaderHandsOverOnlyToANodeThatHasItsKeys() {
        report(N2);
        assertThat(coverage().transferToHealthy(group, N1)).contains(new Transfer(group.id(), N1, N3));

        report(N2, N3);
        assertThat(coverage().transferToHealthy(group, N1)).isEmpty();
    }

    @Test
    void onlyTheNodeWithoutKeysMayStop() {
        report(N1);

        assertThat(objections(N1)).isEmpty();
        assertThat(objections(N2))
                .containsExactly("Node n1 lacks data keys of stream orders, and n2 may not get them again after a"
                        + " restart. Wait until n1 has its keys.");
        assertThat(heard.streamsWithoutKeysAnywhere(N1, image.nodes().keySet(), 1))
                .isEmpty();
    }

    @Test
    void aNewControllerDoesNotAssumeThatUnheardNodesLackKeys() {
        heard = heard.heard(Reports.withoutKeys(N1, List.of(), Set.of(orders)), 90);

        assertThat(heard.streamsWithoutKeysAnywhere(N1, image.nodes().keySet(), 99))
                .isEmpty();
        assertThat(heard.streamsWithoutKeysAnywhere(N1, image.nodes().keySet(), 101))
                .containsExactly(orders);
    }

    /** Sends a heartbeat from every node. The first node leads all groups. */
    private void report(NodeId... withoutKeys) {
        for (NodeId node : List.of(N1, N2, N3)) {
            List<Replica> replicas = IntStream.rangeClosed(1, 3)
                    .mapToObj(
                            id -> new Replica(new GroupId(id), node.equals(N1) ? Role.LEADER : Role.FOLLOWER, 1, 5, 5))
                    .toList();
            Set<Long> streams = List.of(withoutKeys).contains(node) ? Set.of(orders) : Set.of();
            heard = heard.heard(Reports.withoutKeys(node, replicas, streams), 1);
        }
    }

    private KeyCoverage coverage() {
        return new KeyCoverage(image, HeardHealth.of(heard, 1));
    }

    private List<String> objections(NodeId node) {
        return StopCheck.objections(image, HeardHealth.of(heard, 1), node);
    }
}
