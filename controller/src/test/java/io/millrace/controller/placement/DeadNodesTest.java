package io.millrace.controller.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.controller.placement.PlacementSettings.ZoneRule;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class DeadNodesTest {

    private final Map<NodeId, Duration> silences = new HashMap<>();
    private PlacementSettings settings = PlacementSettings.DEFAULT;
    private MetadataImage image = MetadataImage.EMPTY;
    private DeadNodes state = DeadNodes.NONE;
    private long nowNanos;

    private static NodeId node(int number) {
        return new NodeId("n" + number);
    }

    /** Node i is in zone i % 3, and each node holds replicas. */
    private void cluster(int nodes) {
        image = MetadataDelta.next(
                image,
                1,
                IntStream.range(0, nodes)
                        .mapToObj(i -> MetadataRecords.node(new NodeInfo(node(i), "z" + i % 3, "", "", 1, "")))
                        .toList());
        image = MetadataDelta.next(
                image,
                2,
                GroupPlanner.plan(image, image.nodes().keySet(), Set.of(), settings).stream()
                        .map(group -> MetadataRecords.group(group.id(), group.replicas()))
                        .toList());
    }

    private void silent(int... nodes) {
        IntStream.of(nodes).forEach(number -> silences.put(node(number), Duration.ZERO));
    }

    private DeadNodes after(int minutes) {
        nowNanos += Duration.ofMinutes(minutes).toNanos();
        silences.replaceAll((node, silence) -> silence.plusMinutes(minutes));
        state = state.next(image, silences, settings, nowNanos);
        return state;
    }

    @Test
    void aNodeIsDeadAfterHalfAnHourAndUntilItReturns() {
        cluster(4);
        silent(0);
        assertThat(after(29).dead()).isEmpty();
        assertThat(after(1).dead()).containsExactly(node(0));
        silences.clear();
        assertThat(after(0).dead()).isEmpty();
    }

    @Test
    void theOnlyNodeOfAZoneIsSpared() {
        cluster(4);
        silent(1);
        assertThat(after(60).dead()).isEmpty();
        assertThat(state.spared()).containsExactly(Map.entry(node(1), "all nodes of zone z1 are silent"));
    }

    @Test
    void moreThanATenthIsAnOutageAndItsLastNodesGetTimeToReturn() {
        cluster(30);
        silent(0, 1, 2, 3);
        assertThat(after(60).dead()).isEmpty();
        assertThat(state.spared()).containsEntry(node(0), "4 of 30 nodes are silent, which is more than a tenth");
        silences.remove(node(3));
        assertThat(after(4).dead()).isEmpty();
        assertThat(after(1).dead()).containsExactlyInAnyOrder(node(0), node(1), node(2));
    }

    @Test
    void nodesThatWereReplacedEarlierDoNotCountAsAnOutage() {
        cluster(6);
        image = MetadataDelta.next(image, 3, List.of(MetadataRecords.node(new NodeInfo(node(9), "z0", "", "", 1, ""))));
        silent(9, 1);
        assertThat(after(30).dead()).contains(node(1));
    }

    @Test
    void aSingleReplicaIsNeverReplaced() {
        settings = new PlacementSettings(1, 1, ZoneRule.ONE_REPLICA_PER_ZONE);
        cluster(6);
        silent(0);
        assertThat(after(60).dead()).isEmpty();
        assertThat(state.spared()).containsValue("it holds the only copy of its records");
    }

    @Test
    void zeroTurnsReplacementOff() {
        settings = new PlacementSettings(3, 3, ZoneRule.ONE_REPLICA_PER_ZONE, false, Duration.ZERO, false);
        cluster(6);
        silent(0);
        assertThat(after(6000)).isEqualTo(DeadNodes.NONE);
    }
}
