package io.millrace.mirror.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.MethodDescriptor;
import io.millrace.mirror.ClusterCalls;
import io.millrace.proto.api.v1.ConfigureKafkaGroupRequest;
import io.millrace.proto.api.v1.DescribeGroupConfigsResponse;
import io.millrace.proto.api.v1.GroupSummary;
import io.millrace.proto.api.v1.KafkaGroupRequest;
import io.millrace.proto.api.v1.KafkaGroupResponse;
import io.millrace.proto.api.v1.ListKafkaGroupsResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class GroupConfigMirrorTest {

    private static final Map<String, String> OLD = Map.of("share.delivery.count.limit", "3");
    private static final Map<String, String> NEW = Map.of("share.delivery.count.limit", "4");

    private final Cluster east = new Cluster();
    private final Cluster west = new Cluster();
    private final GroupConfigMirror toWest = new GroupConfigMirror(new ClusterCalls(east), new ClusterCalls(west));
    private final GroupConfigMirror toEast = new GroupConfigMirror(new ClusterCalls(west), new ClusterCalls(east));
    private final List<String> notices = new ArrayList<>();

    @Test
    void mirrorsInBothDirectionsDoNotUndoChanges() {
        east.configs.put("idle", OLD);
        pass(toWest, toEast);

        east.configs.put("idle", NEW);
        pass(toEast, toWest, toEast);
        assertThat(List.of(east.configs, west.configs)).containsOnly(Map.of("idle", NEW));

        east.configs.clear();
        pass(toEast, toWest, toEast);
        assertThat(List.of(east.configs, west.configs)).containsOnly(Map.of());
        assertThat(notices).isEmpty();
    }

    @Test
    void aGroupThatIsInUseAtTheDestinationKeepsItsConfigs() {
        east.configs.putAll(Map.of("running", NEW, "unrelated", NEW));
        List<GroupSummary> own = List.of(
                GroupSummary.newBuilder()
                        .setGroupName("running")
                        .setWorkerCount(1)
                        .build(),
                GroupSummary.newBuilder()
                        .setGroupName("unrelated")
                        .addStreamNames("local")
                        .build());

        toWest.copy(List.of(), own, Set.of("copy"), notices::add);

        assertThat(west.configs).isEmpty();
        assertThat(notices).hasSize(2).allMatch(notice -> notice.contains("are not copied: It is in use"));
    }

    private void pass(GroupConfigMirror... mirrors) {
        for (GroupConfigMirror mirror : mirrors) {
            mirror.copy(List.of(), List.of(), Set.of("copy"), notices::add);
        }
    }

    /** Stores group configs. MirrorIT has real clusters. */
    private static final class Cluster implements ClusterCalls.Transport {
        final Map<String, Map<String, String>> configs = new HashMap<>();

        // The request determines the type of the response.
        @SuppressWarnings("unchecked")
        @Override
        public <Q, A> A idempotent(MethodDescriptor<Q, A> method, Q request) {
            if (request instanceof ConfigureKafkaGroupRequest change) {
                configs.put(change.getGroupName(), change.getSetMap());
                configs.values().removeIf(Map::isEmpty);
                return (A) KafkaGroupResponse.getDefaultInstance();
            }
            if (request instanceof KafkaGroupRequest group) {
                return (A) DescribeGroupConfigsResponse.newBuilder()
                        .putAllConfigs(configs.getOrDefault(group.getGroupName(), Map.of()))
                        .build();
            }
            return (A) ListKafkaGroupsResponse.newBuilder()
                    .addAllConfiguredNames(configs.keySet())
                    .build();
        }

        @Override
        public void pause(Duration time) {}
    }
}
