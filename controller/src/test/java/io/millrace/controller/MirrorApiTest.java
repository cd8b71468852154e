package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.limits.Limits;
import io.millrace.common.record.SequenceNumber;
import io.millrace.proto.api.v1.CommitOffsetsRequest;
import io.millrace.proto.api.v1.CopyFence;
import io.millrace.proto.api.v1.DescribeGroupRequest;
import io.millrace.proto.api.v1.FollowSourceRequest;
import io.millrace.proto.api.v1.GroupServiceGrpc;
import io.millrace.proto.api.v1.ImportCheckpointsRequest;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.proto.api.v1.KafkaOffset;
import io.millrace.proto.api.v1.Lineage;
import io.millrace.proto.api.v1.ListMirrorsRequest;
import io.millrace.proto.api.v1.MirrorStatus;
import io.millrace.proto.api.v1.MirrorStreamServiceGrpc;
import io.millrace.proto.api.v1.PromoteStreamRequest;
import io.millrace.proto.api.v1.ReportMirrorRequest;
import io.millrace.proto.api.v1.StartType;
import io.millrace.proto.api.v1.StreamLayout;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How three controllers take the reports and the checkpoints of a mirror. */
class MirrorApiTest {
    private ControllerCluster cluster;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        cluster = new ControllerCluster(directory, Limits.UNLIMITED);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void theLagOfASilentCopierGrowsAndItCountsAsStalled() {
        cluster.ready();
        follow();
        assertThat(list().get(0).hasLagMillis()).isFalse();
        var unused = mirrors()
                .reportMirror(ReportMirrorRequest.newBuilder()
                        .setStreamName("s")
                        .setMirrorName("dr")
                        .setLagMillis(2000)
                        .build());
        assertThat(list().get(0).getProblem()).isEmpty();

        cluster.env.runFor(Duration.ofSeconds(70));
        assertThat(list().get(0).getLagMillis()).isBetween(72_000L, 75_000L);
        assertThat(list().get(0).getProblem()).contains("Start 'millrace mirror run dr'");
        promote();
        assertThat(list()).isEmpty();
    }

    @Test
    void checkpointsFollowTheSourceOnlyUntilThePromotion() {
        cluster.ready();
        long seconds = follow().getShards(0).getEpochSeconds();
        for (int offset : List.of(9, 4)) {
            SequenceNumber number = new SequenceNumber(seconds, 0, offset);
            store(number);
            assertThat(GroupServiceGrpc.newBlockingStub(cluster.channel(cluster.endpoint("c1")))
                            .describeGroup(DescribeGroupRequest.newBuilder()
                                    .setGroupName("g")
                                    .build())
                            .getLeases(0)
                            .getCheckpoint()
                            .getRecord()
                            .getSequenceNumber())
                    .isEqualTo(number.toString());
        }
        assertThatThrownBy(() -> store(new SequenceNumber(seconds, 1, 0))).hasMessageContaining("shardId-000000000000");
        promote();
        assertThatThrownBy(() -> store(new SequenceNumber(seconds, 0, 1))).hasMessageContaining("not a mirror stream");
    }

    @Test
    void aWriteMustNameTheCurrentCopy() {
        cluster.ready();
        CopyFence own = CopyFence.newBuilder()
                .setStreamUid(follow().getStreamUid())
                .setOwner("mirror dr")
                .build();
        CopyFence other = own.toBuilder().setOwner("mirror other").build();
        assertThat(commits(own)).isTrue();
        assertThat(commits(other)).isFalse();
        assertThat(commits(own.toBuilder().setPromotions(1).build())).isFalse();
        assertThat(commits(own.toBuilder().setStreamUid(own.getStreamUid() + 1).build()))
                .isFalse();
    }

    private boolean commits(CopyFence fence) {
        return !KafkaGroupServiceGrpc.newBlockingStub(cluster.channel(cluster.endpoint("c1")))
                .commitOffsets(CommitOffsetsRequest.newBuilder()
                        .setGroupName("k")
                        .setGeneration(-1)
                        .addOffsets(KafkaOffset.newBuilder().setTopicName("s"))
                        .addCopies(fence)
                        .build())
                .hasError();
    }

    @Test
    void aLateRequestForADeletedCopyLeavesTheNewOneAlone() {
        cluster.ready();
        long present = follow().getStreamUid();
        FollowSourceRequest.Builder grow = FollowSourceRequest.newBuilder()
                .setStreamName("s")
                .setOwner("mirror dr")
                .setLineage(Lineage.newBuilder().setOrigin("east"))
                .setPartitionCount(2);
        PromoteStreamRequest.Builder promote =
                PromoteStreamRequest.newBuilder().setStreamName("s").setOwner("mirror dr");

        assertThatThrownBy(() ->
                        mirrors().followSource(grow.setStreamUid(present - 1).build()))
                .hasMessageContaining("NOT_FOUND");
        assertThatThrownBy(() -> mirrors()
                        .promoteStream(promote.setStreamUid(present - 1).build()))
                .hasMessageContaining("NOT_FOUND");

        assertThat(mirrors()
                        .promoteStream(promote.setStreamUid(present).build())
                        .getOwner())
                .isEmpty();
    }

    private StreamLayout follow() {
        FollowSourceRequest request = FollowSourceRequest.newBuilder()
                .setStreamName("s")
                .setOwner("mirror dr")
                .setLineage(Lineage.newBuilder().setOrigin("east"))
                .setPartitionCount(1)
                .build();
        var unused = mirrors().followSource(request);
        cluster.env.runFor(Duration.ofSeconds(1));
        return mirrors().followSource(request);
    }

    private void promote() {
        var unused = mirrors()
                .promoteStream(PromoteStreamRequest.newBuilder()
                        .setStreamName("s")
                        .setOwner("mirror dr")
                        .build());
    }

    private void store(SequenceNumber number) {
        ImportCheckpointsRequest.Builder request =
                ImportCheckpointsRequest.newBuilder().setGroupName("g");
        request.getStreamBuilder().setStreamName("s").getStartBuilder().setType(StartType.TRIM_HORIZON);
        request.addCheckpointsBuilder().getPositionBuilder().getRecordBuilder().setSequenceNumber(number.toString());
        var unused = mirrors().importCheckpoints(request.build());
    }

    private List<MirrorStatus> list() {
        return mirrors().listMirrors(ListMirrorsRequest.getDefaultInstance()).getStreamsList();
    }

    private MirrorStreamServiceGrpc.MirrorStreamServiceBlockingStub mirrors() {
        return MirrorStreamServiceGrpc.newBlockingStub(cluster.channel(cluster.endpoint("c1")));
    }
}
