package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.stub.StreamObserver;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.limits.Limits;
import io.millrace.common.log.LogPosition;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.common.metadata.RestoreInfo;
import io.millrace.controller.codec.MetadataSnapshot;
import io.millrace.controller.log.MetadataStateMachine;
import io.millrace.proto.internal.v1.FollowImageRequest;
import io.millrace.proto.internal.v1.HeartbeatRequest;
import io.millrace.proto.internal.v1.ImageUpdate;
import io.millrace.proto.internal.v1.RegisterNodeRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The controllers start on the metadata of an older version, whose only node is {@code old}. */
class FloorRaiserTest {

    private static final Duration A_WHILE = Duration.ofSeconds(5);

    private final List<ImageUpdate> published = new ArrayList<>();

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(ints = {4, 9, FeatureLevels.FLOOR})
    void aClusterReachesTheFloorAndNoMoreAlthoughItsNodeIsLost(int level) throws IOException {
        try (ControllerCluster cluster = start(atLevel(level))) {
            cluster.ready().createStream("orders", 1);
            cluster.env.runFor(A_WHILE);

            assertThat(cluster.status(2).getFeatureLevel()).isEqualTo(FeatureLevels.FLOOR);
            assertThat(cluster.controllers.get(0).image().stream("orders")).isPresent();
            assertThat(cluster.controllers.get(0).image().processes())
                    .as("the leader runs its processes")
                    .isEmpty();
        }
    }

    @Test
    void nothingHappensWhileAnOldControllerResponds() throws IOException {
        try (ControllerCluster cluster = start(atLevel(9))) {
            cluster.replicas.featureLevel = 9;

            assertWaitsFor(cluster, cluster.replicas);
        }
    }

    @Test
    void nothingHappensWhileAnOldNodeResponds() throws IOException {
        try (ControllerCluster cluster = start(atLevel(9))) {
            ControllerCluster.Replicas node = new ControllerCluster.Replicas();
            node.featureLevel = 9;
            cluster.serve(cluster.endpoint("old"), List.of(node.bindService()));

            assertWaitsFor(cluster, node);
        }
    }

    /** The raise does not wait for a node that has no replicas or is cut off, so such a node can still be registered. */
    @Test
    void anOldNodeThatOutlivesTheRaiseIsRejected() throws IOException {
        try (ControllerCluster cluster = start(atLevel(9))) {
            cluster.logs.lead(ControllerCluster.controller(1));
            cluster.env.runFor(A_WHILE);
            HeartbeatRequest.Builder heartbeat =
                    HeartbeatRequest.newBuilder().setNodeId("old").setIncarnation(1);

            assertThat(cluster.internal(1)
                            .heartbeat(heartbeat.setFeatureLevel(9).build())
                            .getRegisterAgain())
                    .isTrue();
            assertThat(cluster.controllers
                            .get(0)
                            .liveness()
                            .countHeard(cluster.controllers.get(0).image()))
                    .isZero();
            assertThatThrownBy(() -> cluster.internal(1)
                            .registerNode(RegisterNodeRequest.newBuilder()
                                    .setNodeId("old")
                                    .setIncarnation(1)
                                    .setFeatureLevel(9)
                                    .build()))
                    .hasMessageContaining("upgrade this server");
            assertThat(cluster.internal(1)
                            .heartbeat(heartbeat
                                    .setFeatureLevel(FeatureLevels.FLOOR)
                                    .build())
                            .getRegisterAgain())
                    .isFalse();
        }
    }

    @Test
    void aRestoreOfAnOlderVersionIsFinishedFirst() throws IOException {
        String provisional = RestoreInfo.PROVISIONAL_PREFIX + "1";
        try (ControllerCluster cluster =
                start(atLevel(8).restoredAs(provisional, new RestoreInfo(provisional, 1, 0)))) {
            cluster.logs.lead(ControllerCluster.controller(1));
            cluster.env.runFor(A_WHILE);

            ClusterInfo raised = cluster.controllers.get(0).image().cluster();
            assertThat(raised.restore().isPending()).isFalse();
            assertThat(raised.featureLevel()).isEqualTo(FeatureLevels.FLOOR);
        }
    }

    private void assertWaitsFor(ControllerCluster cluster, ControllerCluster.Replicas old) {
        follow(cluster);
        Controller leader = cluster.controllers.get(0);
        LogPosition before = leader.stateMachine().snapshot().position();
        cluster.logs.lead(ControllerCluster.controller(1));
        cluster.env.runFor(Duration.ofMinutes(2));

        assertThatThrownBy(() -> cluster.register("n1", "zone-1", 1)).hasMessageContaining("not the leader");
        assertThatThrownBy(() -> cluster.createStream("orders", 1)).hasMessageContaining("leader");
        assertThat(leader.stateMachine().snapshot().position()).isEqualTo(before);
        assertThat(published).isEmpty();

        old.featureLevel = FeatureLevels.FLOOR;
        cluster.env.runFor(A_WHILE);

        assertThat(MetadataDelta.next(
                                MetadataImage.EMPTY,
                                1,
                                published.get(0).getRecordsList().stream()
                                        .map(MetadataRecords::parse)
                                        .toList())
                        .cluster()
                        .featureLevel())
                .isEqualTo(FeatureLevels.FLOOR);
        cluster.register("n1", "zone-1", 1);
    }

    private void follow(ControllerCluster cluster) {
        cluster.follow(2).followImage(FollowImageRequest.getDefaultInstance(), new StreamObserver<>() {
            @Override
            public void onNext(ImageUpdate update) {
                published.add(update);
            }

            @Override
            public void onError(Throwable failure) {}

            @Override
            public void onCompleted() {}
        });
    }

    private static ClusterInfo atLevel(int level) {
        return new ClusterInfo("made-before", "00".repeat(32), 1, level);
    }

    private ControllerCluster start(ClusterInfo info) throws IOException {
        NodeInfo node = new NodeInfo(new NodeId("old"), "zone-0", directory + "/old", "old:raft", 1, "old");
        MetadataImage image = MetadataDelta.next(
                MetadataImage.EMPTY,
                5,
                List.of(
                        MetadataRecords.cluster(info),
                        MetadataRecords.node(node),
                        MetadataRecords.group(new GroupId(1), List.of(node.id()))));
        MetadataSnapshot none = MetadataSnapshot.EMPTY;
        byte[] file = new MetadataSnapshot(image, none.coordination(), none.registry(), new LogPosition(0, 0)).encode();
        for (String controller : List.of("c1", "c2", "c3")) {
            Files.write(
                    Files.createDirectories(directory.resolve(controller)).resolve(MetadataStateMachine.FILE), file);
        }
        return new ControllerCluster(directory, Limits.UNLIMITED);
    }
}
